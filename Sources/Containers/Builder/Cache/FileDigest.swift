import CLinux
import Engine
import Glibc
import Images
import Platform

/// A digest of files: their paths, kinds, modes, owners, hard links, extended attributes and bytes, but no times. Blocks.
struct FileDigest: ~Copyable {
    private var hasher = Digest.SHA256Hasher()
    private let selection: FileSelection
    /// Takes all files for those of root, as `COPY` does with the context.
    private let ignoresOwners: Bool
    /// The first path of each file that has several, by device and inode.
    private var firstPaths: [[UInt64]: [UInt8]] = [:]
    /// The path that is being added.
    private var top: [UInt8] = []

    init(_ selection: FileSelection = FileSelection(), ignoresOwners: Bool) {
        self.selection = selection
        self.ignoresOwners = ignoresOwners
    }

    /// Adds a file, or a directory with the selected files below it.
    mutating func add(_ path: [FileTree.Name], in tree: borrowing FileTree) throws {
        top = path.flatMap { FileTree.bytes($0) + [0x2F] }
        put(top)
        let found = try tree.open(path[...], O_RDONLY | O_NONBLOCK)
        try add(found.rawValue, [])
    }

    consuming func finish() -> String { Digest.hex(hasher.finish()) }

    private mutating func put(_ text: String) { put(Array(text.utf8)) }

    /// With its length, so that no two lists of texts are alike.
    private mutating func put(_ bytes: [UInt8]) {
        hasher.update(Array("\(bytes.count) ".utf8))
        hasher.update(bytes)
    }

    /// An open file or directory.
    private mutating func add(_ file: Int32, _ path: [UInt8]) throws {
        var status = stat()
        try checked(fstat(file, &status), "fstat")
        describe(status)
        let attributes = FileAttributes.of(file).sorted { $0.name < $1.name }
        put(String(attributes.count))
        for (name, value) in attributes {
            put(name)
            put(value)
        }
        if status.st_mode & S_IFMT == S_IFDIR {
            for member in try selection.members(of: file, at: path) {
                put(member.path)
                try addMember(member.name, of: file, member.path)
            }
        } else {
            let inode = [UInt64(status.st_dev), UInt64(status.st_ino)]
            put(firstPaths[inode] ?? [])
            if status.st_nlink > 1, firstPaths[inode] == nil { firstPaths[inode] = top + path }
            try addContent(file, Int64(status.st_size))
        }
        // No path is empty, so this marks the end.
        put("")
    }

    private mutating func addMember(_ name: FileTree.Name, of directory: Int32, _ path: [UInt8]) throws {
        var status = stat()
        try checked(fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW), "fstatat", FileTree.text(name))
        switch status.st_mode & S_IFMT {
        case S_IFDIR, S_IFREG:
            let flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC
            let file = Descriptor(owning: try checked(openat(directory, name, flags), "openat", FileTree.text(name)))
            try add(file.rawValue, path)
        case S_IFLNK:
            describe(status)
            var target = [CChar](repeating: 0, count: Int(PATH_MAX))
            let count = try checked(readlinkat(directory, name, &target, target.count), "readlinkat")
            put(target[..<count].map { UInt8(bitPattern: $0) })
        default: describe(status)
        }
    }

    private mutating func describe(_ status: stat) {
        let owner = ignoresOwners ? "" : "\(status.st_uid) \(status.st_gid)"
        put("\(status.st_mode) \(status.st_rdev) \(owner)")
    }

    /// Holes are not read: a file that is mostly holes takes no time.
    private mutating func addContent(_ file: Int32, _ size: Int64) throws {
        put("\(size)")
        for extent in try FileData.extents(of: file, size: size) {
            put("\(extent.lowerBound) \(extent.upperBound)")
            try checked(Int(lseek(file, off_t(extent.lowerBound), SEEK_SET)), "lseek")
            var left = Int(extent.count)
            while left > 0 {
                let bytes = try Files.read(file, upTo: min(1 << 20, left))
                if bytes.isEmpty { return }
                hasher.update(bytes)
                left -= bytes.count
            }
        }
    }
}
