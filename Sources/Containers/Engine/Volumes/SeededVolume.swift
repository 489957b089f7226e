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
    /// See `VolumeSeed.updates`.
    var updates = false

    private var part: [FileTree.Name] { FileTree.names((subpath ?? "").utf8) }

    /// Fills a new volume, or gives it the changes of the project. The caller holds the volume's name.
    ///
    /// - Parameters:
    ///   - folder: the directory with the volume's description.
    ///   - earlierSeed: the source with which an earlier container has mounted the volume.
    /// - Returns: the value of `Label.outdated`; nil if the volume has all of the project's changes.
    func prepare(in folder: String, isPlain: Bool, earlierSeed: String?) throws -> String? {
        if isFile { return try updateFile() ? nil : subpath }
        let wasFilledHere = Files.exists(folder + "/seeded")
        try fill(in: isPlain ? folder : nil)
        guard let source else { return nil }
        return try SeedMerge(volume: volume, source: source, record: folder + "/seed.json").run(writes: updates) {
            if let earlierSeed { return try FileManifest(at: earlierSeed) }
            // Version 0.5.0 kept no record. Without one, an update adds files and replaces none.
            return wasFilledHere && updates ? FileManifest() : try FileManifest(at: source)
        }
    }

    /// Fills the new volume of a directory, and creates the part that is mounted.
    ///
    /// - Parameter folder: the folder that contains a plain volume; nil for other volumes.
    private func fill(in folder: String?) throws {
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
    ///
    /// - Returns: false if both the project and a container have changed it.
    private func updateFile() throws -> Bool {
        guard let source, let subpath else { return true }
        let content = try Files.read(source, limit: Limits.fileBytes)
        let path = "\(volume)/\(subpath)"
        let record = path + ".sha256"
        let written = try Self.content(of: record)
        let (present, wanted) = (try Self.content(of: path), Self.digest(of: content))
        var status = stat()
        try checked(stat(source, &status), "stat", source)
        let isUntouched = present.map { written == [] || written == Self.digest(of: $0) } ?? true
        if isUntouched, present != content {
            try Self.write([], to: record)
            try Self.write(content, to: path, mode: status.st_mode & 0o777)
        }
        let hasArrived = isUntouched || present == content
        if hasArrived, written != wanted || present != content {
            try Self.write(wanted, to: record)
            try Files.syncDirectory(volume)
        }
        try Self.applyAttributes(status, to: path, isUntouched: isUntouched)
        return hasArrived || written == wanted
    }

    /// Gives the single file the seed's owner and mode when these have changed, so that a container's own `chmod` lasts
    /// until then.
    private static func applyAttributes(_ status: stat, to path: String, isUntouched: Bool) throws {
        let attributes = Array("\(status.st_mode) \(status.st_uid) \(status.st_gid)".utf8)
        let applied = try content(of: path + ".mode")
        guard applied != attributes else { return }
        // Version 0.5.0 kept no record of them, and a container that has written the file may have set its own.
        if applied != nil || isUntouched {
            let file = try openRegular(path, O_RDONLY)
            // Root stands for the container's user, and -1 changes nothing.
            let ids = [status.st_uid, status.st_gid].map { $0 == 0 ? UInt32.max : $0 }
            try checked(fchown(file.rawValue, ids[0], ids[1]), "fchown", path)
            try checked(fchmod(file.rawValue, status.st_mode & 0o777), "fchmod", path)
            _ = consume file
        }
        try write(attributes, to: path + ".mode")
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
        try checked(chown(path, user, status.st_gid == 0 ? group : status.st_gid), "chown")
    }
}

extension SeededVolume {
    /// Nil for a volume without a seed, and for one that is not mounted.
    init?(_ use: VolumeUse?) {
        guard let use, let seed = use.seed, let path = use.path, seed.isValid(subpath: use.subpath) else { return nil }
        self.init(
            volume: path, subpath: use.subpath, source: use.seedLayer?.path, isFile: seed.file != nil,
            updates: seed.updates == true)
    }
}
