package import CLinux
import DockerAPI
import Glibc
package import Platform

/// A directory that acts as the root for paths: symbolic links are followed, but never out of it. Paths are bytes. Calls block.
package struct FileTree: ~Copyable {
    /// One component of a path, with its terminating NUL.
    package typealias Name = [CChar]

    private static let pathLimit = 4096

    /// The path of the root on the host.
    package let path: String
    private let root: Descriptor

    package init(_ path: String) throws(SystemError) {
        // If the initializer of a noncopyable type throws, Swift 6.2 releases the members that are already set twice.
        root = try Files.open(path, CL_O_PATH | O_DIRECTORY)
        self.path = path
    }

    /// Splits a path into its components.
    package static func names(_ path: some Collection<UInt8>) -> [Name] {
        CleanPath.parts(path).map { $0.map { CChar(bitPattern: $0) } + [0] }
    }

    /// The bytes of a name without its NUL.
    package static func bytes(_ name: Name) -> [UInt8] { name.dropLast().map { UInt8(bitPattern: $0) } }

    /// A name as text, for messages.
    package static func text(_ name: Name) -> String { String(decoding: bytes(name), as: UTF8.self) }

    private static func joined(_ names: ArraySlice<Name>) -> Name {
        if names.isEmpty { return [0x2E, 0] }
        return Array(names.map { $0.dropLast() }.joined(separator: [0x2F])) + [0]
    }

    /// Opens an existing file with the flags of open(2).
    package func open(_ names: ArraySlice<Name>, _ flags: Int32) throws(SystemError) -> Descriptor {
        let path = Self.joined(names)
        guard path.count <= Self.pathLimit else { throw SystemError(errno: ENAMETOOLONG, call: "open") }
        while true {
            let opened = cl_openat2(
                root.rawValue, path, UInt64(flags | O_CLOEXEC), 0, UInt64(RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS))
            // EAGAIN: something was renamed meanwhile.
            if opened < 0, errno == EINTR || errno == EAGAIN { continue }
            return Descriptor(owning: try checked(opened, "open", Self.text(path)))
        }
    }

    /// Opens a file; nil if it does not exist.
    package func find(_ names: ArraySlice<Name>, _ flags: Int32) throws(SystemError) -> Descriptor? {
        do { return try open(names, flags) } catch {
            if error.errno == ENOENT || error.errno == ENOTDIR { return nil }
            throw error
        }
    }

    /// The status of a file, a link at the end followed; nil if there is none.
    package func status(_ names: ArraySlice<Name>) throws(SystemError) -> stat? {
        guard let found = try find(names, CL_O_PATH) else { return nil }
        var status = stat()
        try checked(fstat(found.rawValue, &status), "fstat")
        return status
    }

    /// Whether the path is a directory or a link to one.
    package func isDirectory(_ names: ArraySlice<Name>) throws(SystemError) -> Bool {
        try status(names).map { $0.st_mode & S_IFMT == S_IFDIR } ?? false
    }

    /// The path without any link, within the tree; nil if there is nothing.
    package func resolved(_ names: ArraySlice<Name>) throws(SystemError) -> [Name]? {
        guard let found = try find(names, CL_O_PATH) else { return nil }
        let (whole, top) = (try Self.place(of: found.rawValue), try Self.place(of: root.rawValue))
        guard whole.starts(with: top) else { throw SystemError(errno: ENOENT, call: "readlink", subject: path) }
        return Self.names(whole.dropFirst(top.count))
    }

    /// The path on the host of something in the tree, without any link.
    package func hostPath(_ names: ArraySlice<Name>) throws(SystemError) -> String? {
        try resolved(names).map { names in "\(path)/" + names.map(Self.text).joined(separator: "/") }
    }

    private static func place(of descriptor: Int32) throws(SystemError) -> [UInt8] {
        var target = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = try checked(readlink("/proc/self/fd/\(descriptor)", &target, target.count), "readlink")
        return target[..<count].map { UInt8(bitPattern: $0) }
    }

    /// Opens a directory, and creates it and its parents if they are missing.
    package func directory(
        _ names: ArraySlice<Name>, owner: (user: UInt32, group: UInt32) = (0, 0)
    ) throws(SystemError) -> Descriptor {
        let flags = O_RDONLY | O_DIRECTORY
        do { return try open(names, flags) } catch {
            guard error.errno == ENOENT, !names.isEmpty else { throw error }
        }
        let parent = try directory(names.dropLast(), owner: owner)
        try checked(mkdirat(parent.rawValue, name(names), 0o700), "cannot create directory", Self.text(name(names)))
        let made = Descriptor(
            owning: try checked(
                openat(parent.rawValue, name(names), flags | O_NOFOLLOW | O_CLOEXEC), "openat", Self.text(name(names))))
        try checked(fchown(made.rawValue, owner.user, owner.group), "fchown")
        try checked(fchmod(made.rawValue, 0o755), "fchmod")
        return made
    }

    private func name(_ names: ArraySlice<Name>) -> Name { names.last ?? [0] }
}
