package import DockerAPI
import Glibc
import Platform

/// Decides which files below a directory are copied. The copy and its cache key both use it, so they see the same files. Blocks.
package struct FileSelection {
    /// An entry of a directory.
    package struct Member {
        package var name: FileTree.Name
        /// Relative to the directory that is copied.
        package var path: [UInt8]
    }

    private static let depthLimit = 1_000

    /// Nil includes every file.
    package var included: PathPattern?
    private let excluded: IgnoreList

    package init(excluded: IgnoreList = IgnoreList()) { self.excluded = excluded }

    /// The entries of an open directory that are selected or have a selected file below them, sorted by name.
    ///
    /// - Parameter path: of the directory; empty for the top.
    package func members(of directory: Int32, at path: [UInt8]) throws -> [Member] {
        try Self.entries(of: directory, at: path).filter { try contains($0, in: directory) }
    }

    private static func entries(of directory: Int32, at path: [UInt8]) throws -> [Member] {
        guard path.count(where: { $0 == 0x2F }) < depthLimit else { throw SystemError(errno: ELOOP, call: "open") }
        return try Files.names(in: directory).map { name in
            Member(name: name, path: (path.isEmpty ? [] : path + [0x2F]) + FileTree.bytes(name))
        }
    }

    private func contains(_ member: Member, in directory: Int32) throws -> Bool {
        let isIncluded = included?.matchesPathOrParent(member.path) ?? true
        let isExcluded = excluded.ignores(member.path)
        if isIncluded, !isExcluded { return true }
        guard isIncluded || included?.mayMatch(below: member.path) == true,
            !isExcluded || excluded.mayKeep(below: member.path)
        else { return false }
        let opened = openat(directory, member.name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        if opened < 0, errno == ENOTDIR || errno == ELOOP { return false }
        let child = Descriptor(owning: try checked(opened, "openat", FileTree.text(member.name)))
        for entry in try Self.entries(of: child.rawValue, at: member.path) {
            if try contains(entry, in: child.rawValue) { return true }
        }
        return false
    }
}
