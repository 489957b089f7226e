import APIClient
import DockerAPI
import Glibc
import HTTP
import Platform

/// The files that a build is sent: a folder without what `.dockerignore` leaves out, and the Dockerfile.
struct BuildFiles {
    private static let fileLimit = 2 << 20

    let body: HTTPBody
    /// The Dockerfile's path in them.
    let dockerfile: String
    /// Where the daemon gets them itself.
    private(set) var remote: String?
    /// The sources of a build with several contexts, by their names. The main one has the empty name. `local:N` is the folder N of
    /// the archive.
    private(set) var contexts: [String: String] = [:]

    /// - Parameters:
    ///   - context: a folder, `-` for a tar archive or a Dockerfile on standard input, or the address of a git repository, of an archive or
    ///     of a Dockerfile.
    ///   - file: a Dockerfile, or `-` for standard input; nil is the folder's own.
    ///   - others: further contexts by their names: folders, addresses, or `docker-image://IMAGE`.
    init(context: String, file: String?, others: [String: String]) throws {
        guard context != "-" else {
            guard others.isEmpty else { throw Failure("--build-context needs a directory or a URL as PATH") }
            guard file != "-" else { throw Failure("standard input cannot be both the files and the Dockerfile") }
            (body, dockerfile) = try Self.standardInput(file)
            return
        }
        var archive = ContextArchive(hasSeveral: !others.isEmpty)
        var main = context
        if Self.isAddress(context) {
            guard file != "-" else { throw Failure("--file names a file at \(context), not standard input") }
            dockerfile = file ?? "Dockerfile"
            if others.isEmpty {
                remote = context
                body = .empty
                return
            }
        } else {
            guard Files.isDirectory(context) else { throw Failure("\(context) is not a directory") }
            let usual = ["Dockerfile", "dockerfile"].first { Files.exists("\(context)/\($0)") } ?? "Dockerfile"
            if let inside = try file.map({ try Self.place(of: $0, in: context) }) ?? usual {
                guard Files.exists("\(context)/\(inside)") else {
                    throw Failure("\(context) has no file \(inside)", hint: "Use --file to name the Dockerfile.")
                }
                dockerfile = inside
            } else {
                dockerfile = archive.add(dockerfile: try Upload(path: file ?? "-").bytes(upTo: Self.fileLimit))
            }
            let ignored = try Self.ignoreList(context, file ?? "\(context)/Dockerfile")
            main = try archive.add(FileList(folder: context, ignored: ignored, kept: [dockerfile, ".dockerignore"]))
        }
        contexts = others
        for (name, source) in others where !Self.isAddress(source) && !source.hasPrefix(bytes: "docker-image://") {
            guard Files.isDirectory(source) else {
                throw Failure("the build context \(name): \(source) is not a directory")
            }
            contexts[name] = try archive.add(FileList(folder: source, ignored: Self.ignoreList(source, source + "/")))
        }
        if !others.isEmpty { contexts[""] = main }
        body = archive.body
    }

    private static func isAddress(_ text: String) -> Bool {
        ["http://", "https://", "git://"].contains(where: text.hasPrefix)
    }

    /// The path of a file within the folder; nil if it is elsewhere.
    private static func place(of file: String, in folder: String) throws(Failure) -> String? {
        if file == "-" { return nil }
        guard let path = Files.resolved(file) else { throw Failure("\(file) does not exist") }
        guard let top = Files.resolved(folder), path.hasPrefix(top == "/" ? top : top + "/") else { return nil }
        return String(path.dropFirst(top == "/" ? 1 : top.count + 1))
    }

    /// Reads `NAME.dockerignore` beside the Dockerfile, or else the folder's `.dockerignore`.
    static func ignoreList(_ folder: String, _ dockerfile: String) throws -> IgnoreList {
        for path in ["\(dockerfile).dockerignore", "\(folder)/.dockerignore"] where Files.exists(path) {
            do { return try IgnoreList(try Files.read(path, limit: fileLimit), file: path) } catch {
                throw Failure("\(error)")
            }
        }
        return IgnoreList()
    }

    private static func standardInput(_ file: String?) throws -> (HTTPBody, String) {
        let upload = try Upload(path: "-")
        let start = try upload.bytes(upTo: 512)
        guard isArchive(start) else {
            let rest = try upload.bytes(upTo: fileLimit)
            var archive = ContextArchive(hasSeveral: false)
            let name = archive.add(dockerfile: start + rest)
            return (archive.body, name)
        }
        let rest = upload.body(progress: nil)
        let body = HTTPBody.stream { writer in
            try await writer.write(start)
            try await rest.copy(to: writer)
        }
        return (body, file ?? "Dockerfile")
    }

    /// A tar archive, or one that is compressed with gzip, bzip2, xz or zstd.
    static func isArchive(_ start: [UInt8]) -> Bool {
        if start.count > 262, start[257..<262].elementsEqual("ustar".utf8) { return true }
        let marks: [[UInt8]] = [
            [0x1F, 0x8B], Array("BZh".utf8), [0xFD, 0x37, 0x7A, 0x58, 0x5A], [0x28, 0xB5, 0x2F, 0xFD],
        ]
        return marks.contains { start.starts(with: $0) }
    }
}

/// The names of all files in a folder that a list does not leave out.
struct FileList {
    private static let limit = 10_000_000

    let folder: String
    let ignored: IgnoreList
    /// Paths that stay whatever the list says.
    var kept: Set<String> = []

    /// Paths from the folder on, each with a NUL behind it. Directories come before what is in them.
    func names() throws -> [UInt8] {
        var (result, count) = ([UInt8](), 0)
        let top = try Files.open(folder, O_RDONLY | O_DIRECTORY)
        try add(top.rawValue, [], &result, &count)
        return result
    }

    private func add(_ directory: Int32, _ path: [UInt8], _ result: inout [UInt8], _ count: inout Int) throws {
        for name in try Files.names(in: directory) {
            let bytes = name.dropLast().map { UInt8(bitPattern: $0) }
            let below = path.isEmpty ? bytes : path + [0x2F] + bytes
            var status = stat()
            guard fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else { continue }
            let isDirectory = status.st_mode & S_IFMT == S_IFDIR
            let isIgnored =
                !ignored.isEmpty && ignored.ignores(below) && !kept.contains(String(decoding: below, as: UTF8.self))
            if isIgnored, !isDirectory || !(ignored.mayKeep(below: below) || isAboveKept(below)) { continue }
            if status.st_mode & S_IFMT == S_IFSOCK { continue }
            count += 1
            guard count <= Self.limit else { throw Failure("\(folder) has more than \(Self.limit) files") }
            let place = result.count
            if !isIgnored || !isDirectory { result += below + [0] }
            guard isDirectory else { continue }
            let opened = openat(directory, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
            guard opened >= 0 else {
                throw Failure("\(folder)/\(String(decoding: below, as: UTF8.self)): \(SystemError.last("open").reason)")
            }
            let child = Descriptor(owning: opened)
            let start = result.count
            try add(child.rawValue, below, &result, &count)
            // Only what something is kept in is part of it.
            if isIgnored, result.count > start { result.insert(contentsOf: below + [0], at: place) }
        }
    }

    private func isAboveKept(_ path: [UInt8]) -> Bool {
        kept.contains { $0.utf8.starts(with: path + [0x2F]) }
    }
}

/// A file for the time that somebody needs it.
final class TemporaryFile: Sendable {
    let path = "/tmp/clusterctl-\(Identifier.randomHex(bytes: 8))"

    init(_ bytes: [UInt8]) throws { try Files.write(path, bytes, mode: 0o600) }

    deinit { unlink(path) }
}
