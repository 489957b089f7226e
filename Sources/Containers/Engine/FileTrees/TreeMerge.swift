import CLinux
import Glibc
import Images
import Platform

/// Copies files into a tree that has others already, as `COPY` does: directories are merged, a link to a directory is followed and stays,
/// and everything else is replaced. Blocks.
package final class TreeMerge {
    /// How the copies differ from their originals.
    package struct Changes {
        /// Nil keeps the original's.
        var owner: (user: UInt32, group: UInt32)?
        /// Nil keeps the original's.
        var mode: ModeChange?
        var selection: FileSelection
        /// Whether files that are there already are replaced. If not, the copy fails.
        var replaces: Bool

        package init(
            owner: (user: UInt32, group: UInt32)? = nil, mode: ModeChange? = nil,
            selection: FileSelection = FileSelection(), replaces: Bool = true
        ) {
            self.owner = owner
            self.mode = mode
            self.selection = selection
            self.replaces = replaces
        }

        /// The permission bits for the copy of a file with this `st_mode`.
        func permissions(for original: mode_t) -> mode_t { mode?.applied(to: original) ?? original & 0o7777 }
    }

    private struct File: Hashable {
        var device: dev_t
        var number: ino_t
    }

    /// A directory that is copied into.
    private struct Place: ~Copyable {
        let descriptor: Descriptor
        /// A link has led there.
        let isLinked: Bool
    }

    private static let chunkBytes = 1 << 20

    private let tree: FileTree
    private let changes: Changes
    /// The first copy of each file that has several names.
    private var copies: [File: [FileTree.Name]] = [:]

    package init(into tree: consuming FileTree, _ changes: Changes) {
        self.tree = tree
        self.changes = changes
    }

    // MARK: Sources

    /// Copies a file under a name, or what is in a directory into the directory of that name.
    package func copy(_ source: Int32, to target: [FileTree.Name]) throws {
        var status = stat()
        try checked(fstat(source, &status), "fstat")
        let created = changes.owner ?? (0, 0)
        guard status.st_mode & S_IFMT == S_IFDIR else {
            // A link in the place is followed, so that it stays.
            let place = try tree.resolved(target[...]) ?? target
            guard let name = place.last else { throw Self.conflict("cannot copy a file over the directory", []) }
            let parent = try tree.directory(place.dropLast(), owner: created)
            return try copyFile(source, status, in: parent.rawValue, name, place)
        }
        let isNew = try tree.status(target[...]) == nil
        let directory = try tree.directory(target[...], owner: created)
        try copyMembers(of: source, into: directory.rawValue, target, [])
        // Only the content is copied: the target does not get the owner and mode of the source.
        if isNew { try checked(fchmod(directory.rawValue, changes.permissions(for: S_IFDIR | 0o755)), "fchmod") }
    }

    /// Writes a file.
    package func write(_ content: [UInt8], to target: [FileTree.Name]) throws {
        let place = try tree.resolved(target[...]) ?? target
        guard let name = place.last else { throw Self.conflict("cannot copy a file over the directory", []) }
        let parent = try tree.directory(place.dropLast(), owner: changes.owner ?? (0, 0))
        let file = try create(name, in: parent.rawValue, place)
        try Files.write(file.rawValue, content, FileTree.text(name))
        let owner = changes.owner ?? (0, 0)
        try checked(fchown(file.rawValue, owner.user, owner.group), "fchown")
        try checked(fchmod(file.rawValue, changes.permissions(for: S_IFREG | 0o644)), "fchmod")
    }

    private static func conflict(_ text: String, _ path: [FileTree.Name]) -> EngineError {
        EngineError(.invalid, "\(text) /\(path.map(FileTree.text).joined(separator: "/"))")
    }

    // MARK: Directories

    private func copyMembers(of source: Int32, into target: Int32, _ path: [FileTree.Name], _ relative: [UInt8]) throws
    {
        for member in try changes.selection.members(of: source, at: relative) {
            try copyMember(member.name, of: source, into: target, path + [member.name], member.path)
        }
    }

    private func copyMember(
        _ name: FileTree.Name, of source: Int32, into target: Int32, _ path: [FileTree.Name], _ relative: [UInt8]
    ) throws {
        var status = stat()
        try checked(fstatat(source, name, &status, AT_SYMLINK_NOFOLLOW), "fstatat", FileTree.text(name))
        let flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC
        switch status.st_mode & S_IFMT {
        case S_IFDIR:
            let from = Descriptor(owning: try checked(openat(source, name, flags), "openat", FileTree.text(name)))
            let to = try directory(name, in: target, path)
            try copyMembers(of: from.rawValue, into: to.descriptor.rawValue, path, relative)
            let owner = changes.owner ?? (status.st_uid, status.st_gid)
            if !to.isLinked { try describe(from.rawValue, status, to.descriptor.rawValue, owner) }
        case S_IFREG:
            let from = Descriptor(owning: try checked(openat(source, name, flags), "openat", FileTree.text(name)))
            try copyFile(from.rawValue, status, in: target, name, path)
        case S_IFSOCK: return
        default: try copyNode(name, status, of: source, in: target, path)
        }
    }

    /// Opens the directory of that name, or the one that a link leads to; makes it where there is nothing.
    private func directory(
        _ name: FileTree.Name, in parent: Int32, _ path: [FileTree.Name]
    ) throws -> Place {
        let flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC
        var status = stat()
        if fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW) == 0, status.st_mode & S_IFMT != S_IFDIR {
            guard status.st_mode & S_IFMT == S_IFLNK, let found = try? tree.open(path[...], O_RDONLY | O_DIRECTORY)
            else {
                throw Self.conflict("cannot copy a directory over the file", path)
            }
            return Place(descriptor: found, isLinked: true)
        }
        if mkdirat(parent, name, 0o700) != 0, errno != EEXIST || !changes.replaces {
            throw SystemError.last("cannot create directory", FileTree.text(name))
        }
        let made = try checked(openat(parent, name, flags), "openat", FileTree.text(name))
        return Place(descriptor: Descriptor(owning: made), isLinked: false)
    }

    // MARK: Files

    /// Makes room for a file and opens it.
    private func create(
        _ name: FileTree.Name, in parent: Int32, _ path: [FileTree.Name]
    ) throws -> Descriptor {
        try makeRoom(name, in: parent, path)
        let flags = O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC
        return Descriptor(owning: try checked(openat(parent, name, flags, 0o600), "cannot create", FileTree.text(name)))
    }

    private func makeRoom(_ name: FileTree.Name, in parent: Int32, _ path: [FileTree.Name]) throws {
        // Creating it fails if there is something.
        if !changes.replaces { return }
        if unlinkat(parent, name, 0) == 0 || errno == ENOENT { return }
        guard errno == EISDIR || errno == EPERM else { throw SystemError.last("cannot replace", FileTree.text(name)) }
        throw Self.conflict("cannot copy a file over the directory", path)
    }

    private func copyFile(
        _ source: Int32, _ status: stat, in parent: Int32, _ name: FileTree.Name, _ path: [FileTree.Name]
    ) throws {
        if status.st_nlink > 1 {
            let file = File(device: status.st_dev, number: status.st_ino)
            if let first = copies[file], let firstName = first.last {
                let directory = try tree.open(first.dropLast(), O_RDONLY | O_DIRECTORY)
                try makeRoom(name, in: parent, path)
                try checked(linkat(directory.rawValue, firstName, parent, name, 0), "linkat", FileTree.text(name))
                return
            }
            copies[file] = path
        }
        let copy = try create(name, in: parent, path)
        for extent in try FileData.extents(of: source, size: Int64(status.st_size)) {
            try checked(Int(lseek(source, off_t(extent.lowerBound), SEEK_SET)), "lseek")
            try checked(Int(lseek(copy.rawValue, off_t(extent.lowerBound), SEEK_SET)), "lseek")
            var left = Int(extent.count)
            while left > 0 {
                let bytes = try Files.read(source, upTo: min(Self.chunkBytes, left), FileTree.text(name))
                if bytes.isEmpty { break }
                try Files.write(copy.rawValue, bytes, FileTree.text(name))
                left -= bytes.count
            }
        }
        try checked(ftruncate(copy.rawValue, status.st_size), "ftruncate", FileTree.text(name))
        try describe(source, status, copy.rawValue, changes.owner ?? (status.st_uid, status.st_gid))
    }

    /// A link, a device or a fifo.
    private func copyNode(
        _ name: FileTree.Name, _ status: stat, of source: Int32, in parent: Int32, _ path: [FileTree.Name]
    ) throws {
        try makeRoom(name, in: parent, path)
        if status.st_mode & S_IFMT == S_IFLNK {
            var link = [CChar](repeating: 0, count: Int(PATH_MAX) + 1)
            let count = try checked(readlinkat(source, name, &link, Int(PATH_MAX)), "readlinkat", FileTree.text(name))
            link[count] = 0
            try checked(symlinkat(link, parent, name), "symlinkat", FileTree.text(name))
        } else {
            try checked(mknodat(parent, name, status.st_mode, status.st_rdev), "mknodat", FileTree.text(name))
            try checked(fchmodat(parent, name, changes.permissions(for: status.st_mode), 0), "fchmodat")
        }
        let owner = changes.owner ?? (status.st_uid, status.st_gid)
        try checked(fchownat(parent, name, owner.user, owner.group, AT_SYMLINK_NOFOLLOW), "fchownat")
        utimensat(parent, name, [status.st_mtim, status.st_mtim], AT_SYMLINK_NOFOLLOW)
    }

    /// The owner first: chown(2) takes set-id bits and capabilities away.
    private func describe(
        _ source: Int32, _ status: stat, _ copy: Int32, _ owner: (user: UInt32, group: UInt32)
    ) throws {
        try checked(fchown(copy, owner.user, owner.group), "fchown")
        try checked(fchmod(copy, changes.permissions(for: status.st_mode)), "fchmod")
        for (name, value) in FileAttributes.of(source) { _ = fsetxattr(copy, name, value, value.count, 0) }
        futimens(copy, [status.st_mtim, status.st_mtim])
    }
}
