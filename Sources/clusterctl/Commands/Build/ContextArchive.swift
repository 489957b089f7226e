import Glibc
import HTTP
import Platform

/// The tar archive with the files of a build. A single context is at its top. Several are in the folders `0`, `1` and so on.
struct ContextArchive: Sendable {
    /// The names of local users are not sent.
    private static let options = [
        "--format=pax", "--sparse", "--owner=0", "--group=0", "--numeric-owner", "--no-recursion",
    ]

    private let hasSeveral: Bool
    private var folders: [String] = []
    /// The paths in the archive, each with a NUL behind it.
    private var names: [UInt8] = []
    private var dockerfile: (path: String, bytes: [UInt8])?

    init(hasSeveral: Bool) { self.hasSeveral = hasSeveral }

    /// Adds a context, and returns the source by which the daemon finds it.
    mutating func add(_ list: FileList) throws -> String {
        let number = folders.count
        let prefix = Array((hasSeveral ? "\(number)/" : "").utf8)
        for name in try list.names().split(separator: 0) { names += prefix + Array(name) + [0] }
        folders.append(Files.resolved(list.folder) ?? list.folder)
        return "local:\(number)"
    }

    /// Adds a Dockerfile from elsewhere to the first context, and returns its name. The daemon never copies a file with such a name.
    mutating func add(dockerfile bytes: [UInt8]) -> String {
        let name = ".dockerfile." + Identifier.randomHex(bytes: 8)
        dockerfile = ((hasSeveral ? "0/" : "") + name, bytes)
        return name
    }

    var body: HTTPBody {
        .stream { writer in
            let scratch = "/tmp/clusterctl-\(Identifier.randomHex(bytes: 8))"
            try Files.createDirectories(scratch, mode: 0o700)
            defer { try? Files.remove(scratch) }
            try await TarProcess.pack(try prepare(in: scratch)).copy(to: writer)
        }
    }

    /// Writes the files that `tar` needs, and returns its arguments.
    private func prepare(in scratch: String) throws -> [String] {
        try Files.write(scratch + "/names", names)
        // tar follows a link within a path, so each folder gets its number as its name.
        for (number, folder) in folders.enumerated() where hasSeveral {
            guard symlink(folder, "\(scratch)/\(number)") == 0 else { throw SystemError.last("symlink") }
        }
        let top = hasSeveral ? scratch : folders.first ?? scratch
        let arguments =
            Self.options + (names.isEmpty ? [] : ["-C", top]) + ["--null", "--files-from", scratch + "/names"]
        guard let dockerfile else { return arguments }
        try Files.createDirectories(scratch + "/draft/0")
        try Files.write("\(scratch)/draft/\(dockerfile.path)", dockerfile.bytes, mode: 0o600)
        return arguments + ["-C", scratch + "/draft", dockerfile.path]
    }
}
