import Model
import Platform

/// The secrets and configs that the services of a stack use. Their names change with their content, so that a change is a new object
/// and the services that use it are updated.
struct StackFiles {
    let names: StackNames
    let sources: ProjectSources
    /// The whole project.
    let settings: Setting
    private(set) var notices: [Notice] = []
    /// By kind and name in the cluster.
    private(set) var places: [String: Place] = [:]
    private var found: [String: StackFile] = [:]
    /// The slow digests of hidden variables, by their values.
    private var stretched: [[UInt8]: [UInt8]] = [:]

    init(names: StackNames, sources: ProjectSources, settings: Setting) {
        self.names = names
        self.sources = sources
        self.settings = settings
    }

    /// Secrets first, each kind by name.
    var used: [StackFile] {
        found.values.sorted { ($0.kind == .config ? 1 : 0, $0.spec.name) < ($1.kind == .config ? 1 : 0, $1.spec.name) }
    }

    /// A reference to a secret or config, from an entry under `secrets` or `configs`.
    mutating func reference(
        _ kind: StackFile.Kind, _ entry: Setting, of service: String
    ) throws(ComposeError) -> FileReference {
        var taker = SettingTaker(entry, "services.\(service).\(kind.rawValue)s", at: entry.place)
        let source = taker.text("source") ?? ""
        let name = try file(kind, source, at: entry.place).spec.name
        let variable = taker.text("env")
        var file = FileReference.File(
            name: taker.text("target") ?? (variable == nil ? source : ""), uid: taker.text("uid") ?? "0",
            gid: taker.text("gid") ?? "0", mode: try taker.mode("mode") ?? 0o444)
        file.variable = variable
        return kind == .secret
            ? FileReference(secretID: nil, secretName: name, file: file)
            : FileReference(configID: nil, configName: name, file: file)
    }

    /// Replaces each variable of a service that contains one of these values by a secret, which the node gives as that variable.
    mutating func hide(_ values: [String], in service: inout StackService) throws(ComposeError) {
        guard !values.isEmpty, var container = service.spec.taskTemplate.containerSpec else { return }
        for entry in container.env ?? [] {
            guard case (let name, let value?) = entry.cut(byte: "="),
                values.contains(where: { value.cut(bytes: $0).after != nil })
            else { continue }
            var fields = Fields()
            fields["content"] = Setting(String(value), at: service.place)
            let key = "\(service.key)-\(name)"
            let secret = try made(
                .secret, key, Setting(.fields(fields), at: service.place), sharesDigest: sources.sharesDigests)
            found["variable \(key)"] = secret
            var target = FileReference.File(name: "", uid: "0", gid: "0", mode: 0o444)
            target.variable = String(name)
            let others = (container.secrets ?? []).filter { $0.file?.variable != target.variable }
            container.secrets = others + [FileReference(secretID: nil, secretName: secret.spec.name, file: target)]
            container.env?.removeAll { $0 == entry }
        }
        if container.env?.isEmpty == true { container.env = nil }
        service.spec.taskTemplate.containerSpec = container
    }

    /// The secret or config of a key under `secrets` or `configs`. It counts as used from then on.
    mutating func file(
        _ kind: StackFile.Kind, _ key: String, at place: Place
    ) throws(ComposeError) -> StackFile {
        if let known = found["\(kind) \(key)"] { return known }
        guard let setting = settings["\(kind)s"]?.fields?[key] else {
            throw ComposeError("the \(kind) \(key) is not defined under '\(kind)s'", at: place)
        }
        let file: StackFile
        if let external = StackNames.external(setting, key) {
            file = StackFile(kind: kind, spec: FileSpec(name: external), hasOwnName: true)
        } else {
            file = try made(kind, key, setting)
        }
        found["\(kind) \(key)"] = file
        places["\(kind) \(file.spec.name)"] = setting.place
        return file
    }

    private mutating func made(
        _ kind: StackFile.Kind, _ key: String, _ setting: Setting, sharesDigest: Bool = false
    ) throws(ComposeError) -> StackFile {
        var taker = SettingTaker(setting, "\(kind)s.\(key)", at: setting.place)
        _ = taker.take("external")
        let data = try content(&taker, kind, key)
        let driver = taker.text("template_driver")
        if let driver {
            guard driver == FileTemplate.driver else {
                throw ComposeError("template_driver must be \(FileTemplate.driver)", at: taker.place)
            }
            do { _ = try FileTemplate(data, name: key) } catch {
                throw ComposeError(error.description, at: taker.place)
            }
        }
        // The same data is another file as a template.
        let version = data + (driver.map { [0] + Array($0.utf8) } ?? [])
        let own = taker.text("name")
        let base = names.scoped(key)
        let digest =
            kind == .secret ? slowDigest(of: version, for: base, isShared: sharesDigest) : Digest.sha256(version)
        let mark = Digest.hex(digest.prefix(6))
        let longest = FileLimits.nameBytes - mark.utf8.count - 1
        var labels = try names.labels(taker.pairs("labels"))
        labels[own == nil ? Label.stackFile.name : Label.fileDigest.name] = own == nil ? key : mark
        // `Stack.sharesDigests` recognises such a secret by both labels.
        if sharesDigest { labels[Label.fileDigest.name] = mark }
        for (unknown, value) in taker.rest.entries where !value.isNull {
            notices.append(Notice("not supported", subject: "\(kind) \(key)", key: unknown, at: value.place))
        }
        let name = own ?? String(decoding: base.utf8.prefix(longest), as: UTF8.self) + "-" + mark
        return StackFile(
            kind: kind, spec: FileSpec(name: name, labels: labels, data: data, templateDriver: driver),
            hasOwnName: own != nil)
    }

    /// The digest of a secret, which everybody sees who may list secrets. Equal values get different digests under different names.
    private mutating func slowDigest(of value: [UInt8], for name: String, isShared: Bool) -> [UInt8] {
        guard isShared else { return Digest.stretched(value, salt: Array(name.utf8)) }
        let key = stretched[value] ?? Digest.stretched(value, salt: Array(names.stack.utf8))
        stretched[value] = key
        return Digest.hmacSHA256(key: key, message: Array(name.utf8))
    }

    private func content(
        _ taker: inout SettingTaker, _ kind: StackFile.Kind, _ key: String
    ) throws(ComposeError) -> [UInt8] {
        let data: [UInt8]
        if let path = taker.take("file") {
            data = try sources.require(path.text ?? "", limit: FileLimits.dataBytes, at: path.place)
        } else if let variable = taker.take("environment") {
            guard let value = sources.variable(variable.text ?? "") else {
                throw ComposeError(
                    "the variable \(variable.text ?? "") for the \(kind) \(key) has no value", at: variable.place,
                    missing: .variable)
            }
            data = Array(value.utf8)
        } else if let content = taker.take("content") {
            data = Array((content.text ?? "").utf8)
        } else {
            throw ComposeError("the \(kind) \(key) needs a file, an environment or a content", at: taker.place)
        }
        guard !data.isEmpty, data.count < FileLimits.dataBytes else {
            throw ComposeError(
                "the \(kind) \(key) has \(data.count) bytes. It must have at least 1 and less than \(FileLimits.dataBytes)",
                at: taker.place)
        }
        return data
    }
}
