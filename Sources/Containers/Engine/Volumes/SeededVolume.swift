import CLinux
import Glibc
import Images
import Model
import Platform

/// A mounted volume with a `VolumeSeed`. All calls block. Containers may write to the volume meanwhile, so no link leads out of it.
struct SeededVolume: Sendable {
    private enum Limits {
        /// The largest size of a single file. Clients send no larger ones.
        static let fileBytes = 64 << 20
        /// Levels of folders whose owner is changed.
        static let depth = 100
    }

    /// Where the volume is.
    let volume: String
    /// The part of it that the container mounts; nil for the whole.
    let subpath: String?
    /// The folder or file with the first content; nil if there is none.
    let source: String?
    let isFile: Bool

    private var part: [FileTree.Name] { FileTree.names((subpath ?? "").utf8) }

    /// Fills a new volume, and creates the part that is mounted. The caller holds the volume's name.
    ///
    /// - Parameter folder: the folder that contains a plain volume; nil for other volumes.
    func fill(in folder: String?) throws {
        if isFile { return try updateFile() }
        // A volume that its program has emptied is not new.
        let mark = folder.map { $0 + "/seeded" }
        if mark.map(Files.exists) != true {
            if let source {
                try VolumeFilling(volume: volume, scratchDirectory: folder).fill(
                    from: try RootDirectory(path: source), "/")
                // The mark must not reach the disk before the files.
                let top = try Files.open(volume, O_RDONLY | O_DIRECTORY)
                try checked(cl_syncfs(top.rawValue), "syncfs", volume)
                _ = consume top
            }
            if let mark { try Files.write(mark, []) }
        }
        let tree = try FileTree(volume)
        if try tree.status(part[...]) == nil { _ = try tree.directory(part[...]) }
    }

    /// Writes the single file, unless a container has changed it.
    ///
    /// A record beside the file has the digest of what was written. It is empty during the write, so that a torn file is not taken for a
    /// changed one. The file keeps its inode, which other containers may have mounted.
    private func updateFile() throws {
        guard let source, let subpath else { return }
        let content = try Files.read(source, limit: Limits.fileBytes)
        let path = "\(volume)/\(subpath)"
        let record = path + ".sha256"
        let written = try Self.content(of: record)
        if let present = try Self.content(of: path), written != [] {
            guard written == Self.digest(of: present), present != content else { return }
        }
        try Self.write([], to: record)
        var status = stat()
        try checked(stat(source, &status), "stat", source)
        try Self.write(content, to: path, mode: status.st_mode & 0o777)
        try Self.write(Self.digest(of: content), to: record)
        try Files.syncDirectory(volume)
    }

    private static func digest(of content: [UInt8]) -> [UInt8] { Array(Digest.hex(Digest.sha256(content)).utf8) }

    /// Nil if the file does not exist. Of a file that is too large to be the seed's, only the beginning is read.
    private static func content(of path: String) throws -> [UInt8]? {
        var status = stat()
        if lstat(path, &status) != 0, errno == ENOENT { return nil }
        let file = try openRegular(path, O_RDONLY)
        var bytes: [UInt8] = []
        while bytes.count <= Limits.fileBytes, case let piece = try Files.read(file.rawValue, upTo: 1 << 20, path),
            !piece.isEmpty
        {
            bytes += piece
        }
        _ = consume file
        return bytes
    }

    private static func write(_ bytes: [UInt8], to path: String, mode: mode_t = 0o600) throws {
        let file = try openRegular(path, O_WRONLY | O_CREAT)
        try checked(ftruncate(file.rawValue, 0), "ftruncate", path)
        try Files.write(file.rawValue, bytes, path)
        try checked(fchmod(file.rawValue, mode), "fchmod", path)
        try checked(fsync(file.rawValue), "fsync", path)
        _ = consume file
    }

    /// Opens a file at the top of the volume. Links and devices are refused before they are opened.
    private static func openRegular(_ path: String, _ flags: Int32) throws -> Descriptor {
        if flags & O_CREAT != 0 { try? create(path) }
        let found = try Files.open(path, CL_O_PATH | O_NOFOLLOW)
        var status = stat()
        try checked(fstat(found.rawValue, &status), "fstat", path)
        guard status.st_mode & S_IFMT == S_IFREG else { throw EngineError(.invalid, "\(path) is not a regular file") }
        let opened = try Files.open("/proc/self/fd/\(found.rawValue)", flags & ~O_CREAT)
        _ = consume found
        return opened
    }

    private static func create(_ path: String) throws {
        _ = try Files.open(path, O_WRONLY | O_CREAT | O_EXCL, mode: 0o600)
    }

    /// Gives what root owns in the mounted part to a user. Nothing is read if the part already belongs to another user than root.
    func handOver(to user: UInt32, group: UInt32) throws {
        guard user != 0 else { return }
        let top = try VolumePart(volume: volume, path: subpath ?? ".").open()
        try Self.handOver(top, to: user, group: group, depth: 0)
    }

    /// A folder changes its owner after its members, so that the next start completes an interrupted run.
    private static func handOver(_ entry: borrowing Descriptor, to user: UInt32, group: UInt32, depth: Int) throws {
        var status = stat()
        try checked(fstat(entry.rawValue, &status), "fstat")
        let type = status.st_mode & S_IFMT
        guard status.st_uid == 0, [S_IFDIR, S_IFREG].contains(type), depth < Limits.depth else { return }
        let path = "/proc/self/fd/\(entry.rawValue)"
        if type == S_IFDIR {
            let folder = try Files.open(path, O_RDONLY | O_DIRECTORY)
            for name in try Files.names(in: folder.rawValue) {
                let member = openat(folder.rawValue, name, CL_O_PATH | O_NOFOLLOW | O_CLOEXEC)
                if member < 0, errno == ENOENT { continue }
                try handOver(
                    Descriptor(owning: try checked(member, "openat")), to: user, group: group, depth: depth + 1)
            }
            _ = consume folder
        }
        try checked(chown(path, user, group), "chown")
    }
}

extension SeededVolume {
    /// Nil for a volume without a seed, and for one that is not mounted.
    init?(_ use: VolumeUse?) {
        guard let use, let seed = use.seed, let path = use.path, seed.isValid(subpath: use.subpath) else { return nil }
        self.init(volume: path, subpath: use.subpath, source: use.seedLayer?.path, isFile: seed.file != nil)
    }
}
