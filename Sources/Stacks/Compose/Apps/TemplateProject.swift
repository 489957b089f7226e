package import Model
package import Platform

/// The ordinary Compose project that a template gives for one stack. It reads no file, and no variable of this process.
package struct TemplateProject {
    /// What the installation adds to the template.
    package struct Choices {
        package let stack: String
        /// The variables of the stack. Each takes the place of the template's variable or setting of that name.
        package var variables: [String: StackSettings.Variable]
        /// The host of the first route.
        package var domain: String?
        /// The same, if neither `domain` nor the variables have one.
        package var defaultDomain: String?
        package var httpsPort: UInt16 = 443
        /// The `environment` of the template that is being replaced.
        package var formerEnvironment: [String: String] = [:]
        package let now: Timestamp

        package init(stack: String, variables: [String: StackSettings.Variable], at now: Timestamp) {
            self.stack = stack
            self.variables = variables
            self.now = now
        }
    }

    /// The variable with the user's labels, one `[SERVICE:]KEY=VALUE` in each line. Without a service, a label is for all.
    package static let labelsVariable = "MARTLET_LABELS"

    /// The texts of its files, by their relative paths. A path that ends with a slash is an empty folder.
    package private(set) var files: [String: String] = [:]
    /// The variables that the stack has to keep.
    package let variables: [String: StackSettings.Variable]
    /// The names of the passwords and keys among them that were generated just now, sorted.
    package let newSecrets: [String]
    /// The content of `.env`.
    package private(set) var environment: [String: String] = [:]
    /// The names of the variables and settings that the template has.
    package let names: Set<String>
    /// The labels that the installation has added, by the names of the services in the file.
    package let labels: [String: [String: String]]
    /// The addresses of its routes, the main one first.
    package private(set) var addresses: [String] = []
    /// A sentence for each variable whose value the template does not allow. It omits the value, which may be secret.
    package private(set) var invalidValues: [String] = []
    private var composeFile: TemplateComposeFile

    /// See `ProjectSources.origins`.
    package var origins: [Place: Place] { composeFile.origins(as: "compose.yaml") }

    /// The settings of the template that are left out, as sentences for the user.
    package var warnings: [String] { composeFile.warnings.map(Terminal.harmless) }

    /// - Throws: `ComposeError`. It has `missing` if a domain is needed.
    package init(_ template: AppTemplate, _ choices: Choices) throws(ComposeError) {
        var settings = try TemplateSettings(template.settings)
        var values = TemplateValues(&settings, choices)
        let routes = try Self.routes(of: settings, &values)
        let suffix = choices.httpsPort == 443 ? "" : ":\(choices.httpsPort)"
        let secure = SecureAddresses(
            ports: Dictionary(routes.map { ($0.host, [$0.port]) }) { $0.union($1) }, portSuffix: suffix)
        for route in routes where !addresses.contains("https://\(route.host)\(suffix)\(route.path)") {
            addresses.append("https://\(route.host)\(suffix)\(route.path)")
        }
        // Some Compose files use the template's variables directly.
        let isUsed = { (name: String) in template.compose.cut(bytes: "${" + name).after != nil }
        if isUsed("APP_NAME") { environment["APP_NAME"] = choices.stack }
        for entry in settings.variables where isUsed(entry.name) {
            environment[entry.name] = try values.variable(entry.name).map { secure.secured($0) }
        }
        for entry in settings.environment {
            let value = try values.value(of: entry, isVariable: false)
            environment[entry.name] = choices.variables[entry.name]?.value == value ? value : secure.secured(value)
        }
        for allowed in settings.allowed {
            guard let value = try values.variable(allowed.variable) else {
                throw TemplateSettings.error("allowed.\(allowed.variable.prefix(80)) names no variable")
            }
            guard !allowed.contains(value) else { continue }
            invalidValues.append(Terminal.harmless("the variable \(allowed.variable) must be \(allowed.description)"))
        }
        // These have no placeholders, so a password that occurs in one does so by chance.
        files = template.files ?? [:]
        var contents: [String: String] = [:]
        for (path, text) in settings.files {
            contents["files/" + path] = secure.secured(try values.expand(text, named: path, in: .file))
        }
        variables = values.stored
        newSecrets = values.stored.filter { $0.value.isSecret && choices.variables[$0.key] == nil }.keys.sorted()
        names = values.generatedNames.union(
            (settings.variables + settings.environment).map { TemplateValues.key($0.name) })
        for (name, variable) in choices.variables where !names.contains(name) && name != Self.labelsVariable {
            environment[name] = variable.value
        }
        var compose = try TemplateComposeFile(template.compose, variables: environment)
        try compose.add(routes)
        compose.open(Set(choices.variables.keys).subtracting(names))
        compose.secure(secure)
        try compose.add(labels: choices.variables[Self.labelsVariable]?.value.lines.map(String.init) ?? [])
        labels = compose.addedLabels
        composeFile = compose
        add(contents)
        files["compose.yaml"] = composeFile.text
        files[".env"] = environment.sorted { $0.key < $1.key }.map(Self.line).joined()
    }

    /// The files with other images, by the names of the services.
    package func files(with images: [String: String]) -> [String: String] {
        var compose = composeFile
        compose.set(images: images)
        return files.merging(["compose.yaml": compose.text]) { $1 }
    }

    /// A value that a user gives. It is a secret if its name says so.
    package static func variable(_ name: String, _ value: String) -> StackSettings.Variable {
        let isSecret = TemplateValues.isCredential(name, value, by: TemplateValues.secretWords)
        var variable = StackSettings.Variable(value, isSecret: isSecret)
        variable.asVariable = isSecret ? true : nil
        return variable
    }

    private static func routes(of settings: TemplateSettings, _ values: inout TemplateValues) throws(ComposeError)
        -> [TemplateComposeFile.Route]
    {
        var routes: [TemplateComposeFile.Route] = []
        for domain in settings.domains {
            let host = try values.expand(domain.host, named: "host", in: .setting).lowercased()
            let port = try values.expand(domain.port, named: "port", in: .setting)
            let names = try values.expand(domain.path, named: "path", in: .setting).split(byte: "/")
            let path = names.filter { $0 != "*" }.map { "/" + $0 }.joined()
            // A comma or a variable would add routes of the template's own choice.
            guard RouteHost(host) != nil, UInt16(port) != nil, !path.utf8.contains(where: ",$: ".utf8.contains) else {
                throw ComposeError(
                    "'\("\(host)\(path):\(port)".prefix(200))' is not a host name with a path and a port. Give a domain without https://",
                    at: nil)
            }
            // Where a template gives one address to several ports, the first one gets it.
            guard !routes.contains(where: { $0.host == host && $0.path == path }) else { continue }
            routes.append(.init(service: domain.service, host: host, path: path, port: port))
        }
        return routes
    }

    /// Files with passwords become secrets, because other files travel to the nodes in images.
    private mutating func add(_ contents: [String: String]) {
        let passwords = variables.values.filter(\.isSecret).map(\.value)
        var secrets: [String: String] = [:]
        for (path, text) in contents.sorted(by: { $0.key < $1.key }) {
            guard passwords.contains(where: { text.cut(bytes: $0).after != nil }) else {
                files[path] = text
                continue
            }
            var name = String(TemplateValues.key(String(path.dropFirst("files/".count))).drop { $0 == "_" }.suffix(24))
            if secrets.values.contains(name) { name += "\(secrets.count)" }
            secrets[path] = name
            files["secrets/" + name] = text
        }
        composeFile.moveFiles(replacing: secrets)
        // A secret needs its place in a folder that is mounted read-only.
        for path in secrets.keys where composeFile.mounted.contains(where: { path.hasPrefix(bytes: $0 + "/") }) {
            files[path] = ""
        }
        for path in composeFile.mounted where !files.keys.contains(where: { ($0 + "/").hasPrefix(bytes: path + "/") }) {
            if path != ".env" { files[path + "/"] = "" }
        }
    }

    /// A line of `.env` that reads back as exactly this value.
    private static func line(name: String, value: String) -> String {
        let isPlain = value.utf8.allSatisfy { $0.isAlphanumeric || "_-./:@=+,%".utf8.contains($0) }
        let escapes: [Unicode.Scalar: String] = ["\\": "\\\\", "\"": "\\\"", "$": "\\$", "\n": "\\n", "\r": "\\r"]
        let text = isPlain ? value : "\"" + value.unicodeScalars.map { escapes[$0] ?? String($0) }.joined() + "\""
        return "\(name)=\(text)\n"
    }
}
