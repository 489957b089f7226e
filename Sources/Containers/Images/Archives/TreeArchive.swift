import CArchive
import CLinux
import Glibc
import Platform

/// Writes files and directories with all below them to a tar archive, as they are on disk. Memory does not grow with their size.
/// Blocks.
struct TreeArchive {
    typealias Put = ([UInt8]) throws -> Void

    private struct File: Hashable {
        var device: dev_t
        var number: ino_t
    }

    /// Directories in each other.
    private static let depthLimit = 1_000
    private static let chunkBytes = 256 << 10

    private let writer: ArchiveWriter
    private let put: Put
    private let users: UserRange?
    /// Under which name each file that has several is in the archive.
    private var names: [File: [UInt8]] = [:]

    /// Writes what `name` in a directory is, or the directory itself where it is nil.
    ///
    /// - Parameter shown: the first member's path in the archive; empty leaves the directory itself out.
    static func write(_ name: [CChar]?, in directory: Int32, as shown: [UInt8], users: UserRange? = nil, _ put: Put)
        throws
    {
        try withoutActuallyEscaping(put) { put in
            try withUnicodeNames {
                var tree = TreeArchive(writer: try ArchiveWriter(), users: users, put: put)
                if let name {
                    try tree.add(name, in: directory, as: shown, depth: 0)
                } else {
                    var status = stat()
                    try checked(fstat(directory, &status), "fstat", ".")
                    try tree.addDirectory(directory, status, as: shown, depth: 0)
                }
                try tree.writer.finish()
                try tree.handOver()
            }
        }
    }

    private init(writer: ArchiveWriter, users: UserRange?, put: @escaping Put) {
        self.writer = writer
        self.put = put
        self.users = users
    }

    private func handOver() throws {
        let bytes = writer.take()
        if !bytes.isEmpty { try put(bytes) }
    }

    private mutating func add(_ name: [CChar], in directory: Int32, as path: [UInt8], depth: Int) throws {
        var status = stat()
        // It may be gone by now.
        guard fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else {
            if errno == ENOENT, depth > 0 { return }
            throw SystemError.last("fstatat", text(name))
        }
        let type = status.st_mode & S_IFMT
        if type == S_IFDIR {
            let flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC
            let opened = Descriptor(owning: try checked(openat(directory, name, flags), "openat", text(name)))
            return try addDirectory(opened.rawValue, status, as: path, depth: depth)
        }
        var entry = ArchiveEntry(status, path, users)
        if status.st_nlink > 1 {
            let file = File(device: status.st_dev, number: status.st_ino)
            if let first = names[file] {
                entry.kind = .hardLink
                entry.linkTarget = first
                return try writer.begin(entry)
            }
            names[file] = path
        }
        switch type {
        case S_IFREG: try addFile(name, in: directory, entry)
        case S_IFLNK:
            var link = [CChar](repeating: 0, count: Int(PATH_MAX))
            let count = try checked(readlinkat(directory, name, &link, link.count), "readlinkat", text(name))
            entry.linkTarget = link[..<count].map { UInt8(bitPattern: $0) }
            try writer.begin(entry)
        case S_IFSOCK: return
        default: try writer.begin(entry)
        }
        try handOver()
    }

    private mutating func addDirectory(_ directory: Int32, _ status: stat, as path: [UInt8], depth: Int) throws {
        guard depth < Self.depthLimit else { throw SystemError(errno: ELOOP, call: "openat", subject: "a directory") }
        let slash = UInt8(ascii: "/")
        let prefix = path.isEmpty || path.last == slash ? path : path + [slash]
        if !path.isEmpty {
            var entry = ArchiveEntry(status, prefix, users)
            entry.attributes = FileAttributes.of(directory)
            try writer.begin(entry)
        }
        for name in try Files.names(in: directory) {
            try add(name, in: directory, as: prefix + name.dropLast().map { UInt8(bitPattern: $0) }, depth: depth + 1)
        }
    }

    private func addFile(_ name: [CChar], in directory: Int32, _ entry: ArchiveEntry) throws {
        var entry = entry
        // Something else may stand there by now: a fifo would hold up the thread.
        let flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC
        let file = Descriptor(owning: try checked(openat(directory, name, flags), "openat", text(name)))
        var status = stat()
        try checked(fstat(file.rawValue, &status), "fstat", text(name))
        guard status.st_mode & S_IFMT == S_IFREG else { return }
        entry.size = Int64(status.st_size)
        entry.attributes = FileAttributes.of(file.rawValue)
        try writer.begin(entry)
        // The header has said how much there is: what is written meanwhile is left out, what is cut off becomes zeros.
        var left = Int(status.st_size)
        while left > 0 {
            let bytes = try Files.read(file.rawValue, upTo: min(left, Self.chunkBytes), text(name))
            if bytes.isEmpty { break }
            left -= bytes.count
            try bytes.withUnsafeBytes { try writer.write($0) }
            try handOver()
        }
    }
}

extension ArchiveEntry {
    /// An entry for a file on disk, still without its attributes and the target of a link.
    init(_ status: stat, _ path: [UInt8], _ users: UserRange? = nil) {
        self.init(
            path: path, kind: Kind(of: status.st_mode), mode: status.st_mode & 0o7777,
            owner: users?.inside(status.st_uid) ?? status.st_uid,
            group: users?.inside(status.st_gid) ?? status.st_gid, size: Int64(status.st_size), modified: status.st_mtim,
            linkTarget: [],
            deviceMajor: cl_major(UInt64(status.st_rdev)), deviceMinor: cl_minor(UInt64(status.st_rdev)),
            attributes: [])
    }
}
