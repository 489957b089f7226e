import CArchive
import CLinux
import Glibc
import Platform

/// A fingerprint of an unpacked layer: a digest of its files' names, kinds, permissions, owners, sizes and times of the
/// last change. Their content is not read. So it is quick, and does not notice a disk that changes bytes by itself.
enum LayerFingerprint {
    /// Layers of another version were unpacked by other rules, and are unpacked again.
    static let version = "2 "

    static func of(_ path: String) throws -> String {
        var hasher = Digest.SHA256Hasher()
        let directory = try Files.open(path, O_RDONLY | O_DIRECTORY)
        try add(directory.rawValue, [], &hasher)
        return "\(version)\(Digest.hex(hasher.finish()))"
    }

    private static func add(_ directory: Int32, _ path: [UInt8], _ hasher: inout Digest.SHA256Hasher) throws {
        var status = stat()
        try checked(fstat(directory, &status), "fstat")
        add(status, path, &hasher)
        for name in try Files.names(in: directory) {
            let below = path + [UInt8(ascii: "/")] + name.dropLast().map { UInt8(bitPattern: $0) }
            try checked(fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW), "fstatat", text(name))
            if status.st_mode & S_IFMT == S_IFDIR {
                let flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC
                let child = Descriptor(owning: try checked(openat(directory, name, flags), "openat", text(name)))
                try add(child.rawValue, below, &hasher)
            } else {
                add(status, below, &hasher)
            }
        }
    }

    private static func add(_ status: stat, _ path: [UInt8], _ hasher: inout Digest.SHA256Hasher) {
        let size = status.st_mode & S_IFMT == S_IFDIR ? 0 : status.st_size
        let facts =
            "\(status.st_mode) \(status.st_uid) \(status.st_gid) \(size) "
            + "\(status.st_mtim.tv_sec).\(status.st_mtim.tv_nsec)\n"
        hasher.update(path + [0] + Array(facts.utf8))
    }
}
