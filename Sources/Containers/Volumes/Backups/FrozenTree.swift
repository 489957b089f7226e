import CLinux
import Engine
import Glibc
import Images
import Platform

/// A local tree that shows a volume as it was during a pause, so that restic can upload it while the tasks run again. Calls block.
///
/// Only the files that have changed since restic's first pass are copied. Each other file is a *placeholder*: a hole with the file's size
/// and time, whose content restic takes from the first pass without reading it. `prepare` does most of the work before the pause.
struct FrozenTree: Sendable {
    private enum Limits {
        static let depth = 200
        /// Between two looks at `isCancelled`.
        static let chunkBytes = 32 << 20
    }

    /// A directory of the volume, and its counterpart in this tree.
    private struct Level {
        let source: Int32
        let copy: Int32
        let path: [FileTree.Name]
        /// Whether it and its parents were at this path before the first pass. Files keep their times when a parent is renamed.
        let isSaved: Bool
        /// Whether it and its parents were at this path before `prepare` ran.
        let isPrepared: Bool
    }

    /// `FICLONE` of ioctl_ficlone(2).
    private static let cloneRequest: UInt = 0x4004_9409

    /// The folder with the volume's data.
    let source: String
    let path: String
    /// The number of placeholders after `complete`. restic must report as many files as unmodified.
    private(set) var placeholders = 0
    /// Says which names at the top of `source` are no data.
    private let isLeftOut: @Sendable (String) -> Bool
    private var firstPass: ChangedFiles.Mark
    private var preparation = ChangedFiles.Mark(since: .zero)
    private var isPaused = false
    private var isCancelled: @Sendable () -> Bool = { false }
    /// The first copy of each file with several names, by its inode and whether it is a placeholder.
    private var links: [[UInt64]: [FileTree.Name]] = [:]
    /// For each file with several names: whether these were kept from `prepare`, and whether they are placeholders.
    private var treatments: [ino_t: Set<[Bool]>] = [:]
    /// The files that are copied whatever their times say, because their names would otherwise end up on different inodes.
    private var splitFiles: Set<ino_t> = []
    /// The files that have changed since the first pass.
    private var changed: [[FileTree.Name]] = []
    /// The bytes that `complete` will probably write.
    private var neededBytes: Int64 = 0

    init(
        of source: String, at path: String, after firstPass: ChangedFiles.Mark,
        isLeftOut: @escaping @Sendable (String) -> Bool
    ) {
        self.source = source
        self.path = path
        self.firstPass = firstPass
        self.isLeftOut = isLeftOut
    }

    /// Builds the tree while the tasks run, without the files that they are still changing.
    ///
    /// - Parameter sync: a time before the last sync of the volume's file system.
    mutating func prepare(syncedAt sync: Timestamp, isCancelled: @escaping @Sendable () -> Bool) throws {
        preparation = ChangedFiles.Mark(since: sync)
        try Files.createDirectories(path, mode: 0o700)
        try walk(isCancelled)
        try requireRoom(for: neededBytes)
    }

    /// Brings the tree up to date. No process may write to the volume meanwhile.
    mutating func complete(isCancelled: @escaping @Sendable () -> Bool) throws {
        isPaused = true
        try walk(isCancelled)
        splitFiles = Set(treatments.filter { $0.value.count > 1 }.keys)
        if !splitFiles.isEmpty { try walk(isCancelled) }
        // A write to a mapped page that is dirty already changes no time. With a new time, the next first pass reads the file again.
        let tree = try FileTree(source)
        for names in changed {
            let file = try tree.open(names[...], CL_O_PATH | O_NOFOLLOW)
            try checked(
                chmod(Self.path(of: file.rawValue), try Self.status(of: file.rawValue).st_mode & 0o7777), "chmod")
            _ = consume file
        }
    }

    // MARK: Directories

    private mutating func walk(_ isCancelled: @escaping @Sendable () -> Bool) throws {
        self.isCancelled = isCancelled
        links = [:]
        changed = []
        placeholders = 0
        let from = try Files.open(source, O_RDONLY | O_DIRECTORY)
        let to = try Files.open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
        try update(Level(source: from.rawValue, copy: to.rawValue, path: [], isSaved: true, isPrepared: isPaused))
        _ = consume from
        _ = consume to
    }

