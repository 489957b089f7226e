import Model
import Platform
import YAML

/// The Compose file of a template, which is changed to suit a cluster. Its variables stay as they are written.
struct TemplateComposeFile {
    /// A host and path for a port of a service.
    struct Route {
        let service: String
        let host: String
        let path: String
        let port: String
    }

    /// The network on which Dokploy's proxy reaches services.
    private static let proxyNetwork = "dokploy-network"
    /// Templates mount them out of habit, and each would need an administrator.
    private static let clockFiles: Set<String> = ["/etc/localtime", "/etc/timezone"]

    private var root: Setting
    private let variables: [String: String]
    /// The paths of the project that services mount.
    private(set) var mounted: Set<String> = []
    /// The labels that were added, by the names of the services.
    private(set) var addedLabels: [String: [String: String]] = [:]
    private(set) var warnings: [String] = []

    init(_ text: String, variables: [String: String]) throws(ComposeError) {
        self.variables = variables
        do { root = Setting(unread: try YAMLDocument(text).root, in: AppTemplate.composeFile) } catch {
            throw ComposeError(error.message, at: Place(file: AppTemplate.composeFile, line: error.mark.line))
        }
        guard root["services"]?.fields?.isEmpty == false else { throw Self.error("it has no services") }
        for section in ["secrets", "configs"] {
            for (name, file) in root[section]?.fields?.entries ?? [] where file["external"] != nil {
                throw Self.error("a template cannot use the external \(section.dropLast()) \(name)")
            }
        }
        // The rest of this type would not see what other files add.
        guard root["include"] == nil else { throw Self.error("a template cannot use 'include'") }
        root.remove { $0 == "version" || $0 == "name" || $0.hasPrefix(bytes: "x-") && $0 != "x-martlet" }
        scopeObjects()
    }

    var text: String { YAMLWriter.text(of: root, escapesDollars: false) }

    /// The places in the template, by the lines of `text` as a file of this name.
    func origins(as file: String) -> [Place: Place] {
        var origins: [Place: Place] = [:]
        func add(_ written: Setting, from own: Setting) {
            let place = Place(file: file, line: written.keyLine ?? written.place.line)
            origins[place] = Place(file: own.place.file, line: own.keyLine ?? own.place.line)
            let children = { (setting: Setting) in setting.list ?? setting.fields?.entries.map(\.value) ?? [] }
            for (child, origin) in zip(children(written), children(own)) { add(child, from: origin) }
        }
        if let document = try? YAMLDocument(text) { add(Setting(unread: document.root, in: file), from: root) }
        return origins
    }

    /// Gives the services their routes, and removes the ports and the labels of Traefik that these replace.
    mutating func add(_ routes: [Route]) throws(ComposeError) {
        if let lost = routes.first(where: { root["services"]?.fields?[$0.service] == nil }) {
            throw Self.error("it has no service \(lost.service.prefix(80)), which config.domains names")
        }
        var converted: [(service: String, routes: TemplateTCPRoutes)] = []
        editServices { file, name, service in
            let own = routes.filter { $0.service == name }
            service.keep("ports") { port in
                let parts = file.expand(port.text ?? "").split(byte: ":")
                let target = port["target"]?.text.map(file.expand) ?? String(parts.last ?? "")
                let isFixed = port["published"] != nil || parts.count > 1
                let isRouted = own.contains { [$0.port, $0.port + "/tcp"].contains(target) }
                // Dokploy's templates list a port without a public number only to document it.
                return isFixed ? !isRouted || port["protocol"]?.text == "udp" : routes.isEmpty
            }
            converted.append((name, TemplateTCPRoutes(of: service, expand: file.expand)))
            let isOwn = { (label: String) in !label.hasPrefix(bytes: "traefik.") }
            service.keep("labels", named: isOwn)
            service.edit("deploy") { $0.keep("labels", named: isOwn) }
        }
        for (name, tcp) in converted {
            // They are not among `addedLabels`, so that the user has to agree to their ports.
            for (label, value) in tcp.labels.sorted(by: { $0.key < $1.key }) { write(label: label, value, of: name) }
            guard tcp.losesRouter else { continue }
            warnings.append(
                "a router of Traefik for TCP or UDP of the service \(name) is left out. To open a TCP port, without TLS by the proxy, "
                    + "use --label \(name):martlet.routes.tcp=PORT:TARGET/tcp")
        }
        for (name, own) in Dictionary(grouping: routes, by: \.service) {
            set(
                label: Label.route.name, own.map { "\($0.host)\($0.path):\($0.port)" }.joined(separator: ", "), of: name
            )
        }
    }

