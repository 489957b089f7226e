import Platform
import YAML

/// Reads the files of a project, with those that they include and extend, and merges them.
struct ProjectLoader {
    enum Limits {
        /// Of one Compose file.
        static let bytes = 4 << 20
        /// Files read for one project.
        static let files = 1000
        /// How far files include, or services extend, one another.
        static let depth = 32
        /// The size of all settings, counted as often as aliases, `extends` and `env_file` repeat them. See `Setting.size`.
        static let size = 64 << 20
    }

    /// Settings that hold for the files of one folder.
    struct Scope {
        var folders: Folders
        /// Variables of `.env` files; the environment counts more.
        var variables: [String: String]
        /// The files that led here.
        var including: [String] = []
    }

    let sources: ProjectSources
    var notices: [Notice] = []
    /// Compose files without any settings, as users are shown them.
    private(set) var emptyFiles: [String] = []
    /// The entries of the files that only give values to variables, such as `.env`, by their paths.
    var variableFiles: [String: [EnvironmentFile.Entry]] = [:]
    /// See `Project.Request.ignoresEnvFiles`.
    var ignoresEnvFiles = false
    /// The path of the file with the settings for staging; nil if none is read.
    var stagingFile: String?
    /// The services whose builds that file changes.
    private(set) var stagingBuilds: Set<String> = []
    /// The names of the variables in the settings of builds.
    var buildVariableNames: Set<String> = []
    private var filesRead = 0
    private var size = 0
    private var interpolated = 0
    /// Files that services extend, by their paths.
    private var extended: [String: Setting] = [:]

    init(sources: ProjectSources) { self.sources = sources }

    /// Merges all documents of all files, each over those before it.
    mutating func load(_ paths: [String], in scope: Scope) throws(ComposeError) -> Setting {
        var result: Setting?
        for path in paths {
            for document in try read(path, in: scope) {
                let own = try resolved(document, path, in: scope)
                for (name, service) in own["services"]?.fields?.entries ?? []
                where path == stagingFile && service.fields?["build"] != nil { stagingBuilds.insert(name) }
                result = own.merged(over: result, as: .project)
            }
        }
        let start = Place(file: sources.shown(paths.first ?? ""), line: 1)
        return Self.withBuildContexts(result ?? Setting(.fields(Fields()), at: start), scope.folders.project)
    }

    /// The variables of files such as `.env`.
    ///
    /// - Parameter isRequired: whether each must exist.
    mutating func variables(
        of paths: [String], isRequired: Bool, in scope: Scope, at place: Place? = nil
    ) throws(ComposeError) -> [String: String] {
        var result: [String: String] = [:]
        for path in paths {
            guard let bytes = try sources.find(path, limit: EnvironmentFile.limit, at: place) else {
                guard isRequired else { continue }
                throw ComposeError("the file \(sources.shown(path)) does not exist", at: place, missing: .file)
            }
            let file = try EnvironmentFile(
                bytes, file: sources.shown(path), earlier: result, variable: lookUp(in: scope))
            notices += file.notices
            let isIgnored = ignoresEnvFiles && (!isRequired || place != nil)
            let entries = file.entries.filter { !isIgnored || $0.name.hasPrefix(bytes: "COMPOSE_") }
            variableFiles[path] = entries
            for entry in entries where entry.value != nil { result[entry.name] = entry.value }
        }
        return result
    }

    func lookUp(in scope: Scope) -> (String) -> String? {
        { [variable = sources.variable] in variable($0) ?? scope.variables[$0] }
    }

    /// - Throws: `ComposeError` where the project has too many.
    mutating func countFile() throws(ComposeError) {
        filesRead += 1
        guard filesRead <= Limits.files else {
            throw ComposeError("a project can have at most \(Limits.files) files", at: nil)
        }
    }

    /// - Throws: `ComposeError` where the project becomes too large with this setting.
    mutating func count(_ setting: Setting, at place: Place) throws(ComposeError) {
        size += setting.size
        guard size <= Limits.size else {
            throw ComposeError(
                "the project is larger than \(Limits.size >> 20) MiB, with aliases, extends and env files expanded",
                at: place)
        }
    }

    // MARK: One file

    /// A document with `extends` and `include` resolved. Tags are kept for the merge with earlier documents.
    private mutating func resolved(_ document: Setting, _ path: String, in scope: Scope) throws(ComposeError) -> Setting
    {
        var scope = scope
        scope.including.append(path)
        let own = try services(of: document, path, in: scope)
        var result = own
        if let included = try included(by: own, in: scope) {
            result = own.merged(over: included, as: .project, keepsChanges: true) ?? own
        }
        if var fields = result.fields {
            fields["include"] = nil
            result.content = .fields(fields)
        }
        return result
    }

