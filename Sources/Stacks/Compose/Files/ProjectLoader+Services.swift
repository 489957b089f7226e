import Platform
import YAML

/// Decisions that need all files merged: which services there are, and their environment.
extension ProjectLoader {
    /// The project without services whose profiles are off.
    ///
    /// - Throws: `ComposeError` where a service needs one that is off or does not exist.
    func activated(_ project: Setting, profiles: Set<String>) throws(ComposeError) -> Setting {
        guard var fields = project.fields, var services = fields["services"], var active = services.fields else {
            return project
        }
        var off: [String: [String]] = [:]
        for (name, service) in active.entries {
            let own = (service["profiles"]?.list ?? []).compactMap(\.text)
            guard !own.isEmpty, !profiles.contains("*"), profiles.isDisjoint(with: own) else { continue }
            off[name] = own
            active[name] = nil
        }
        for (name, var service) in active.entries {
            guard var settings = service.fields, var dependencies = settings["depends_on"],
                var others = dependencies.fields
            else { continue }
            for (other, dependency) in others.entries {
                guard active[other] == nil else {
                    others[other] = Self.withCondition(dependency)
                    continue
                }
                guard dependency["required"]?.text == "false" else {
                    let why =
                        off[other].map { "is off. Its profile is \($0.joined(separator: " or ")), see --profile" }
                        ?? "does not exist"
                    throw ComposeError("the service \(name) depends on \(other), which \(why)", at: dependency.place)
                }
                others[other] = nil
            }
            dependencies.content = .fields(others)
            settings["depends_on"] = others.isEmpty ? nil : dependencies
            service.content = .fields(settings)
            active[name] = service
        }
        services.content = .fields(active)
        fields["services"] = services
        return Setting(.fields(fields), at: project.place)
    }

    /// The project with its folder as the context of each build that names none.
    static func withBuildContexts(_ project: Setting, _ folder: String) -> Setting {
        guard var fields = project.fields, var named = fields["services"]?.fields else { return project }
        for (name, service) in named.entries {
            guard var settings = service.fields, var build = service["build"]?.fields, build["context"] == nil
            else { continue }
            build["context"] = Setting(folder, at: service.place)
            settings["build"]?.content = .fields(build)
            named[name]?.content = .fields(settings)
        }
        fields["services"]?.content = .fields(named)
        return Setting(.fields(fields), at: project.place)
    }

    /// The long form of a dependency always has a condition.
    private static func withCondition(_ dependency: Setting) -> Setting {
        guard var fields = dependency.fields, dependency["condition"] == nil else { return dependency }
        fields["condition"] = Setting(StackService.Condition.started.rawValue, at: dependency.place)
        return Setting(.fields(fields), at: dependency.place)
    }

    /// The project with the content of `env_file` and `label_file` in `environment` and `labels`, and with values from the environment
    /// for names that stand alone.
    mutating func withFiles(_ project: Setting, in scope: Scope) throws(ComposeError) -> Setting {
        guard var fields = project.fields, var services = fields["services"], var named = services.fields else {
            return project
        }
        let variable = lookUp(in: scope)
        for (name, var service) in named.entries {
            guard var settings = service.fields else { continue }
            let own = service["environment"]
            var environment = try values(of: service["env_file"], isIgnored: ignoresEnvFiles) {
                variable($0) ?? own?[$0]?.text
            }
            for (key, value) in own?.fields?.entries ?? [] {
                environment[key] = value.isNull ? variable(key).map { Setting($0, at: value.place) } ?? value : value
            }
            try applyStoredVariables(to: &environment, from: scope.folders.resolve(".env"))
            var labels = try values(of: service["label_file"], alone: "", variable)
            for (key, value) in service["labels"]?.fields?.entries ?? [] { labels[key] = value }
            if var build = settings["build"], var parts = build.fields, var words = parts["args"]?.fields {
                for (key, value) in words.entries where value.isNull {
                    buildVariableNames.insert(key)
                    words[key] = variable(key).map { Setting($0, at: value.place) }
                }
                parts["args"] = words.isEmpty ? nil : Setting(.fields(words), at: build.place)
                build.content = .fields(parts)
                settings["build"] = build
            }
            settings["env_file"] = nil
            settings["label_file"] = nil
            settings["environment"] = environment.isEmpty ? nil : Setting(.fields(environment), at: service.place)
            settings["labels"] = labels.isEmpty ? nil : Setting(.fields(labels), at: service.place)
            service.content = .fields(settings)
            named[name] = service
        }
        services.content = .fields(named)
        fields["services"] = services
        return Setting(.fields(fields), at: project.place)
    }

    /// Replaces the values that a service has from an env file by the stack's variables of the same names.
    ///
    /// - Parameter environment: the merged result, so that a variable counts as used only if no other setting replaces its line.
    private mutating func applyStoredVariables(to environment: inout Fields, from path: String) throws(ComposeError) {
        for (name, setting) in environment.entries where setting.place.file == sources.shown(path) {
            guard let value = sources.storedVariable?(name) else { continue }
            let stored = Setting(value, at: setting.place)
            try count(stored, at: setting.place)
            environment[name] = stored
        }
    }

    /// The entries of a list of env files. A file can use and replace the variables of those before it.
    ///
    /// - Parameters:
    ///   - alone: the value of a name without one. By default it is that of the variable, and the name is skipped if there is none.
    ///   - isIgnored: whether the stack's variables replace each file that `stagingFile` does not name.
    private mutating func values(
        of files: Setting?, alone: String? = nil, isIgnored: Bool = false, _ variable: @escaping (String) -> String?
    ) throws(ComposeError) -> Fields {
        var fields = Fields()
        var earlier: [String: String] = [:]
        for file in files?.list ?? [] {
            let isRead = !isIgnored || file.place.file == stagingFile.map(sources.shown)
            for entry in isRead ? try entries(of: file, earlier: earlier, variable) : variables(inPlaceOf: file) ?? [] {
                guard let value = entry.value ?? alone ?? variable(entry.name) else { continue }
                let setting = Setting(value, at: entry.place)
                try count(setting, at: file.place)
                fields[entry.name] = setting
                earlier[entry.name] = value
            }
        }
        return fields
    }

    /// - Parameter file: a path, or a mapping with `path`, `required` and `format`.
    private mutating func entries(
        of file: Setting, earlier: [String: String], _ variable: @escaping (String) -> String?
    ) throws(ComposeError) -> [EnvironmentFile.Entry] {
        let path = file.text ?? file["path"]?.text ?? ""
        if let format = file["format"], format.text != "raw" {
            throw ComposeError(
                "the format of \(sources.shown(path)) must be raw, or left out, not '\((format.text ?? "").prefix(100))'",
                at: format.place)
        }
        try countFile()
        variableFiles[path] = nil
        guard let bytes = try sources.find(path, limit: EnvironmentFile.limit, at: file.place) else {
            if file["required"]?.text == "false" { return [] }
            if let variables = variables(inPlaceOf: file) { return variables }
            throw ComposeError("the file \(sources.shown(path)) does not exist", at: file.place, missing: .file)
        }
        let parsed = try EnvironmentFile(
            bytes, file: sources.shown(path), isRaw: file["format"]?.text == "raw", earlier: earlier,
            variable: variable)
        notices += parsed.notices
        return parsed.entries
    }

    private func variables(inPlaceOf file: Setting) -> [EnvironmentFile.Entry]? {
        sources.variablesInPlaceOf(file.text ?? file["path"]?.text ?? "")?.sorted { $0.key < $1.key }.map {
            .init(name: $0.key, value: $0.value, place: file.place)
        }
    }
}
