import CLinux
import Glibc
import Platform

/// The files below a directory, with digests of their content and without their times. All calls block.
struct FileManifest: Codable, Sendable, Equatable {
    /// A regular file, a directory or a symbolic link.
    struct Entry: Codable, Sendable, Equatable {
        /// `st_mode`, with the file type.
        let mode: UInt32
        let user: UInt32
        let group: UInt32
        /// The digest of a file's bytes or a link's target; empty for other types.
        let digest: String

        var type: UInt32 { mode & S_IFMT }

        func hasSameContent(as other: Entry?) -> Bool { type == other?.type && digest == other?.digest }
        func hasSameAttributes(as other: Entry?) -> Bool {
            mode == other?.mode && user == other?.user && group == other?.group
        }
    }

    private enum Limits {
        static let depth = 100
        static let entries = 1_000_000
    }

    /// The entries, by their relative paths. The directory itself has the empty path.
    var entries: [[UInt8]: Entry] = [:]

    init() {}

    init(of directory: Int32) throws {
        entries[[]] = try Entry(named: [0x2E, 0], in: directory)
        try add(directory, at: [], depth: 0)
    }

    init(at path: String) throws {
        let directory = try Files.open(path, O_RDONLY | O_DIRECTORY)
        try self.init(of: directory.rawValue)
        _ = consume directory
    }

    /// Sorted, so that a directory comes before its members.
    var paths: [[UInt8]] { entries.keys.sorted { $0.lexicographicallyPrecedes($1) } }

    /// A digest that is equal for two directories with the same names and content, whatever their owners and modes are.
    var contentDigest: String {
        var hasher = Digest.SHA256Hasher()
        for path in paths where !path.isEmpty {
            hasher.update(path + Array("\0\(entries[path]?.type ?? 0) \(entries[path]?.digest ?? "")\0".utf8))
        }
        return Digest.hex(hasher.finish().prefix(8))
    }

    private mutating func add(_ directory: Int32, at path: [UInt8], depth: Int) throws {
        for name in try Files.names(in: directory) {
            guard depth < Limits.depth, entries.count < Limits.entries else {
                throw EngineError(.invalid, "the directory has too many files or levels to compare")
            }
            guard let entry = try Entry(named: name, in: directory), [S_IFREG, S_IFDIR, S_IFLNK].contains(entry.type)
            else { continue }
            let member = (path.isEmpty ? [] : path + [0x2F]) + FileTree.bytes(name)
            entries[member] = entry
            guard entry.type == S_IFDIR else { continue }
            let opened = openat(directory, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
            let child = Descriptor(owning: try checked(opened, "openat", FileTree.text(name)))
            try add(child.rawValue, at: member, depth: depth + 1)
            _ = consume child
        }
    }
}

extension FileManifest.Entry {
    /// Nil if the directory has no such entry. Links are not followed, and only regular files are read.
    init?(named name: FileTree.Name, in directory: Int32) throws {
        let opened = openat(directory, name, CL_O_PATH | O_NOFOLLOW | O_CLOEXEC)
        if opened < 0, errno == ENOENT { return nil }
        let found = Descriptor(owning: try checked(opened, "openat", FileTree.text(name)))
        var status = stat()
        try checked(fstat(found.rawValue, &status), "fstat", FileTree.text(name))
        let digest = try Self.digest(of: found.rawValue, status)
        _ = consume found
        self.init(mode: status.st_mode, user: status.st_uid, group: status.st_gid, digest: digest)
    }

    private static func digest(of found: Int32, _ status: stat) throws -> String {
        var hasher = Digest.SHA256Hasher()
        switch status.st_mode & S_IFMT {
        case S_IFREG:
            let file = try Files.open("/proc/self/fd/\(found)", O_RDONLY)
            // A container may append to the file for ever.
            var left = Int(status.st_size)
            while left > 0, case let chunk = try Files.read(file.rawValue, upTo: min(left, 1 << 20)), !chunk.isEmpty {
                hasher.update(chunk)
                left -= chunk.count
            }
            _ = consume file
        case S_IFLNK:
            var target = [CChar](repeating: 0, count: Int(PATH_MAX))
            let count = try checked(readlinkat(found, "", &target, target.count), "readlinkat")
            hasher.update(target[..<count].map { UInt8(bitPattern: $0) })
        default: return ""
        }
        return Digest.hex(hasher.finish().prefix(16))
    }
}