    /// Adds the user's labels. An option of routes without a service is for those that have a route.
    ///
    /// - Parameter lines: each is `[SERVICE:]KEY=VALUE`.
    mutating func add(labels lines: [String]) throws(ComposeError) {
        let all = root["services"]?.fields?.keys ?? []
        for line in lines where !line.trimmed.isEmpty {
            let (left, value) = line.cut(byte: "=")
            let (first, second) = left.cut(byte: ":")
            guard let value else {
                throw ComposeError("the label '\(line.prefix(80))' must be [SERVICE:]KEY=VALUE", at: nil)
            }
            if let second, !all.contains(String(first)) {
                throw ComposeError(
                    "the label '\(line.prefix(80))' is for a service that the template lacks. The services are \(all.joined(separator: ", ")). "
                        + "To move the label in an upgrade, add --label \(left.prefix(80))= --label SERVICE:\(second.prefix(80))=\(value.prefix(80))",
                    at: nil)
            }
            let fitting = all.filter {
                !first.hasPrefix(bytes: Label.route.name) || addedLabels[$0]?[Label.route.name] != nil
            }
            for name in second == nil ? fitting : [String(first)] {
                set(label: String(second ?? first), String(value), of: name)
            }
        }
    }

    private mutating func set(label: String, _ value: String, of name: String) {
        addedLabels[name, default: [:]][label] = value
        write(label: label, value, of: name)
    }

    private mutating func write(label: String, _ value: String, of name: String) {
        let text = value.replacing("$", with: "$$")
        editServices { _, other, service in
            guard other == name else { return }
            let place = service.place
            service.keep("labels", named: { $0 != label })
            service.edit("deploy", creating: true) { deploy in
                deploy.keep("labels", named: { $0 != label })
                if let labels = deploy["labels"]?.list {
                    deploy.set("labels", Setting(.list(labels + [Setting("\(label)=\(text)", at: place)]), at: place))
                } else {
                    deploy.edit("labels", creating: true) { $0.set(label, Setting(text, at: place)) }
                }
            }
        }
    }

    /// Moves the paths of mounts into the project's folder. Dokploy keeps `files` beside it.
    ///
    /// - Parameter secrets: the names of the secrets that take the place of files with passwords, by the paths of these files.
    mutating func moveFiles(replacing secrets: [String: String]) {
        var used: [String: String] = [:]
        var mounted: Set<String> = []
        editServices { file, _, service in
            var references = service["secrets"]?.list ?? []
            let mounts = (service["volumes"]?.list ?? []).compactMap { entry -> Setting? in
                var parts = file.expand(entry.text ?? "").split(byte: ":").map(String.init)
                let source = entry["source"]?.text.map(file.expand) ?? (parts.count > 1 ? parts[0] : "")
                guard !Self.clockFiles.contains(source) else { return nil }
                guard let path = Self.projectPath(source) else { return entry }
                let target = entry["target"]?.text.map(file.expand) ?? parts.dropFirst().first ?? ""
                for (secretPath, name) in secrets.sorted(by: { $0.key < $1.key }) {
                    guard let rest = (secretPath + "/").after(bytes: path + "/") else { continue }
                    used[name] = secretPath
                    let place = rest.isEmpty ? target : "\(target)/\(rest.dropLast())"
                    references.append(Setting(["source": name, "target": place], at: entry.place))
                }
                guard secrets[path] == nil else { return nil }
                mounted.insert(path)
                var moved = entry
                guard entry.fields == nil else {
                    moved.set("source", Setting("./" + path, at: entry.place))
                    return moved
                }
                parts[0] = "./" + path
                return Setting(parts.joined(separator: ":").replacing("$", with: "$$"), at: entry.place)
            }
            service.set("volumes", mounts.isEmpty ? nil : Setting(.list(mounts), at: service.place))
            service.set("secrets", references.isEmpty ? nil : Setting(.list(references), at: service.place))
        }
        self.mounted = mounted
        let place = root.place
        for name in used.keys.sorted() {
            root.edit("secrets", creating: true) { $0.set(name, Setting(["file": "./secrets/\(name)"], at: place)) }
        }
        // These are the paths of `env_file`, configs and builds.
        root.editTexts { text in
            guard text.hasPrefix(bytes: "../files"), let path = Self.projectPath(text) else { return text }
            return "./" + (secrets[path].map { "secrets/\($0)" } ?? path)
        }
    }

