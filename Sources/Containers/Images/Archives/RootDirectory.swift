import CArchive
import CLinux
import Glibc
public import Platform

/// A directory in which paths from outside are resolved as if it were `/`: neither `..` nor a symbolic link leads out
/// of it (openat2(2) with RESOLVE_IN_ROOT).
public struct RootDirectory: ~Copyable {
    let descriptor: Descriptor
    let path: String
    /// The range in which the owners of the files appear. Archives have the IDs inside it.
    let users: UserRange?

    public init(path: String, users: UserRange? = nil) throws {
        descriptor = Descriptor(
            owning: try checked(Glibc.open(path, CL_O_PATH | O_DIRECTORY | O_CLOEXEC), "open", path))
        self.path = path
        self.users = users
    }

    /// The same directory, with a descriptor of its own.
    init(copying other: borrowing RootDirectory) throws {
        descriptor = Descriptor(
            owning: try checked(fcntl(other.descriptor.rawValue, F_DUPFD_CLOEXEC, 0), "fcntl", other.path))
        path = other.path
        users = other.users
    }

    /// Opens what `components` name; a symbolic link on the way is followed inside the root.
    func open(_ components: ArraySlice<[CChar]>, flags: Int32) throws(SystemError) -> Descriptor {
        let opened = tryOpen(components, flags: flags)
        return Descriptor(owning: try checked(opened, "openat2", text(ArchivePath.join(components))))
    }

    /// As `open`, but answers the bare descriptor, or -1 with errno set.
    private func tryOpen(_ components: ArraySlice<[CChar]>, flags: Int32) -> Int32 {
        let name = ArchivePath.join(components)
        while true {
            let opened = cl_openat2(
                descriptor.rawValue, name, UInt64(flags | O_CLOEXEC), 0,
                UInt64(RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS))
            // EAGAIN: something was renamed meanwhile and the kernel could not be sure (openat2(2)).
            if opened >= 0 || (errno != EINTR && errno != EAGAIN) { return opened }
        }
    }

    /// Opens a directory if no part of its path is a link, and nil otherwise.
    func openDirectly(_ components: ArraySlice<[CChar]>) -> Descriptor? {
        let opened = cl_openat2(
            descriptor.rawValue, ArchivePath.join(components), UInt64(CL_O_PATH | O_DIRECTORY | O_CLOEXEC), 0,
            UInt64(RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS))
        return opened < 0 ? nil : Descriptor(owning: opened)
    }

    /// Opens the directory that `components` name, making what is missing of it with mode 0755.
    func directory(_ components: ArraySlice<[CChar]>, making: Bool = true) throws -> Descriptor {
        let opened = tryOpen(components, flags: CL_O_PATH | O_DIRECTORY)
        if opened >= 0 { return Descriptor(owning: opened) }
        guard errno == ENOENT, making, let name = components.last else {
            throw SystemError.last("openat2", text(ArchivePath.join(components)))
        }
        let parent = try directory(components.dropLast())
        if mkdirat(parent.rawValue, name, 0o755) != 0, errno != EEXIST {
            throw SystemError.last("mkdirat", text(name))
        }
        return try open(components, flags: CL_O_PATH | O_DIRECTORY)
    }

    /// Makes the directory that an absolute path in here names, with all its parents.
    public func makeDirectory(_ path: String) throws {
        let components = try ArchivePath(Array(path.utf8)).components
        _ = try directory(components[...])
    }

    /// Opens the directory that a path in here names, links resolved in here; nil if there is none.
    public func openDirectory(_ path: String) throws -> Descriptor? {
        let components = try ArchivePath(Array(path.utf8)).components
        let opened = tryOpen(components[...], flags: O_RDONLY | O_DIRECTORY)
        if opened < 0, errno == ENOENT || errno == ENOTDIR || errno == ELOOP { return nil }
        return Descriptor(owning: try checked(opened, "openat2", path))
    }

    /// A regular file's bytes, at most `limit` of them; nil if there is no such file.
    public func contents(of path: String, limit: Int) throws -> [UInt8]? {
        let components = try ArchivePath(Array(path.utf8)).components
        let opened = tryOpen(components[...], flags: O_RDONLY | O_NONBLOCK)
        if opened < 0, errno == ENOENT || errno == ENOTDIR || errno == ELOOP { return nil }
        let file = Descriptor(owning: try checked(opened, "openat2", path))
        var status = stat()
        try checked(fstat(file.rawValue, &status), "fstat", path)
        guard status.st_mode & S_IFMT == S_IFREG else { return nil }
        var result: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 16 * 1024)
        while result.count <= limit {
            let count = try checked(read(file.rawValue, &buffer, buffer.count), "read", path)
            if count == 0 { return result }
            result.append(contentsOf: buffer[..<count])
        }
        throw ImageError(.tooLarge, "\(path) is larger than \(limit) bytes")
    }
}