    /// The documents of a file, without empty ones.
    private mutating func read(_ path: String, in scope: Scope) throws(ComposeError) -> [Setting] {
        try countFile()
        let name = sources.shown(path)
        let bytes = try sources.require(path, limit: Limits.bytes, at: nil)
        let documents: [YAMLDocument]
        do { documents = try YAMLDocument.all(in: bytes) } catch {
            let hint =
                error.code == .unknownAlias
                ? ". Anchors of other files and documents are not visible here. Use 'extends' instead" : ""
            throw ComposeError(error.message + hint, at: Place(file: name, line: error.mark.line))
        }
        var interpolation = Interpolation(value: lookUp(in: scope))
        interpolation.written = interpolated
        var reader = SettingReader(file: name, folders: scope.folders, interpolation: interpolation)
        reader.origins = sources.origins
        var settings: [Setting] = []
        for document in documents where !document.root.isNull {
            let setting = try reader.read(document.root, as: .project)
            try count(setting, at: setting.place)
            settings.append(setting)
        }
        if settings.isEmpty { emptyFiles.append(name) }
        interpolated = reader.interpolation.written
        notices += reader.notices
        buildVariableNames.formUnion(reader.buildVariableNames)
        return settings
    }

    // MARK: Include

    /// The projects that a file includes, side by side; nil if there are none.
    private mutating func included(by file: Setting, in scope: Scope) throws(ComposeError) -> Setting? {
        var result: Setting?
        for entry in file["include"]?.list ?? [] {
            let paths = (entry["path"]?.list ?? []).compactMap(\.text)
            guard let first = paths.first else { throw ComposeError("include needs a path", at: entry.place) }
            if let path = paths.first(where: { scope.including.contains($0) }) {
                throw ComposeError("\(sources.shown(path)) includes itself", at: entry.place)
            }
            guard scope.including.count < Limits.depth else {
                throw ComposeError("files include each other more than \(Limits.depth) levels deep", at: entry.place)
            }
            var inner = scope
            inner.folders.project = entry["project_directory"]?.text ?? Files.parent(of: first)
            let environment = (entry["env_file"]?.list ?? []).compactMap(\.text)
            let variables = try variables(
                of: environment.isEmpty ? [inner.folders.project + "/.env"] : environment,
                isRequired: !environment.isEmpty, in: scope, at: entry.place)
            inner.variables = variables.merging(scope.variables) { $1 }
            let project: Setting
            do { project = try load(paths, in: inner) } catch {
                throw error.place == nil ? ComposeError(error.message, at: entry.place) : error
            }
            result = try Self.joined(result, project)
        }
        return result
    }

    /// Two included projects as one.
    ///
    /// - Throws: `ComposeError` where both have something of the same name that is not the same.
    private static func joined(_ first: Setting?, _ second: Setting) throws(ComposeError) -> Setting {
        guard let first else { return second }
        for section in Shape.sections {
            for (name, setting) in second[section]?.fields?.entries ?? [] {
                guard let other = first[section]?.fields?[name], !other.isSame(as: setting) else { continue }
                throw ComposeError(
                    "\(section).\(name) is defined differently in \(other.place), which is included too",
                    at: setting.place)
            }
        }
        return second.merged(over: first, as: .project) ?? second
    }

    // MARK: Extends

    /// The file with what its services extend in them.
    private mutating func services(
        of file: Setting, _ path: String, in scope: Scope
    ) throws(ComposeError) -> Setting {
        guard var fields = file.fields, var services = fields["services"], var named = services.fields else {
            return file
        }
        for name in named.keys {
            named[name] = try service(name, in: file, path, scope, at: nil, extending: [])
        }
        services.content = .fields(named)
        fields["services"] = services
        return Setting(.fields(fields), change: file.change, at: file.place)
    }

    /// - Parameter extending: the services that led here, as `path#name`.
    private mutating func service(
        _ name: String, in file: Setting, _ path: String, _ scope: Scope, at place: Place?, extending: [String]
    ) throws(ComposeError) -> Setting {
        guard let own = file["services"]?.fields?[name] else {
            throw ComposeError("\(sources.shown(path)) has no service \(name) to extend", at: place)
        }
        guard var fields = own.fields, let extends = own["extends"] else { return own }
        let chain = extending + ["\(path)#\(name)"]
        guard chain.count <= Limits.depth else {
            throw ComposeError("services extend each other more than \(Limits.depth) levels deep", at: extends.place)
        }
        let otherPath = extends["file"]?.text ?? path
        let otherName = extends["service"]?.text ?? ""
        guard !chain.contains("\(otherPath)#\(otherName)") else {
            throw ComposeError("the service \(name) extends itself", at: extends.place)
        }
        var otherScope = scope
        var other = file
        if otherPath != path {
            otherScope.folders.project = Files.parent(of: otherPath)
            other = try extendedFile(otherPath, otherScope, at: extends.place)
        }
        let base = try service(
            otherName, in: other, otherPath, otherScope, at: extends.place, extending: chain)
        try count(base, at: extends.place)
        fields["extends"] = nil
        return Setting(.fields(fields), change: own.change, at: own.place)
            .merged(over: base.merged(over: nil, as: .service), as: .service, keepsChanges: true) ?? own
    }

    private mutating func extendedFile(
        _ path: String, _ scope: Scope, at place: Place
    ) throws(ComposeError) -> Setting {
        // What includes a file decides about its variables.
        let key = "\(scope.including.last ?? "")\n\(path)"
        if let known = extended[key] { return known }
        let documents: [Setting]
        do { documents = try read(path, in: scope) } catch {
            throw error.place == nil ? ComposeError(error.message, at: place) : error
        }
        let file = documents.dropFirst().reduce(documents.first ?? Setting(.fields(Fields()), at: place)) {
            $1.merged(over: $0, as: .project) ?? $0
        }
        extended[key] = file
        return file
    }
}