    /// Makes the services read these variables from `.env`, where the file gives them a fixed value.
    mutating func open(_ names: Set<String>) {
        editServices { _, _, service in
            service.edit("environment") { environment in
                for (name, value) in environment.fields?.entries ?? []
                where names.contains(name) && value.text?.contains(byte: "$") != true {
                    environment.set(name, Setting("${\(name)}", at: value.place))
                }
                guard let lines = environment.list else { return }
                environment.content = .list(
                    lines.map { line in
                        let name = String((line.text ?? "").cut(byte: "=").before)
                        let isFixed = names.contains(name) && line.text?.contains(byte: "$") != true
                        return isFixed ? Setting("\(name)=${\(name)}", at: line.place) : line
                    })
            }
        }
    }

    mutating func set(images: [String: String]) {
        editServices { _, name, service in
            if let image = images[name] { service.set("image", Setting(image, at: service.place)) }
        }
    }

    mutating func secure(_ addresses: SecureAddresses) {
        let file = self
        root.editTexts { addresses.secured($0, expand: file.expand) }
    }

    /// Makes all volumes, networks, secrets and configs the stack's own. With a fixed name, they could be those of another stack.
    private mutating func scopeObjects() {
        root.edit("networks") { $0.set(Self.proxyNetwork, nil) }
        for section in Shape.sections where section != "services" {
            root.edit(section) { objects in
                for name in objects.fields?.keys ?? [] {
                    objects.edit(name) { $0.remove { $0 == "name" || $0 == "external" } }
                }
            }
        }
        editServices { _, _, service in
            service.edit("networks") { networks in
                if let names = networks.list?.compactMap(\.text) {
                    let own = Set(names.map { $0 == Self.proxyNetwork ? "default" : $0 }).sorted()
                    networks.content = .list(own.map { [place = networks.place] in Setting($0, at: place) })
                } else if let options = networks.fields?[Self.proxyNetwork] {
                    networks.set(Self.proxyNetwork, nil)
                    networks.set("default", networks["default"] ?? options)
                }
            }
        }
    }

    private mutating func editServices(_ edit: (_ file: Self, _ name: String, inout Setting) -> Void) {
        let file = self
        root.edit("services") { services in
            for name in services.fields?.keys ?? [] { services.edit(name) { edit(file, name, &$0) } }
        }
    }

    /// A text that cannot be expanded stays. Reading the project reports it.
    private func expand(_ text: String) -> String {
        var interpolation = Interpolation { variables[$0] }
        return (try? interpolation.expand(text)) ?? text
    }

    /// The path in the project's folder for a relative source; nil for other sources.
    private static func projectPath(_ source: String) -> String? {
        guard source.hasPrefix(bytes: ".") || source.hasPrefix(bytes: "~") else { return nil }
        let path = Folders(project: "/", home: "/home").resolve(source).dropFirst()
        return path.isEmpty ? "data" : String(path)
    }

    private static func error(_ message: String) -> ComposeError {
        ComposeError("\(AppTemplate.composeFile): \(message)", at: nil)
    }
}
