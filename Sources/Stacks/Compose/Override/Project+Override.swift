import Model
import Platform
import YAML

/// Merges a stack's override over its source.
///
/// Whoever may deploy the stack writes the override, and an administrator may be the next to deploy it. So it reads no file and no
/// variable of that user's machine, and no later change of a variable can make it reach a node.
extension Project {
    /// The keys whose values may have variables.
    private static let keysWithVariables: Set<String> = [
        "environment", "command", "entrypoint", "healthcheck", "content",
    ]
    private static let refusedKeys = ["extends", "env_file", "label_file", "build", "profiles", "pre_start"]

    /// - Parameters:
    ///   - override: notes which images it replaces, and loses those for which the source has brought another.
    ///   - revision: the commit of the source, with which the images that it builds change.
    ///   - variables: those of the stack.
    public mutating func apply(_ override: inout StackOverride, revision: String?, variables: [String: String])
        throws(ComposeError)
    {
        var asked: Set<String> = []
        let variable = { (name: String) in
            asked.insert(name)
            return variables[name]
        }
        var reader = SettingReader(
            file: StackOverride.file, folders: Folders(project: folder, home: nil),
            interpolation: Interpolation(value: variable))
        var own: Setting?
        for node in try StackOverride.documents(in: override.text) {
            try Self.checkVariables(in: node)
            own = try reader.read(node, as: .project).merged(over: own, as: .project, keepsChanges: true)
        }
        guard var own else {
            override.replacements = [:]
            return
        }
        try Self.checkIsSelfContained(own)
        var replacements: [String: StackOverride.Replacement] = [:]
        for (name, given) in own["services"]?.fields?.entries ?? [] {
            var service = try fitted(given, named: name, &override, revision: revision)
            service?.edit("environment") { environment in
                for (key, value) in environment.fields?.entries ?? [] where value.isNull && value.change == nil {
                    environment.set(key, variable(key).map { Setting($0, at: value.place) })
                }
            }
            own.edit("services") { $0.set(name, service) }
            if given["image"] != nil { replacements[name] = override.replacements[name] }
        }
        override.replacements = replacements
        overriddenLeaves = Set(own.leaves().map(\.id))
        // New content would lose against the file or the variable of the source.
        for section in ["secrets", "configs"] {
            for (key, file) in own[section]?.fields?.entries ?? [] where file["content"] != nil {
                settings.edit(section) { $0.set(key, nil) }
            }
        }
        let merged = own.merged(over: settings, as: .project) ?? settings
        settings = try ProjectLoader(
            sources: ProjectSources(folder: folder, variable: { _ in nil }, read: { _, _ in nil })
        )
        .activated(merged, profiles: ["*"])
        notices += reader.notices
        overrideVariableNames = asked
    }

    /// The secrets and configs from files and variables whose content the override has replaced. They are created although no service
    /// uses them, so that an edit can return to them without the files.
    ///
    /// - Parameter result: this project with the override.
    public func files(replacedIn result: Project, of stack: String, from sources: ProjectSources) -> [StackFile] {
        var sources = sources
        sources.variable = { [outer = sources.variable] in outer($0) ?? variables[$0] }
        var files = StackFiles(names: StackNames(stack: stack), sources: sources, settings: settings)
        for kind in [StackFile.Kind.secret, .config] {
            for (key, entry) in settings["\(kind)s"]?.fields?.entries ?? [] {
                guard entry["file"] ?? entry["environment"] != nil,
                    result.settings["\(kind)s"]?[key]?["content"] != nil
                else { continue }
                // The override may have replaced it because its file is missing.
                _ = try? files.file(kind, key, at: entry.place)
            }
        }
        return files.used
    }

    /// Whether it names this object as an external secret or config.
    public func refers(to file: StackFile) -> Bool {
        settings["\(file.kind)s"]?.fields?.entries.contains { StackNames.external($1, $0) == file.spec.name } == true
    }

    /// The targets of the mounts with relative paths that the override has replaced or removed, by the names of the services.
    ///
    /// - Parameter result: this project with the override.
    public func relativeMounts(replacedIn result: Project) -> [String: [String]] {
        func targets(of service: Setting?) -> [String] {
            (service?["volumes"]?.list ?? []).filter { $0["source"]?.wasRelative == true }
                .compactMap { $0["target"]?.text }
        }
        var replaced: [String: [String]] = [:]
        for (name, service) in settings["services"]?.fields?.entries ?? [] {
            let kept = targets(of: result.settings["services"]?[name])
            for target in targets(of: service) where !kept.contains(target) {
                replaced[name, default: []].append(target)
            }
        }
        return replaced
    }

