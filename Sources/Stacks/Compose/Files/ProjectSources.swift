import Platform

/// The input of a project: files and variables.
public struct ProjectSources {
    /// Reads a file by its absolute path, or `-`; nil if there is none. It throws for a file that is longer than `limit` or cannot
    /// be read.
    public var read: (_ path: String, _ limit: Int) throws -> [UInt8]?
    /// A variable of the environment.
    public var variable: (String) -> String?
    /// Where relative paths begin that users type. Absolute.
    public var folder: String
    /// The values that no service may show. A variable that contains one becomes a secret.
    public var hiddenValues: [String] = []
    /// The stack's connections to other stacks.
    package var connections: [StackConnection] = []
    /// Whether these secrets share one slow digest for each value. Stacks from earlier versions have one for each secret.
    public var sharesDigests = false
    /// For the lines of a generated Compose file, the places that messages name instead.
    public var origins: [Place: Place] = [:]
    /// Finds a variable that the cluster stores for the stack. It replaces the line of the project's `.env`, where that is an `env_file`.
    public var storedVariable: ((String) -> String?)?
    /// Returns the variables that replace a required `env_file` which does not exist; nil makes that an error.
    public var variablesInPlaceOf: (_ path: String) -> [String: String]? = { _ in nil }

    public init(
        folder: String, variable: @escaping (String) -> String?,
        read: @escaping (_ path: String, _ limit: Int) throws -> [UInt8]?
    ) {
        self.folder = folder
        self.variable = variable
        self.read = read
    }

    /// Whether a file has a name such as `.env` or `.env.production`. These are usually not committed.
    package static func isLocalEnvFile(_ path: String) -> Bool {
        path.split(byte: "/").last.map { $0 == ".env" || $0.hasPrefix(bytes: ".env.") } ?? false
    }

    /// - Throws: `ComposeError` that names the file and the line that names it.
    func require(_ path: String, limit: Int, at place: Place?) throws(ComposeError) -> [UInt8] {
        guard let bytes = try find(path, limit: limit, at: place) else {
            throw ComposeError("the file \(shown(path)) does not exist", at: place, missing: .file)
        }
        return bytes
    }

    /// The same; nil if there is no such file.
    func find(_ path: String, limit: Int, at place: Place?) throws(ComposeError) -> [UInt8]? {
        do { return try read(path, limit) } catch {
            throw ComposeError("the file \(shown(path)) cannot be read: \(error)", at: place)
        }
    }

    /// The path as users would type it.
    func shown(_ path: String) -> String {
        if path == "-" { return "standard input" }
        return path.hasPrefix(folder + "/") ? String(path.dropFirst(folder.count + 1)) : path
    }
}
