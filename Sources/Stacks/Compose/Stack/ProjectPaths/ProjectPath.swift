import Platform

/// A path that a Compose file writes relative to its project, or to the user's home folder.
public struct ProjectPath: Sendable, Hashable, CustomStringConvertible {
    /// Bytes of the path that the name of its volume repeats.
    private static let shownBytes = 40

    /// On the machine that reads the files.
    public let absolute: String
    /// `.`, `~`, or `..` once or several times.
    private let base: String
    /// What follows `base`.
    let parts: [String]

    private init(absolute: String, base: String, parts: [String]) {
        self.absolute = absolute
        self.base = base
        self.parts = parts
    }

    /// - Parameter folder: where the path begins. Both paths are absolute, without `.` and `..`.
    init(_ absolute: String, from folder: String, isHome: Bool = false) {
        let own = absolute.split(byte: "/").map(String.init)
        let start = folder.split(byte: "/").map(String.init)
        let common = zip(own, start).prefix { $0.hasSameBytes(as: $1) }.count
        let steps = (isHome ? ["~"] : []) + Array(repeating: "..", count: start.count - common)
        self.init(
            absolute: absolute, base: steps.isEmpty ? "." : steps.joined(separator: "/"), parts: Array(own[common...]))
    }

    /// The same on every machine: `./data/db`.
    public var description: String { ([base] + parts).joined(separator: "/") }

    /// The path and the folders above it, the nearest first.
    var withParents: [ProjectPath] {
        guard !parts.isEmpty else { return [self] }
        return [self]
            + ProjectPath(absolute: Files.parent(of: absolute), base: base, parts: parts.dropLast()).withParents
    }

    /// The way from a folder down to this path: empty for the folder itself, and nil if the path is not in it.
    func subpath(in folder: ProjectPath) -> String? {
        if absolute.hasSameBytes(as: folder.absolute) { return "" }
        return absolute.after(bytes: folder.absolute == "/" ? "/" : folder.absolute + "/").map { String($0) }
    }

    /// Whether the path of a node may be this one, in a copy of the project in another folder.
    public func ends(_ nodePath: String) -> Bool {
        nodePath.split(byte: "/").suffix(parts.count).map(String.init) == parts
    }

    /// Whether a user means it by this text, which may lack `./` or end with a slash.
    public func isNamed(by text: String) -> Bool {
        let words = { (path: String) in path.split(byte: "/").filter { $0 != "." }.map(String.init) }
        return words(text) == words(text.hasPrefix(bytes: "/") ? absolute : description)
    }

    /// Whether its name is that of a file. Compose makes a missing path a folder, which no container can use in place of a file.
    var looksLikeFile: Bool {
        let endings: Set<Substring> = [
            "cfg", "cnf", "conf", "crt", "env", "html", "ini", "json", "key", "pem", "php", "properties", "py", "sh",
            "sql",
            "sqlite", "sqlite3", "toml", "txt", "xml", "yaml", "yml",
        ]
        guard let name = parts.last else { return false }
        return name == "Caddyfile"
            || name.contains(byte: ".") && name.split(byte: ".").last.map(endings.contains) == true
    }

    /// The name of its volume, such as `shop_data-db-6f1c02ab`. Data is found by it, so the rule never changes. The digest sets it apart
    /// from similar paths and from the stack's named volumes.
    func volumeName(in stack: String, isFile: Bool) -> String {
        let words = parts.joined(separator: "/").utf8.split { !$0.isAlphanumeric }.joined(separator: "-".utf8)
        let shown = String(decoding: Array(words).prefix(Self.shownBytes), as: UTF8.self)
        let digest = Digest.hex(Digest.sha256("\(isFile ? "file" : "folder") \(self)").prefix(4))
        return "\(stack)_\(shown.isEmpty ? "project" : shown)-\(digest)"
    }
}
