import APIClient
import FoundationEssentials
import Glibc
import HTTP
import Platform

/// Copies files between a container and this machine.
enum ContainerCopy: Command {
    static let syntax = Syntax(
        path: ["cp"], summary: "Copy files between a container or task and this machine",
        positionals: [
            .init("SOURCE", "CONTAINER:PATH or a local path, or - for a tar archive on standard input"),
            .init("TARGET", "A local path or CONTAINER:PATH, or - for a tar archive on standard output"),
        ],
        options: [
            .flag("archive", short: "a", "Keep user and group IDs"),
            .flag("follow-link", short: "L", "Follow a symbolic link in SOURCE"),
            .flag("quiet", short: "q", "Do not print what was copied"),
        ],
        notes: ["A local path with a colon in it must begin with / or a dot."],
        examples: [
            .init("clusterctl cp web.1:/etc/nginx/nginx.conf .", "Copy a file from a task to the current directory"),
            .init("clusterctl cp site/. web.1:/var/www", "Copy the contents of a directory"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (source, target) = (arguments.positionals[0], arguments.positionals[1])
        switch (ContainerPath(source), ContainerPath(target)) {
        case (let from?, nil): try await download(from, to: target, arguments, session)
        case (nil, let to?): try await upload(source, to: to, arguments, session)
        case (.some, .some): throw arguments.usage("copying between containers is not supported")
        case (nil, nil): throw arguments.usage("one of SOURCE and TARGET must be CONTAINER:PATH")
        }
        if !arguments.flag("quiet"), session.console.isInteractive, target != "-" {
            session.console.warn("Copied \(source) to \(target)")
        }
    }

    // MARK: Out of a container

    private static func download(
        _ source: ContainerPath, to target: String, _ arguments: Arguments, _ session: Session
    ) async throws {
        var source = source
        if arguments.flag("follow-link"), let stat = try await PathInContainer(source, session), stat.isLink {
            source.path = stat.target(from: source.path)
        }
        let response = try await session.engine.open(
            .get, ["containers", source.container, "archive"], query: [("path", source.path)])
        if target == "-" {
            guard session.console.width == nil else { throw Failure("an archive cannot be written to a terminal") }
            for try await piece in response.body { session.console.write(piece, to: .output) }
            return
        }
        let owners = arguments.flag("archive") ? "--same-owner" : "--no-same-owner"
        let name = CopyName(of: source.path)
        if Files.isDirectory(target) {
            // The member `./` would give the target the owner and mode of the source.
            let members: [String] = name.isContent ? ["--strip-components=1"] : []
            return try await TarProcess.unpack(response.body, [owners, "-C", target] + members)
        }
        if name.isContent {
            try Files.createDirectories(target)
            return try await TarProcess.unpack(response.body, [owners, "-C", target])
        }
        let isFolder = PathInContainer(response.headers)?.isDirectory == true
        if target.hasSuffix("/"), !isFolder { throw Failure("\(target) does not exist") }
        if isFolder, Files.exists(target) { throw Failure("\(target) is a file, and \(source.path) a directory") }
        var plain = target
        while plain.utf8.count > 1, plain.hasSuffix("/") { plain.removeLast() }
        guard let file = Files.copyTarget(plain) else {
            throw Failure("\(target) is not a regular file", hint: "Use - to write an archive to standard output.")
        }
        // Unpacked beside the target and then renamed: the archive has the name of the source.
        let parent = Files.parent(of: file)
        guard Files.isDirectory(parent) else { throw Failure("\(parent) does not exist") }
        let draft = "\(parent)/.clusterctl-\(Identifier.randomHex(bytes: 6))"
        try Files.createDirectories(draft, mode: 0o700)
        defer { try? Files.remove(draft) }
        try await TarProcess.unpack(response.body, [owners, "-C", draft])
        guard let member = try Files.list(draft).first else { throw Failure("\(source.path) is not in the archive") }
        try Files.rename("\(draft)/\(member)", to: file)
    }

    // MARK: Into a container

    private static func upload(
        _ source: String, to target: ContainerPath, _ arguments: Arguments, _ session: Session
    ) async throws {
        var target = target
        var stat = try await PathInContainer(target, session)
        if let link = stat, link.isLink {
            target.path = link.target(from: target.path)
            stat = try await PathInContainer(target, session)
        }
        var query: [(String, String?)] = [("noOverwriteDirNonDir", "true")]
        if arguments.flag("archive") { query.append(("copyUIDGID", "true")) }
        let body: HTTPBody
        if source == "-" {
            guard stat?.isDirectory == true else {
                throw Failure("\(target.path) must be a directory in the container")
            }
            query.append(("path", target.path))
            body = try Upload(path: "-").body(progress: nil)
        } else {
            let (folder, packed) = try pack(source, to: target.path, stat, arguments)
            query.append(("path", folder))
            body = packed
        }
        let response = try await session.engine.open(
            .put, ["containers", target.container, "archive"], query: query,
            headers: ["Content-Type": "application/x-tar"], body: body)
        _ = try await response.body.collect(upTo: 1 << 20)
    }

    /// The folder in the container that the archive is for, and the archive.
    private static func pack(
        _ source: String, to target: String, _ stat: PathInContainer?, _ arguments: Arguments
    ) throws -> (folder: String, HTTPBody) {
        var source = source
        if arguments.flag("follow-link"), let path = realpath(source, nil) {
            source = String(cString: path)
            free(path)
        }
        guard Files.exists(source) else { throw Failure("\(source) does not exist") }
        let name = CopyName(of: source)
        let isFolder = Files.isDirectory(source)
        if name.isContent {
            guard stat != nil else {
                // The folder itself, under the target's name.
                let other = CopyName(of: target)
                return (other.parent, TarProcess.pack(["-C", source, TarProcess.renaming(".", to: other.name), "."]))
            }
            return (target, TarProcess.pack(["-C", source, "."]))
        }
        if stat?.isDirectory == true { return (target, TarProcess.pack(["-C", name.parent, "--", name.name])) }
        if stat != nil, isFolder { throw Failure("\(target) is a file in the container, and \(source) a directory") }
        if stat == nil, target.hasSuffix("/"), !isFolder { throw Failure("\(target) does not exist in the container") }
        let other = CopyName(of: target)
        return (
            other.parent,
            TarProcess.pack(["-C", name.parent, TarProcess.renaming(name.name, to: other.name), "--", name.name])
        )
    }
}

/// `CONTAINER:PATH`.
struct ContainerPath: Equatable {
    var container: String
    var path: String

    /// Nil for a local path: without a colon, or with a slash or a dot at its beginning.
    init?(_ text: String) {
        guard let first = text.first, first != "/", first != ".", text != "-" else { return nil }
        let (container, path) = text.split(at: ":")
        guard let path else { return nil }
        self.container = container
        self.path = path.hasPrefix("/") ? path : "/" + path
    }
}

/// The last name of a path, and what is before it.
struct CopyName: Equatable {
    var parent: String
    var name: String
    /// `folder/.` means what is in the folder.
    var isContent: Bool

    init(of path: String) {
        var parts = path.split(byte: "/")
        isContent = parts.last == "." || path == "."
        while parts.last == "." { parts.removeLast() }
        name = parts.popLast().map(String.init) ?? (path.hasPrefix("/") ? "/" : ".")
        parent = (path.hasPrefix("/") ? "/" : "") + parts.joined(separator: "/")
        if parent.isEmpty { parent = "." }
    }
}

/// The status of a path in a container (header `X-Docker-Container-Path-Stat`).
struct PathInContainer {
    /// As Go's `os.FileMode` has them.
    private enum Mode {
        static let directory: Int64 = 1 << 31
        static let link: Int64 = 1 << 27
    }

    private let mode: Int64
    private let linkTarget: String

    var isDirectory: Bool { mode & Mode.directory != 0 }
    var isLink: Bool { mode & Mode.link != 0 && !linkTarget.isEmpty }

    init?(_ headers: HTTPHeaders) {
        guard let text = headers["X-Docker-Container-Path-Stat"], let data = Data(base64Encoded: text),
            let stat = try? HTTPJSON.decode(JSONValue.self, from: [UInt8](data))
        else { return nil }
        mode = stat["mode"]?.integer ?? 0
        linkTarget = stat["linkTarget"]?.text ?? ""
    }

    /// Nil if there is no such path.
    init?(_ path: ContainerPath, _ session: Session) async throws {
        let response = try await session.engine.open(
            .head, ["containers", path.container, "archive"], query: [("path", path.path)], accepting: [404])
        guard response.status.code != 404 else {
            // An answer to HEAD says not whether the container is missing.
            _ = try await session.engine.call(.get, ["containers", path.container, "json"])
            return nil
        }
        self.init(response.headers)
    }

    /// Where a link leads.
    func target(from path: String) -> String {
        linkTarget.hasPrefix("/") ? linkTarget : "\(CopyName(of: path).parent)/\(linkTarget)"
    }
}
