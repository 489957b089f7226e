import CLinux
import Glibc
import Platform
import Synchronization

/// The files of a folder that may have changed between two passes of a move although their size and time are the same.
///
/// rsync skips such files. They come from programs that set times (`tar`, `cp -p`, `npm`), and from renamed files and directories. Only the
/// sender's inodes show them. It sends hashes of their paths, so the receiver never opens a path that another node has named. Calls block.
struct HiddenChanges: Codable, Sendable, Equatable {
    /// A directory at a path. If the inode at that path changes, all files below it may be other ones.
    struct Directory: Hashable, Sendable {
        let path: UInt64
        let inode: UInt64
    }

    /// The sender's directories at the passes of its moves.
    final class History: Sendable {
        /// The directories of each pass, by operation, folder, and the time of the pass.
        private let passes = Mutex<[String: [String: [Timestamp: Set<Directory>]]]>([:])

        /// Forgets all other operations.
        func keep(operations ids: Set<String>) { passes.withLock { $0 = $0.filter { ids.contains($0.key) } } }

        /// Finds the changes since the receiver's last complete pass, and remembers the folder for the next one.
        ///
        /// - Returns: nil if any file may have changed: that pass is not known, there are too many changes, or the search has failed.
        func changes(in folder: String, of operationID: String, since last: Timestamp?, at now: Timestamp)
            -> HiddenChanges?
        {
            let known = last.flatMap { time in passes.withLock { $0[operationID]?[folder]?[time] } }
            var search = Search(since: (last ?? now).seconds - Rsync.timeSlackSeconds, known: known ?? [])
            guard (try? HiddenChanges.walk(folder) { search.visit($0) }) != nil else { return nil }
            var kept = [now: search.directories]
            // The receiver asks with the same time again if this pass fails.
            if let last, let known { kept[last] = known }
            passes.withLock { [kept] in $0[operationID, default: [:]][folder] = kept }
            guard let last, last <= now, known != nil, search.changed.count <= Limits.paths else { return nil }
            return HiddenChanges(paths: search.changed)
        }
    }

    private enum Limits {
        /// They fit into one message.
        static let paths = 60_000
        static let depth = 200
    }

    private struct Entry {
        let parent: Int32
        let name: [CChar]
        /// The hash of its path below the folder.
        let path: UInt64
        let status: stat
        /// Whether the visitor has marked a directory above it.
        let isBelowMark: Bool

        var isDirectory: Bool { status.st_mode & S_IFMT == S_IFDIR }
        var shortPath: UInt32 { UInt32(truncatingIfNeeded: path ^ path >> 32) }
    }

    private struct Search {
        /// In seconds.
        let since: Int64
        let known: Set<Directory>
        var directories: Set<Directory> = []
        var changed: [UInt32] = []

        mutating func visit(_ entry: Entry) -> Bool {
            let inodeTime = entry.status.st_ctim
            let dataTime = entry.status.st_mtim
            var isChanged = inodeTime.tv_sec >= since
            if entry.isDirectory {
                let directory = Directory(path: entry.path, inode: UInt64(entry.status.st_ino))
                directories.insert(directory)
                // A new entry sets both times. A directory that was renamed and renamed back has only a new inode time.
                isChanged =
                    !known.contains(directory)
                    || isChanged && (inodeTime.tv_sec, inodeTime.tv_nsec) != (dataTime.tv_sec, dataTime.tv_nsec)
            } else if dataTime.tv_sec > since {
                // The receiver compares files with a recent time in any case.
                isChanged = false
            }
            if isChanged, !entry.isBelowMark, changed.count <= Limits.paths { changed.append(entry.shortPath) }
            return isChanged
        }
    }

    /// Hashes of paths. A directory stands for all files below it. A collision only has one more file compared.
    let paths: [UInt32]

    /// Gives these files the present time in the receiver's copy, so that rsync compares their content.
    func mark(in folder: String) throws {
        guard !paths.isEmpty else { return }
        let paths = Set(paths)
        try Self.walk(folder) { entry in
            guard entry.isBelowMark || paths.contains(entry.shortPath) else { return false }
            try checked(utimensat(entry.parent, entry.name, nil, AT_SYMLINK_NOFOLLOW), "utimensat", folder)
            return true
        }
    }

    /// Visits the directories and regular files below a folder, and follows no link. `visit` returns true to mark a directory.
    private static func walk(_ folder: String, _ visit: (Entry) throws -> Bool) throws {
        func walk(_ directory: Int32, path: UInt64, depth: Int, isBelowMark: Bool) throws {
            guard depth < Limits.depth else { throw SystemError(errno: ELOOP, call: "openat", subject: folder) }
            for name in try Files.names(in: directory) {
                var status = stat()
                guard fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) == 0,
                    [S_IFDIR, S_IFREG].contains(status.st_mode & S_IFMT)
                else { continue }
                // FNV-1a. The NUL after each name separates it from the next.
                let hash = name.reduce(path) { ($0 ^ UInt64(UInt8(truncatingIfNeeded: $1))) &* 0x100_0000_01B3 }
                let entry = Entry(parent: directory, name: name, path: hash, status: status, isBelowMark: isBelowMark)
                let isMarked = try visit(entry)
                guard entry.isDirectory else { continue }
                let opened = openat(directory, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
                if opened == -1, errno == ENOENT { continue }
                let below = Descriptor(owning: try checked(opened, "openat", folder))
                try walk(below.rawValue, path: hash, depth: depth + 1, isBelowMark: isBelowMark || isMarked)
                _ = consume below
            }
        }
        let root = try Files.open(folder, O_RDONLY | O_DIRECTORY)
        try walk(root.rawValue, path: 0xCBF2_9CE4_8422_2325, depth: 0, isBelowMark: false)
        _ = consume root
    }
}