    /// Empties an override if one of the project's files is its export. It would hide every change of that file.
    public mutating func takeOver(_ override: inout StackOverride) {
        guard !override.isEmpty, case let header = Array(override.exportHeader.utf8),
            inputs?.files.values.contains(where: { $0.bytes.starts(with: header) }) == true
        else { return }
        // Only an override replaces a build by an image, and the file of a secret by its content.
        let objects = ["secrets", "configs"].flatMap { settings[$0]?.fields?.entries ?? [] }.map(\.value)
        guard !objects.contains(where: { $0["content"] != nil && $0["file"] ?? $0["environment"] != nil }),
            !override.replacements.keys.contains(where: { settings["services"]?[$0]?["build"] != nil })
        else { return }
        override.edit("")
        notices.append(Notice("the exported files replace the override", at: nil))
    }

    /// The entry of a service without what no longer applies; nil if nothing does.
    private mutating func fitted(
        _ given: Setting, named name: String, _ override: inout StackOverride, revision: String?
    )
        throws(ComposeError) -> Setting?
    {
        let source = settings["services"]?.fields?[name]
        let original = source.map { ($0["image"]?.text ?? "") + ($0["build"] == nil ? "" : "@" + (revision ?? "")) }
        var service = given
        if let image = given["image"], let text = image.text {
            if override.replacements[name]?.image != text {
                override.replacements[name] = .init(image: text, original: original)
            }
            if override.replacements[name]?.original == original {
                // The build would otherwise get the name of that image.
                service.set("build", .reset(at: image.place))
                return service
            }
            service.set("image", nil)
            if source != nil {
                override.commentOut(line: image.place.line)
                notices.append(
                    Notice(
                        "the image \(text.prefix(200)) no longer applies, because the source now has another image",
                        subject: "service \(name)", at: image.place))
            }
        }
        guard source == nil else { return service }
        guard !override.editedServices.contains(name) else {
            throw ComposeError(
                "the stack has no service \(name.prefix(80)). It has \(services.joined(separator: ", "))",
                at: given.place)
        }
        notices.append(Notice("the source has no such service any more", subject: "service \(name)", at: given.place))
        return nil
    }

    private static func checkVariables(in node: YAMLNode) throws(ComposeError) {
        for entry in node.mapping ?? [] {
            // These sections begin with names that users choose.
            guard Shape.sections.contains(entry.key.text ?? "") else {
                try refuseVariables(in: entry.value)
                continue
            }
            for object in entry.value.mapping ?? [] {
                for field in object.value.mapping ?? [] where !keysWithVariables.contains(field.key.text ?? "") {
                    try refuseVariables(in: field.value)
                }
            }
        }
    }

    private static func refuseVariables(in node: YAMLNode) throws(ComposeError) {
        for child in node.sequence ?? node.mapping?.map(\.value) ?? [] { try refuseVariables(in: child) }
        var hasVariable = false
        var interpolation = Interpolation { _ in
            hasVariable = true
            return ""
        }
        _ = try? interpolation.expand(node.text ?? "")
        guard hasVariable else { return }
        throw ComposeError(
            "an override can have variables only under environment, command, entrypoint, healthcheck and content. Write $$ for a dollar sign",
            at: Place(file: StackOverride.file, line: node.mark.line))
    }

    private static func checkIsSelfContained(_ root: Setting) throws(ComposeError) {
        var refused = [(name: "include", setting: root["include"])]
        for (_, service) in root["services"]?.fields?.entries ?? [] {
            refused += refusedKeys.map { ($0, service[$0]) }
            refused += (service["volumes"]?.list ?? []).compactMap { $0["source"] }.filter(\.wasRelative).map {
                ("a relative path", $0)
            }
        }
        for (_, file) in ["secrets", "configs"].flatMap({ root[$0]?.fields?.entries ?? [] }) {
            refused += ["file", "environment"].map { ("\($0) for a secret or config. Use content", file[$0]) }
        }
        guard let (name, setting) = refused.first(where: { $0.setting != nil }) else { return }
        throw ComposeError("an override cannot use \(name)", at: setting?.place)
    }
}

extension StackOverride {
    /// Makes a comment of a line that has nothing but an image. In another form the image stays in the text, without effect.
    fileprivate mutating func commentOut(line number: Int) {
        var lines = text.split(byte: "\n", omittingEmptySubsequences: false).map(String.init)
        guard lines.indices.contains(number - 1), case let words = lines[number - 1].words, words.first == "image:",
            words.count == 2 || words.dropFirst(2).first?.hasPrefix(bytes: "#") == true
        else { return }
        lines[number - 1] = lines[number - 1].replacing("image:", with: "# image:", maxReplacements: 1)
        text = lines.joined(separator: "\n")
    }
}
