import CArchive
import CLinux
import Glibc
public import Platform

/// A path in a container as users of `docker cp` write it: a slash or `/.` at the end says that a directory is meant.
public struct ContainerPath: Sendable {
    let components: [[CChar]]
    let isDirectory: Bool
    /// The name of the last part in answers and archives: `/` for the root, `.` if the path ends so.
    public let name: String
    /// Without `.`, `..` and needless slashes.
    public let text: String

    /// Nil if the path means a directory itself.
    var lastName: [CChar]? { isDirectory ? nil : components.last }

    public init(_ path: String) throws(ImageError) {
        var parts: [Substring.UTF8View] = []
        let all = path.utf8.split(separator: UInt8(ascii: "/"))
        for part in all {
            if part.elementsEqual(".".utf8) { continue }
            if part.elementsEqual("..".utf8) { _ = parts.popLast() } else { parts.append(part) }
        }
        text = "/" + parts.map { String(Substring($0)) }.joined(separator: "/")
        components = try ArchivePath(Array(text.utf8)).components
        let endsInDot = all.last?.elementsEqual(".".utf8) == true
        isDirectory = endsInDot || parts.isEmpty || path.utf8.last == UInt8(ascii: "/")
        name = endsInDot ? "." : parts.last.map { String(Substring($0)) } ?? "/"
    }
}

/// The status of a file in a container (Engine API, `X-Docker-Container-Path-Stat`).
public struct ContainerPathStatus: Sendable {
    public var name: String
    public var size: Int64
    /// As stat(2) has it.
    public var mode: UInt32
    public var modified: Timestamp
    /// Where a symbolic link leads, as a path from the container's root; empty for others.
    public var linkTarget = ""

    public var isDirectory: Bool { mode & S_IFMT == S_IFDIR }
}

extension RootDirectory {
    /// Links that are followed on the way (path_resolution(7)).
    private static let linkLimit = 40

    /// The directory that holds the last part of a path, or the one that the path means.
    private func directory(of path: ContainerPath) throws -> Descriptor {
        let components = path.isDirectory ? path.components[...] : path.components.dropLast()
        return try open(components, flags: O_RDONLY | O_DIRECTORY)
    }

    /// The status of a file; a link at the end is not followed.
    ///
    /// - Throws: `SystemError` with ENOENT or ENOTDIR where nothing is.
    public func status(of path: ContainerPath) throws -> ContainerPathStatus {
        let directory = try directory(of: path)
        var status = stat()
        if let name = path.lastName {
            try checked(
                fstatat(directory.rawValue, name, &status, AT_SYMLINK_NOFOLLOW), "stat", path.text)
        } else {
            try checked(fstat(directory.rawValue, &status), "stat", path.text)
        }
        var result = ContainerPathStatus(
            name: path.name, size: Int64(status.st_size), mode: status.st_mode,
            modified: Timestamp(
                seconds: Int64(status.st_mtim.tv_sec), nanoseconds: Int32(truncatingIfNeeded: status.st_mtim.tv_nsec)))
        if status.st_mode & S_IFMT == S_IFLNK { result.linkTarget = try target(path.components) }
        return result
    }

