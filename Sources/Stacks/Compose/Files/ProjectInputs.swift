import Model
import Platform

/// The files and variables that a project was read from. They suffice to read it again with other variables, on any machine.
///
/// It has only those lines of `.env` files that the project uses. It does not have the content of secrets, configs or mounts.
public struct ProjectInputs: Codable, Sendable, Equatable {
    /// The most bytes of the files. A larger project has no inputs.
    static let limit = 4 << 20

    let folder: String
    let request: Project.Request
    /// The contents of the files, by their absolute paths.
    var files: [String: Base64Bytes] = [:]
    /// The paths of optional files that did not exist.
    var absentFiles: [String] = []
    /// The paths of the missing env files that the stack's variables have replaced.
    public internal(set) var replacedFiles: [String] = []
    /// The values from the environment and from the stack.
    var variables: [String: String] = [:]

    /// Reads the project again with the current values of some of the stack's variables.
    ///
    /// - Parameters:
    ///   - changed: the names of these variables. One that `stored` lacks has been removed.
    ///   - kept: the project as it was deployed, whose secrets and configs are external objects.
    /// - Throws: `ComposeError` if the change needs files that the inputs do not have, such as the context of a build.
    public func project(changing changed: Set<String>, to stored: [String: String], kept: Project) throws(ComposeError)
        -> Project
    {
        let before = try read(with: variables, stored)
        // A default such as `${A:-$B}` reads B only once A is gone.
        let current = stored.filter { changed.contains($0.key) || !before.variableNames.contains($0.key) }
        let values = variables.filter { !changed.contains($0.key) }.merging(current) { $1 }
        var after = try read(with: values, stored)
        guard after.services == before.services else {
            throw ComposeError("the variables change which services the stack has", at: nil)
        }
        let newlyRead = after.variableNames.subtracting(before.variableNames)
        if let name = newlyRead.subtracting(changed).subtracting(stored.keys).min() {
            throw ComposeError(
                "the files now read ${\(name)}, whose value the managers do not have", at: nil, missing: .variable)
        }
        let (old, new) = (before.settingsThatNeedFiles, after.settingsThatNeedFiles)
        if let path = Set(old.keys).union(new.keys).filter({ old[$0] != new[$0] }).min() {
            throw ComposeError("the variables change \(path), which needs the project's files", at: nil)
        }
        after.keepSecretsAndConfigs(of: kept, exceptFrom: changed)
        return after
    }

    /// Reads the project again with a new text for one of its Compose files. The variables that it had read keep their values.
    ///
    /// - Parameters:
    ///   - stored: the stack's variables, for those that only the new text reads.
    ///   - kept: the project as it was deployed, whose secrets and configs are external objects.
    /// - Throws: `ComposeError`, also if the change needs files that the inputs do not have.
    public func project(replacing path: String, by text: String, stored: [String: String], kept: Project)
        throws(ComposeError) -> Project
    {
        guard files[path] != nil else { throw ComposeError("the stack has no file \(path.prefix(200))", at: nil) }
        let before = try read(with: variables, stored)
        var edited = self
        edited.files[path] = Base64Bytes(Array(text.utf8))
        let added = stored.filter { !before.variableNames.contains($0.key) }
        var after = try edited.read(with: variables.merging(added) { own, _ in own }, stored)
        guard !after.services.isEmpty else { throw ComposeError("the file has no services", at: nil) }
        let old = before.settingsThatNeedFiles
        if let setting = after.settingsThatNeedFiles.filter({ old[$0.key] != $0.value }).keys.min() {
            throw ComposeError(
                "a change of \(setting) needs the project's files. Deploy it with 'clusterctl stack deploy'", at: nil)
        }
        after.keepSecretsAndConfigs(of: kept, exceptFrom: [])
        return after
    }

    /// The variables that the project reads from the environment, the stack or `.env`. One that is unset has the empty value.
    package var interpolatedValues: [String: String] {
        guard let project = try? read(with: variables, [:]) else { return [:] }
        // These belong to the machine, or have an option that replaces them.
        let names = project.variableNames.subtracting(["HOME", "COMPOSE_PROFILES"])
        return Dictionary(uniqueKeysWithValues: names.map { ($0, variables[$0] ?? project.variables[$0] ?? "") })
    }

    /// The names of the variables in the optional env files that an earlier reading found and this one did not.
    package func variablesOfMissingFiles(since earlier: ProjectInputs) -> Set<String> {
        var names: Set<String> = []
        for (path, file) in earlier.files {
            // Each checkout has its own directory.
            let here = path.after(bytes: earlier.folder + "/").map { "\(folder)/\($0)" } ?? path
            guard absentFiles.contains(here), !path.hasSuffix(".yaml"), !path.hasSuffix(".yml") else { continue }
            names.formUnion(((try? Project.variables(in: file.bytes, file: path)) ?? []).map(\.name))
        }
        return names
    }

    /// The values that the project was read with: those from the environment, from the stack and from `.env`.
    public func values() throws(ComposeError) -> [String: String] {
        try read(with: variables, [:]).variables.merging(variables) { $1 }
    }

    private func read(with values: [String: String], _ stored: [String: String]) throws(ComposeError) -> Project {
        var sources = ProjectSources(folder: folder) { name in
            values[name]
        } read: { path, _ in
            if let file = files[path] { return file.bytes }
            guard absentFiles.contains(path) else { throw ComposeError("the managers do not have it", at: nil) }
            return nil
        }
        sources.storedVariable = { stored[$0] }
        sources.variablesInPlaceOf = { replacedFiles.contains($0) ? stored : nil }
        return try Project(request, from: sources)
    }

    enum CodingKeys: String, CodingKey {
        case folder = "Folder"
        case request = "Request"
        case files = "Files"
        case absentFiles = "AbsentFiles"
        case replacedFiles = "ReplacedFiles"
        case variables = "Variables"
    }
}

extension Project {
    /// Takes the secrets and configs from files and variables as they were deployed, except for those from changed variables.
    fileprivate mutating func keepSecretsAndConfigs(of kept: Project, exceptFrom changed: Set<String>) {
        for section in ["secrets", "configs"] {
            for (key, entry) in settings[section]?.fields?.entries ?? [] {
                let isUnchanged = entry["environment"]?.text.map { !changed.contains($0) } ?? (entry["file"] != nil)
                guard isUnchanged, let deployed = kept.settings[section]?[key] else { continue }
                settings.edit(section) { $0.set(key, deployed) }
            }
        }
    }

    /// The builds, the relative mounts and the files of secrets and configs, by their paths in the project.
    fileprivate var settingsThatNeedFiles: [String: String] {
        var result: [String: String] = [:]
        for (name, service) in settings["services"]?.fields?.entries ?? [] {
            if let build = service["build"] {
                result["services.\(name).build"] = build.line + (service["image"]?.text ?? "")
            }
            let mounts = (service["volumes"]?.list ?? []).filter { $0["source"]?.wasRelative == true }
            if !mounts.isEmpty { result["services.\(name).volumes"] = mounts.map(\.line).joined() }
        }
        for section in ["secrets", "configs"] {
            for (key, entry) in settings[section]?.fields?.entries ?? [] where entry["content"] == nil {
                result["\(section).\(key)"] = entry.line
            }
        }
        return result
    }
}
