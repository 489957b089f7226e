import APIClient
import DockerAPI
import Glibc
import HTTP
import Platform

/// The files that a build is sent: a folder without what `.dockerignore` leaves out, and the Dockerfile.
struct BuildFiles {
    /// Begins the name of a Dockerfile that is in no context. The daemon takes it out before anything is copied.
    private static let draftPrefix = ".dockerfile."
    private static let fileLimit = 2 << 20

    let body: HTTPBody
    /// The Dockerfile's path in them.
    let dockerfile: String
    /// Where the daemon gets them itself.
    private(set) var remote: String?

    /// - Parameters:
    ///   - context: a folder, `-` for a tar archive or a Dockerfile on standard input, or the address of a git repository, of an archive or
    ///     of a Dockerfile.
    ///   - file: a Dockerfile, or `-` for standard input; nil is the folder's own.
    init(context: String, file: String?) throws {
        guard context != "-" else {
            guard file != "-" else { throw Failure("standard input cannot be both the files and the Dockerfile") }
            (body, dockerfile) = try Self.standardInput(file)
            return
        }
        if ["http://", "https://", "git://"].contains(where: context.hasPrefix) {
            guard file != "-" else { throw Failure("--file names a file at \(context), not standard input") }
            (body, dockerfile, remote) = (.empty, file ?? "Dockerfile", context)
            return
        }
        guard Files.isDirectory(context) else { throw Failure("\(context) is not a folder") }
        let usual = ["Dockerfile", "dockerfile"].first { Files.exists("\(context)/\($0)") } ?? "Dockerfile"
        let inside = try file.map { try Self.place(of: $0, in: context) } ?? usual
        var arguments = ["-C", context]
        var draft: String?
        if let inside {
            guard Files.exists("\(context)/\(inside)") else {
                throw Failure("\(context) has no file \(inside)", hint: "Use --file to name the Dockerfile.")
            }
            dockerfile = inside
        } else {
            let bytes = try Upload(path: file ?? "-").bytes(upTo: Self.fileLimit)
            (dockerfile, draft) = try Self.draft(bytes)
        }
        var list = FileList(folder: context, ignored: try Self.ignoreList(context, file ?? "\(context)/Dockerfile"))
        list.kept = [dockerfile, ".dockerignore"]
        let names = try TemporaryFile(try list.names())
        // Their owners and names here are nobody's business there.
        arguments = Self.options + arguments + ["--null", "--files-from", names.path]
        if let draft { arguments += ["-C", draft, dockerfile] }
        body = TarProcess.pack(arguments).keeping(names).removing(draft)
    }

    private static let options = [
        "--format=pax", "--sparse", "--owner=0", "--group=0", "--numeric-owner", "--no-recursion",
    ]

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

    /// A folder with a Dockerfile alone.
    private static func draft(_ bytes: [UInt8]) throws -> (name: String, folder: String) {
        let name = draftPrefix + Identifier.randomHex(bytes: 8)
        let folder = "/tmp/clusterctl-\(Identifier.randomHex(bytes: 8))"
        try Files.createDirectories(folder, mode: 0o700)
        try Files.write("\(folder)/\(name)", bytes, mode: 0o600)
        return (name, folder)
    }

    private static func standardInput(_ file: String?) throws -> (HTTPBody, String) {
        let upload = try Upload(path: "-")
        let start = try upload.bytes(upTo: 512)
        guard isArchive(start) else {
            let rest = try upload.bytes(upTo: fileLimit)
            let (name, folder) = try draft(start + rest)
            return (TarProcess.pack(options + ["-C", folder, name]).removing(folder), name)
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

extension HTTPBody {
    /// Keeps a file until all is sent.
    fileprivate func keeping(_ file: TemporaryFile) -> HTTPBody {
        .stream { writer in
            try await copy(to: writer)
            withExtendedLifetime(file) {}
        }
    }

    /// Removes a folder when all is sent.
    fileprivate func removing(_ folder: String?) -> HTTPBody {
        guard let folder else { return self }
        return .stream { writer in
            defer { try? Files.remove(folder) }
            try await copy(to: writer)
        }
    }
}
