import Platform

/// Where relative paths begin.
struct Folders: Sendable {
    /// Absolute.
    var project: String
    /// The folder for `~`.
    var home: String?

    /// The absolute path, without `.` and `..`. Addresses of other machines (`https://...`) stay as they are.
    func resolve(_ path: String) -> String {
        if path.cut(bytes: "://").after != nil || path.hasPrefix(bytes: "git@") { return path }
        if let home, path.hasSameBytes(as: "~") || path.hasPrefix(bytes: "~/") {
            return Self.plain(home + path.dropFirst())
        }
        return Self.plain(path.hasPrefix(bytes: "/") ? path : "\(project)/\(path)")
    }

    private static func plain(_ path: String) -> String {
        var parts: [Substring] = []
        for part in path.split(byte: "/") where part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(part) }
        }
        return "/" + parts.joined(separator: "/")
    }
}