    /// The first entries of the directory that a path means, by their names. Links are not followed.
    public func entries(of path: ContainerPath, limit: Int) throws -> [ContainerPathStatus] {
        let directory = try open(path.components[...], flags: O_RDONLY | O_DIRECTORY)
        return try Files.names(in: directory.rawValue).prefix(limit).compactMap { name in
            var status = stat()
            // It may have been removed since.
            guard fstatat(directory.rawValue, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else { return nil }
            return ContainerPathStatus(
                name: Images.text(name), size: Int64(status.st_size), mode: status.st_mode,
                modified: Timestamp(seconds: Int64(status.st_mtim.tv_sec)))
        }
    }

    /// The file system that takes no writes.
    public enum ReadOnlyPart: Sendable {
        /// The root directory's own.
        case root
        /// One that is mounted below it.
        case mount
    }

    /// Finds out whether the directory that a path means is read-only, wherever links lead; nil if files can be put there.
    public func readOnlyPart(at path: ContainerPath) throws -> ReadOnlyPart? {
        let directory = try directory(of: path)
        var volume = statvfs()
        try checked(fstatvfs(directory.rawValue, &volume), "fstatvfs", path.text)
        guard volume.f_flag & UInt(ST_RDONLY) != 0 else { return nil }
        var (own, found) = (stat(), stat())
        try checked(fstat(descriptor.rawValue, &own), "stat", "/")
        try checked(fstat(directory.rawValue, &found), "stat", path.text)
        return own.st_dev == found.st_dev ? .root : .mount
    }

    /// Follows all links, as text: for people. Nothing is opened by it.
    private func target(_ components: [[CChar]]) throws -> String {
        var (left, done, links) = (Array(components.reversed()), [[CChar]](), 0)
        while let next = left.popLast() {
            let name = Images.text(next)
            if name == "." || name.isEmpty { continue }
            if name == ".." {
                _ = done.popLast()
                continue
            }
            var link = [CChar](repeating: 0, count: Int(PATH_MAX))
            var count = -1
            if let parent = try? open(done[...], flags: CL_O_PATH | O_DIRECTORY) {
                count = readlinkat(parent.rawValue, next, &link, link.count)
            }
            guard count > 0 else {
                done.append(next)
                continue
            }
            links += 1
            guard links <= Self.linkLimit else { throw SystemError(errno: ELOOP, call: "readlink", subject: name) }
            if link[0] == CChar(bitPattern: UInt8(ascii: "/")) { done = [] }
            left += link[..<count].split(separator: CChar(bitPattern: UInt8(ascii: "/"))).reversed().map {
                Array($0) + [0]
            }
        }
        return "/" + done.map(Images.text).joined(separator: "/")
    }

    /// Opens the place of a mount. What is missing is made: directories, or an empty file.
    public func openMountPoint(_ path: String, isDirectory: Bool) throws -> Descriptor {
        let components = try ContainerPath(path).components
        if let found = try? open(components[...], flags: CL_O_PATH) { return found }
        if isDirectory { return try directory(components[...]) }
        let parent = try directory(components.dropLast())
        if let name = components.last {
            let made = openat(parent.rawValue, name, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o644)
            close(try checked(made, "openat", path))
        }
        return try open(components[...], flags: CL_O_PATH)
    }

    /// Writes what is there, with all below it, as a tar archive whose members begin with the path's last part.
    public func archive(_ path: ContainerPath, _ put: ([UInt8]) throws -> Void) throws {
        let directory = try directory(of: path)
        try TreeArchive.write(path.lastName, in: directory.rawValue, as: Array(path.name.utf8), users: users, put)
    }

    /// Writes all that is in here as a tar archive, without the directory itself.
    public func archiveContent(_ put: ([UInt8]) throws -> Void) throws {
        let directory = try open([], flags: O_RDONLY | O_DIRECTORY)
        try TreeArchive.write(nil, in: directory.rawValue, as: [], users: users, put)
    }

    /// How an archive is unpacked into a container.
    public struct Unpacking: Sendable {
        /// Refuses to put a directory in the place of something else, or the other way round.
        public var keepsKinds = false
        /// Owner of all unpacked files; nil keeps the owners of the archive.
        public var owner: (user: UInt32, group: UInt32)?

        public init() {}
    }

    /// Unpacks a tar archive, compressed or not, into the directory that a path means. Links in the way are followed in here.
    ///
    /// - Parameter next: gives the archive's bytes, and an empty piece at its end.
    public func unpack(
        into path: ContainerPath, _ unpacking: Unpacking, _ next: @escaping () throws -> [UInt8]
    ) throws {
        try withPlainNames {
            let subject = "the archive"
            var reader = try ArchiveReader(pieces: PieceSource(next), subject: subject)
            let extractor = try ContainerExtractor(
                into: self, below: path.components, unpacking, subject: subject)
            try extractor.extract(&reader)
        }
    }
}