    private mutating func update(_ level: Level) throws {
        guard level.path.count < Limits.depth else {
            throw EngineError(.invalid, "its directories are nested too deeply")
        }
        var unmatched = Set(try Files.names(in: level.copy))
        for name in try Files.names(in: level.source) where !(level.path.isEmpty && isLeftOut(FileTree.text(name))) {
            if FileTree.text(name).hasPrefix(bytes: FolderContent.asidePrefix) { continue }
            if isCancelled() { throw CancellationError() }
            do {
                try update(name, in: level, exists: unmatched.remove(name) != nil)
            } catch let error as SystemError where !isPaused && error.errno == ENOENT {
                // A task has deleted it meanwhile.
                try removeTree(in: level.copy, name)
            }
        }
        for name in unmatched { try removeTree(in: level.copy, name) }
        try Self.describe(level.copy, like: level.source, try Self.status(of: level.source))
    }

    /// - Parameter exists: whether this tree has an entry of that name.
    private mutating func update(_ name: FileTree.Name, in level: Level, exists: Bool) throws {
        // A running task can replace the entry with a link or a device, so it is opened without effect and examined afterwards.
        let entry = try Self.open(name, in: level.source, CL_O_PATH)
        let status = try Self.status(of: entry.rawValue)
        let type = status.st_mode & S_IFMT
        if type == S_IFDIR {
            try update(directory: entry.rawValue, status, named: name, in: level, exists: exists)
        } else {
            let isSplit = splitFiles.contains(status.st_ino)
            let isPlaceholder = level.isSaved && !isSplit && !firstPass.precedes(status)
            let isSettled = isPlaceholder || !isSplit && !preparation.precedes(status)
            let isKept = exists && level.isPrepared && isSettled
            if isPaused, type == S_IFREG {
                if isPlaceholder { placeholders += 1 } else { changed.append(level.path + [name]) }
                if status.st_nlink > 1 { treatments[status.st_ino, default: []].insert([isKept, isPlaceholder]) }
            }
            guard !isKept else { return }
            if exists { try removeTree(in: level.copy, name) }
            if type == S_IFREG {
                try add(file: entry.rawValue, status, named: name, in: level, isPlaceholder, isSettled || isPaused)
            } else {
                try Self.add(node: entry.rawValue, status, named: name, in: level.copy)
            }
        }
        _ = consume entry
    }

    private mutating func update(
        directory entry: Int32, _ status: stat, named name: FileTree.Name, in parent: Level, exists: Bool
    ) throws {
        let path = parent.path + [name]
        let key = ChangedFiles.Mark.key(ofDirectory: status.st_ino, at: path.map(FileTree.bytes))
        let isPrepared =
            exists && parent.isPrepared && preparation.directories.contains(key)
            && !preparation.precedes(renameOf: status)
        if firstPass.precedes(renameOf: status) { firstPass.directories.remove(key) }
        if !isPaused { preparation.directories.insert(key) }
        if !isPrepared {
            if exists { try removeTree(in: parent.copy, name) }
            try checked(mkdirat(parent.copy, name, 0o700), "mkdirat", FileTree.text(name))
        }
        let from = try Self.open([0x2E, 0], in: entry, O_RDONLY | O_DIRECTORY)
        let to = try Self.open(name, in: parent.copy, O_RDONLY | O_DIRECTORY)
        try update(
            Level(
                source: from.rawValue, copy: to.rawValue, path: path,
                isSaved: parent.isSaved && firstPass.directories.contains(key), isPrepared: isPrepared))
        _ = consume from
        _ = consume to
    }

    // MARK: Files

