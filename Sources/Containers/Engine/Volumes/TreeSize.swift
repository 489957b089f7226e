import CLinux
import Glibc
import Platform

/// How much a folder holds. Blocks.
package struct TreeSize {
    /// Identifies a file that has several names.
    private struct File: Hashable {
        var device: dev_t
        var number: ino_t
    }

    private var seen: Set<File> = []
    private var total: Int64 = 0

    /// Bytes of all files below it, each counted once, without what is mounted there.
    package static func bytes(of path: String) throws -> Int64 {
        let root = try Files.open(path, O_RDONLY | O_DIRECTORY)
        var status = stat()
        try checked(fstat(root.rawValue, &status), "fstat", path)
        var size = TreeSize()
        size.add(root.rawValue, device: status.st_dev)
        return size.total
    }

    /// Adds the files of a directory. Files that disappear meanwhile count nothing.
    private mutating func add(_ directory: Int32, device: dev_t) {
        for name in (try? Files.names(in: directory)) ?? [] {
            var status = stat()
            guard fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) == 0, status.st_dev == device else { continue }
            switch status.st_mode & S_IFMT {
            case S_IFDIR:
                let opened = openat(directory, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
                guard opened >= 0 else { continue }
                let below = Descriptor(owning: opened)
                add(below.rawValue, device: device)
            case S_IFREG:
                let file = File(device: status.st_dev, number: status.st_ino)
                if status.st_nlink == 1 || seen.insert(file).inserted { total += Int64(status.st_size) }
            default: continue
            }
        }
    }
}
