import Model
import Platform

/// A project as its Compose files describe it: merged, with variables replaced, short forms written out, and without services whose
/// profiles are off.
public struct Project: Sendable {
    /// The names of the file with the settings for a staging stack, in order of preference.
    public static let stagingFiles = [
        "compose.staging.yaml", "compose.staging.yml", "docker-compose.staging.yml", "docker-compose.staging.yaml",
    ]

    var settings: Setting
    /// The variables of `.env` files. The environment takes precedence over them.
    public let variables: [String: String]
    /// The absolute path of the first file's folder.
    public let folder: String
    /// Compose files without any settings, as users are shown them.
    public let emptyFiles: [String]
    /// Notices for users, such as variables without a value.
    public internal(set) var notices: [Notice]
    /// The names of the variables that its files ask for.
    public internal(set) var variableNames: Set<String>
    /// The names of those that the settings of builds ask for.
    public let buildVariableNames: Set<String>
    /// The services whose builds the staging file changes.
    public let stagingBuilds: Set<String>
    /// Nil for a very large project.
    public let inputs: ProjectInputs?
    /// The IDs of the leaves that the override sets.
    var overriddenLeaves: Set<String> = []
    /// The names of the variables that the override asks for.
    public internal(set) var overrideVariableNames: Set<String> = []

    /// Which files to read, and how.
    public struct Request: Codable, Sendable, Equatable {
        /// Each is merged over those before it; `-` is standard input. If empty, those of `COMPOSE_FILE` or of the current folder.
        public var files: [String]
        /// The value of `${COMPOSE_PROJECT_NAME}`.
        public var name: String?
        /// Besides those of `COMPOSE_PROFILES`; `*` is all.
        public var profiles: [String] = []
        /// A service whose profiles are on too.
        public var service: String?
        /// Instead of `.env` beside the first file.
        public var environmentFiles: [String] = []
        /// True reads one of `stagingFiles` beside the first file, after all others.
        public var isStaging: Bool?
        /// True leaves out the env files that neither `environmentFiles` nor the staging file names, apart from `COMPOSE_*` in
        /// `.env`. They may have the passwords of production. `ProjectSources.variablesInPlaceOf` replaces them.
        public var ignoresEnvFiles: Bool?

        public init(files: [String], name: String? = nil) {
            self.files = files
            self.name = name
        }

        enum CodingKeys: String, CodingKey {
            case files = "Files"
            case name = "Name"
            case profiles = "Profiles"
            case service = "Service"
            case environmentFiles = "EnvironmentFiles"
            case isStaging = "Staging"
            case ignoresEnvFiles = "IgnoresEnvFiles"
        }
    }

    /// - Throws: `ComposeError` that names the file and the line.
    public init(_ request: Request, from sources: ProjectSources) throws(ComposeError) {
        var sources = sources
        if let name = request.name {
            sources.variable = { [outer = sources.variable] in $0 == "COMPOSE_PROJECT_NAME" ? name : outer($0) }
        }
        var asked: Set<String> = []
        var inputs = ProjectInputs(folder: sources.folder, request: request)
        sources.variable = { [outer = sources.variable] name in
            asked.insert(name)
            inputs.variables[name] = outer(name)
            return inputs.variables[name]
        }
        if let outer = sources.storedVariable {
            sources.storedVariable = { name in
                asked.insert(name)
                return outer(name)
            }
        }
        sources.read = { [outer = sources.read] path, limit in
            let bytes = try outer(path, limit)
            if let bytes { inputs.files[path] = Base64Bytes(bytes) } else { inputs.absentFiles.append(path) }
            return bytes
        }
        sources.variablesInPlaceOf = { [outer = sources.variablesInPlaceOf] path in
            let variables = outer(path)
            if variables != nil { inputs.replacedFiles.append(path) }
            return variables
        }
        let typed = Folders(project: sources.folder, home: sources.variable("HOME"))
        var loader = ProjectLoader(sources: sources)
        loader.ignoresEnvFiles = request.ignoresEnvFiles == true
        var scope = ProjectLoader.Scope(folders: typed, variables: [:])
        let named = request.environmentFiles.map(typed.resolve)
        // These files may set COMPOSE_FILE, so they are read first.
        let early = named.isEmpty && request.files.isEmpty ? [typed.resolve(".env")] : named
        scope.variables = try loader.variables(of: early, isRequired: !named.isEmpty, in: scope)
        let files = request.files.isEmpty ? try loader.defaultFiles(in: scope) : request.files
        var paths = files.map { $0 == "-" ? $0 : typed.resolve($0) }
        folder = paths[0] == "-" ? sources.folder : Files.parent(of: paths[0])
        scope.folders.project = folder
        if request.isStaging == true { paths = try loader.addingStagingFile(in: folder, to: paths) }
        let own = scope.folders.resolve(".env")
        if named.isEmpty, early != [own] {
            let more = try loader.variables(of: [own], isRequired: false, in: scope)
            scope.variables.merge(more) { first, _ in first }
        }
        variables = scope.variables
        let merged = try loader.load(paths, in: scope)
        let listed = loader.lookUp(in: scope)("COMPOSE_PROFILES") ?? ""
        let ofService = request.service.flatMap { merged["services"]?[$0]?["profiles"]?.list } ?? []
        let profiles = Set(
            request.profiles + ofService.compactMap(\.text) + listed.split(byte: ",").map { String($0).trimmed })
        let active = try loader.activated(merged, profiles: profiles)
        settings = try loader.withFiles(active, in: scope)
        emptyFiles = loader.emptyFiles
        buildVariableNames = loader.buildVariableNames
        stagingBuilds = loader.stagingBuilds
        let objects = ["secrets", "configs"].flatMap { [settings] in settings[$0]?.fields?.entries ?? [] }
        variableNames = asked.union(objects.compactMap { $0.value["environment"]?.text })
        // Such files often have passwords for other programs.
        for (path, entries) in loader.variableFiles where inputs.files[path] != nil {
            let lines = entries.filter { asked.contains($0.name) }.flatMap { $0.text + [UInt8(ascii: "\n")] }
            inputs.files[path] = Base64Bytes(lines)
        }
        self.inputs = inputs.files.values.reduce(0) { $0 + $1.bytes.count } <= ProjectInputs.limit ? inputs : nil
        var seen: Set<Notice> = []
        notices = loader.notices.filter { seen.insert($0).inserted }
    }

    /// The project in one file, without variables and with absolute paths. It reads back as the same project.
    public var text: String { YAMLWriter.text(of: settings) }

    /// The project with the secrets and configs that it takes from files and variables as external ones. Its text reads back as a
    /// project with the same services on any machine.
    ///
    /// - Parameter files: the objects that these have become. The first one that fits counts.
    public func externalizing(_ files: [StackFile]) -> Project {
        var result = self
        for file in files {
            result.settings.edit("\(file.kind.rawValue)s") { section in
                for (key, entry) in section.fields?.entries ?? [] where entry["file"] ?? entry["environment"] != nil {
                    guard file.spec.labels?[Label.stackFile.name] == key || entry["name"]?.text == file.spec.name else {
                        continue
                    }
                    section.edit(key) {
                        $0 = Setting(["external": "true"], at: entry.place)
                        $0.set("name", Setting(file.spec.name, at: entry.place))
                    }
                }
            }
        }
        return result
    }

    /// The project's name in the files.
    public var name: String? { settings["name"]?.text }

    /// The names of its services, in the order of the files.
    public var services: [String] { settings["services"]?.fields?.keys ?? [] }
}
