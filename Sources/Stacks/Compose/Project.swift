import Platform

/// A project as its Compose files describe it: merged, with variables replaced, short forms written out, and without services whose
/// profiles are off.
public struct Project: Sendable {
    let settings: Setting
    /// The variables of `.env` files. The environment takes precedence over them.
    public let variables: [String: String]
    /// The absolute path of the first file's folder.
    public let folder: String
    /// Compose files without any settings, as users are shown them.
    public let emptyFiles: [String]
    /// Notices for users, such as variables without a value.
    public let notices: [Notice]

    /// Which files to read, and how.
    public struct Request: Sendable {
        /// Each is merged over those before it; `-` is standard input. If empty, those of `COMPOSE_FILE` or of the current folder.
        public var files: [String]
        /// The value of `${COMPOSE_PROJECT_NAME}`.
        public var name: String?
        /// Besides those of `COMPOSE_PROFILES`; `*` is all.
        public var profiles: [String] = []
        /// Instead of `.env` beside the first file.
        public var environmentFiles: [String] = []

        public init(files: [String], name: String? = nil) {
            self.files = files
            self.name = name
        }
    }

    /// - Throws: `ComposeError` that names the file and the line.
    public init(_ request: Request, from sources: ProjectSources) throws(ComposeError) {
        var sources = sources
        if let name = request.name {
            sources.variable = { [outer = sources.variable] in $0 == "COMPOSE_PROJECT_NAME" ? name : outer($0) }
        }
        let typed = Folders(project: sources.folder, home: sources.variable("HOME"))
        var loader = ProjectLoader(sources: sources)
        var scope = ProjectLoader.Scope(folders: typed, variables: [:])
        let named = request.environmentFiles.map(typed.resolve)
        // These files may set COMPOSE_FILE, so they are read first.
        let early = named.isEmpty && request.files.isEmpty ? [typed.resolve(".env")] : named
        scope.variables = try loader.variables(of: early, isRequired: !named.isEmpty, in: scope)
        let files = request.files.isEmpty ? try loader.defaultFiles(in: scope) : request.files
        let paths = files.map { $0 == "-" ? $0 : typed.resolve($0) }
        folder = paths[0] == "-" ? sources.folder : Files.parent(of: paths[0])
        scope.folders.project = folder
        let own = scope.folders.resolve(".env")
        if named.isEmpty, early != [own] {
            let more = try loader.variables(of: [own], isRequired: false, in: scope)
            scope.variables.merge(more) { first, _ in first }
        }
        variables = scope.variables
        let merged = try loader.load(paths, in: scope)
        let listed = loader.lookUp(in: scope)("COMPOSE_PROFILES") ?? ""
        let profiles = Set(request.profiles + listed.split(byte: ",").map { String($0).trimmed })
        let active = try loader.activated(merged, profiles: profiles)
        settings = try loader.withFiles(active, in: scope)
        emptyFiles = loader.emptyFiles
        var seen: Set<Notice> = []
        notices = loader.notices.filter { seen.insert($0).inserted }
    }

    /// The project in one file, without variables and with absolute paths. It reads back as the same project.
    public var text: String { YAMLWriter.text(of: settings) }

    /// The project's name in the files.
    public var name: String? { settings["name"]?.text }

    /// The names of its services, in the order of the files.
    public var services: [String] { settings["services"]?.fields?.keys ?? [] }
}