    /// - Parameter isFinal: false for a file that a task is still changing. Only the room for it is counted.
    private mutating func add(
        file entry: Int32, _ status: stat, named name: FileTree.Name, in level: Level, _ isPlaceholder: Bool,
        _ isFinal: Bool
    ) throws {
        let identity = [UInt64(status.st_ino), isPlaceholder ? 1 : 0]
        if let first = links[identity], let firstName = first.last {
            let directory = try FileTree(path).open(first.dropLast(), CL_O_PATH | O_DIRECTORY)
            try checked(linkat(directory.rawValue, firstName, level.copy, name, 0), "linkat", FileTree.text(name))
            _ = consume directory
            return
        }
        let from = try Files.open(Self.path(of: entry), O_RDONLY)
        let to = try Self.open(name, in: level.copy, O_WRONLY | O_CREAT | O_EXCL)
        let original = UnsafeMutableRawPointer(bitPattern: Int(from.rawValue))
        let needsCopy = !isPlaceholder && cl_ioctl_pointer(to.rawValue, Self.cloneRequest, original) != 0
        guard isFinal else {
            if needsCopy { neededBytes += Int64(status.st_blocks) * 512 }
            return try removeTree(in: level.copy, name)
        }
        if needsCopy { try copy(from.rawValue, status, to: to.rawValue) }
        try checked(ftruncate(to.rawValue, status.st_size), "ftruncate", FileTree.text(name))
        var described = status
        // restic reads a file only if its size or time differs from the first pass. One nanosecond is enough.
        if !isPlaceholder { described.st_mtim.tv_nsec ^= 1 }
        try Self.describe(to.rawValue, like: from.rawValue, described)
        if status.st_nlink > 1 { links[identity] = level.path + [name] }
        _ = consume from
        _ = consume to
    }

    private func copy(_ file: Int32, _ status: stat, to copy: Int32) throws {
        try requireRoom(for: Int64(status.st_blocks) * 512)
        for extent in try FileData.extents(of: file, size: Int64(status.st_size)) {
            var offset = off_t(extent.lowerBound)
            try checked(Int(lseek(copy, offset, SEEK_SET)), "lseek")
            while case let count = min(Int(extent.upperBound) - Int(offset), Limits.chunkBytes), count > 0 {
                if isCancelled() { throw CancellationError() }
                if try checked(sendfile(copy, file, &offset, count), "sendfile") == 0 { break }
            }
        }
    }

    /// The tasks go on writing during the upload, so a twentieth of the disk stays free for them.
    private func requireRoom(for bytes: Int64) throws {
        guard bytes > 0 else { return }
        let disk = FileSystem(path: path)
        try disk.requireRoom(for: bytes + min(try disk.room().total / 20, 4 << 30))
    }

    /// Adds a symbolic link, a device, a socket or a named pipe.
    private static func add(node entry: Int32, _ status: stat, named name: FileTree.Name, in directory: Int32) throws {
        if status.st_mode & S_IFMT == S_IFLNK {
            var target = [CChar](repeating: 0, count: Int(PATH_MAX) + 1)
            try checked(readlinkat(entry, "", &target, Int(PATH_MAX)), "readlinkat", FileTree.text(name))
            try checked(symlinkat(target, directory, name), "symlinkat", FileTree.text(name))
        } else {
            try checked(mknodat(directory, name, status.st_mode, status.st_rdev), "mknodat", FileTree.text(name))
            try checked(fchmodat(directory, name, status.st_mode & 0o7777, AT_SYMLINK_NOFOLLOW), "fchmodat")
        }
        try checked(fchownat(directory, name, status.st_uid, status.st_gid, AT_SYMLINK_NOFOLLOW), "fchownat")
        try checked(utimensat(directory, name, [status.st_mtim, status.st_mtim], AT_SYMLINK_NOFOLLOW), "utimensat")
    }

    /// Gives a copy the owner, extended attributes, mode and time of its original. The owner comes first, because chown(2) takes
    /// set-id bits and capabilities away.
    private static func describe(_ copy: Int32, like original: Int32, _ status: stat) throws {
        try checked(fchown(copy, status.st_uid, status.st_gid), "fchown")
        // A new file inherits the default access list of its directory.
        for (name, _) in FileAttributes.of(copy, where: { _ in true }) { fremovexattr(copy, name) }
        for (name, value) in FileAttributes.of(original, where: { _ in true }) {
            try checked(fsetxattr(copy, name, value, value.count, 0), "fsetxattr", name)
        }
        try checked(fchmod(copy, status.st_mode & 0o7777), "fchmod")
        try checked(futimens(copy, [status.st_mtim, status.st_mtim]), "futimens")
    }

    private static func open(_ name: FileTree.Name, in directory: Int32, _ flags: Int32) throws -> Descriptor {
        let opened = openat(directory, name, flags | O_NOFOLLOW | O_CLOEXEC, 0o600)
        return Descriptor(owning: try checked(opened, "openat", FileTree.text(name)))
    }

    private static func status(of file: Int32) throws -> stat {
        var status = stat()
        try checked(fstat(file, &status), "fstat")
        return status
    }

    private static func path(of file: Int32) -> String { "/proc/self/fd/\(file)" }
}
