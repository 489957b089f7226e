import CLinux
import Glibc
import Platform

/// A container's secrets and configs: files on a tmpfs of its own, which no disk and no swap sees, from its start to its end.
/// All calls block.
struct ContainerFiles: Sendable {
    /// The versions of a renewable file that fit into the tmpfs. A process may keep replaced ones open.
    private static let renewableVersions = 32

    /// Where the tmpfs is mounted.
    let path: String

    /// The path of the file at that place, or of the directory of a renewable one.
    func source(of place: Int) -> String { "\(path)/\(place)" }

    /// Mounts the tmpfs and writes each file; what an earlier attempt left is replaced.
    ///
    /// - Parameter contents: by the files' content IDs.
    func write(_ files: [ContainerFile], _ contents: [String: [UInt8]], for users: UserRange? = nil) throws {
        try remove()
        try Files.createDirectories(path, mode: 0o700)
        do {
            try mount(
                files.flatMap {
                    repeatElement(
                        contents[$0.contentID]?.count ?? 0, count: $0.isRenewable == true ? Self.renewableVersions : 1)
                })
            if let users { try checked(chown(path, users.root, users.root), "chown", path) }
            for (place, file) in files.enumerated() {
                guard let content = contents[file.contentID] else {
                    throw EngineError(.notFound, "the data of \(file.name) is not available on this node")
                }
                guard file.isRenewable == true else {
                    try write(content, file, to: source(of: place), for: users)
                    continue
                }
                try Files.createDirectories(source(of: place))
                try checked(chmod(source(of: place), 0o755), "chmod", source(of: place))
                try replace(file, at: place, with: content, for: users)
            }
        } catch {
            try? remove()
            throw error
        }
    }

    /// Writes the files, and gives the variables among them to the runtime. The bundle is on a disk, so its `config.json` becomes
    /// a link to a copy in the tmpfs that has the values.
    func write(for specification: ContainerSpecification, _ contents: [String: [UInt8]], configuration: String) throws {
        let variables = specification.files.compactMap { file in
            file.variable.map { "\($0)=" + String(decoding: contents[file.contentID] ?? [], as: UTF8.self) }
        }
        guard !variables.isEmpty else { return try write(specification.files, contents, for: specification.users) }
        var whole = try JSON.decode(RuntimeConfiguration.self, from: Files.read(configuration))
        whole.process.env = ProcessEnvironment.merged(whole.process.env + variables)
        let copy = ContainerFile(contentID: "config.json", name: "the configuration", path: nil, mode: 0o400)
        try write(
            specification.files + [copy], contents.merging([copy.contentID: try JSON.encode(whole)]) { $1 },
            for: specification.users)
        try Files.unlink(configuration)
        try checked(symlink(source(of: specification.files.count), configuration), "symlink", configuration)
    }

    /// Replaces the data of a renewable file. Readers see either all of the old data or all of the new.
    func renew(_ contentID: String, of specification: ContainerSpecification, with content: [UInt8]) throws {
        for (place, file) in specification.files.enumerated()
        where file.isRenewable == true && file.contentID == contentID {
            try replace(file, at: place, with: content, for: specification.users)
        }
    }

    private func replace(_ file: ContainerFile, at place: Int, with content: [UInt8], for users: UserRange?) throws {
        // Outside of the directory that the container sees.
        let temporary = source(of: place) + ".new"
        unlink(temporary)
        try write(content, file, to: temporary, for: users)
        try Files.rename(temporary, to: "\(source(of: place))/\(file.path?.split(byte: "/").last ?? "")")
    }

    /// As large as it must be.
    private func mount(_ sizes: [Int]) throws {
        // Each file takes whole pages, which have up to 64 KiB on arm64.
        let page = Int(getpagesize())
        let pages = sizes.reduce(1) { $0 + ($1 + page - 1) / page }
        try Mounts.mountMemory(at: path, options: "mode=0700,size=\(pages * page),nr_inodes=\(sizes.count + 2)")
    }

    private func write(_ content: [UInt8], _ file: ContainerFile, to path: String, for users: UserRange?) throws {
        let descriptor = try Files.open(path, O_WRONLY | O_CREAT | O_EXCL, mode: 0o600)
        try Files.write(descriptor.rawValue, content, path)
        let owner = (
            user: users?.outside(file.userID) ?? file.userID, group: users?.outside(file.groupID) ?? file.groupID
        )
        try checked(fchown(descriptor.rawValue, owner.user, owner.group), "fchown", path)
        try checked(fchmod(descriptor.rawValue, mode_t(file.mode)), "fchmod", path)
    }

    /// Takes files and tmpfs away; content where there are none. The data goes first: a mount that something still holds must not
    /// keep it.
    func remove() throws {
        guard Files.exists(path) else { return }
        for name in (try? Files.list(path)) ?? [] {
            truncate("\(path)/\(name)", 0)
            try? Files.remove("\(path)/\(name)")
        }
        try Mounts.detach(path)
        if rmdir(path) != 0, errno != ENOENT { throw SystemError.last("rmdir", path) }
    }
}
