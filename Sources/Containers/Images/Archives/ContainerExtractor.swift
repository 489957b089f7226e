import CArchive
import CLinux
import Glibc
import Platform

/// Unpacks the files of `docker cp` into a container. Members may lead out of the target by the container's links, but not out of the
/// container.
final class ContainerExtractor {
    private let root: RootDirectory
    private let writer: MemberWriter
    private let keepsKinds: Bool
    /// Where in the root the archive is unpacked.
    private let prefix: [[CChar]]
    /// The directory of the last entry: archives list siblings together.
    private var parentComponents: [[CChar]]
    private var parent: Descriptor
    private var directoryTimes: [([[CChar]], timespec)] = []

    init(
        into container: borrowing RootDirectory, below prefix: [[CChar]], _ unpacking: RootDirectory.Unpacking,
        subject: String
    ) throws {
        root = try RootDirectory(copying: container)
        parent = try root.open(prefix[...], flags: CL_O_PATH | O_DIRECTORY)
        parentComponents = prefix
        // They may be as large as the container's disk.
        var limits = MemberWriter.Limits()
        limits.entries = 100_000_000
        limits.bytes = .max
        writer = MemberWriter(limits: limits, subject: subject, owner: unpacking.owner, users: container.users)
        keepsKinds = unpacking.keepsKinds
        self.prefix = prefix
    }

    /// Unpacks all members.
    func extract(_ reader: inout ArchiveReader) throws {
        var entries = 0
        while let entry = try reader.next() {
            entries += 1
            guard entries <= writer.limits.entries else {
                throw ImageError(.tooLarge, "\(writer.subject) holds more than \(writer.limits.entries) members")
            }
            try place(entry, &reader)
        }
        for (components, time) in directoryTimes.reversed() {
            // A later member may have replaced it.
            guard let directory = try? root.open(components[...], flags: O_RDONLY | O_DIRECTORY) else { continue }
            writer.setTime(directory.rawValue, time)
        }
    }

    private func place(_ entry: ArchiveEntry, _ reader: inout ArchiveReader) throws {
        let relative = try ArchivePath(entry.path).components
        let components = prefix + relative
        // The member `.` is the target directory, which keeps its owner and mode, as in Docker.
        guard let name = relative.last else { return }
        try enter(components.dropLast())
        if keepsKinds { try checkKind(entry, name) }
        if entry.kind == .directory { return try placeDirectory(entry, name, components) }
        if entry.kind == .other { return }
        try refuseMountPoint(name)
        if unlinkat(parent.rawValue, name, 0) != 0, errno != ENOENT {
            // Only an empty directory gives way: what is below may be mounted from elsewhere.
            try checked(unlinkat(parent.rawValue, name, Int32(AT_REMOVEDIR)), "cannot replace", text(name))
        }
        if entry.kind == .hardLink { return try placeHardLink(entry, name) }
        try writer.make(entry, name, in: parent.rawValue, &reader)
    }

    /// Refuses a mounted file. The kernel allows its removal from another mount namespace, which detaches the mount.
    private func refuseMountPoint(_ name: [CChar]) throws {
        let opened = cl_openat2(
            parent.rawValue, name, UInt64(CL_O_PATH | O_NOFOLLOW | O_CLOEXEC), 0, UInt64(RESOLVE_NO_XDEV))
        if opened >= 0 {
            close(opened)
        } else if errno == EXDEV {
            throw ImageError(
                .invalid,
                "\(text(name)) is mounted into the container, and cannot be replaced. Change its source instead")
        }
    }

    private func checkKind(_ entry: ArchiveEntry, _ name: [CChar]) throws {
        var status = stat()
        guard fstatat(parent.rawValue, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else { return }
        let isDirectory = status.st_mode & S_IFMT == S_IFDIR
        if isDirectory == (entry.kind == .directory) { return }
        throw ImageError(
            .invalid,
            isDirectory
                ? "cannot overwrite directory \"\(text(name))\" with non-directory"
                : "cannot overwrite non-directory \"\(text(name))\" with directory")
    }

    private func enter(_ components: ArraySlice<[CChar]>) throws {
        if components.elementsEqual(parentComponents) { return }
        parent = try root.directory(components)
        parentComponents = Array(components)
    }

    private func placeDirectory(_ entry: ArchiveEntry, _ name: [CChar], _ components: [[CChar]]) throws {
        var status = stat()
        if fstatat(parent.rawValue, name, &status, AT_SYMLINK_NOFOLLOW) == 0, status.st_mode & S_IFMT != S_IFDIR {
            try refuseMountPoint(name)
            try checked(unlinkat(parent.rawValue, name, 0), "unlinkat", text(name))
        }
        let directory = try makeDirectory(name, in: parent.rawValue)
        try writer.describe(directory.rawValue, entry)
        directoryTimes.append((components, entry.modified))
    }

    private func placeHardLink(_ entry: ArchiveEntry, _ name: [CChar]) throws {
        let target = prefix + (try ArchivePath(entry.linkTarget).components)
        guard let targetName = target.last else {
            throw ImageError(.invalid, "\(writer.subject) holds a hard link to a missing file")
        }
        let directory = try root.directory(target.dropLast(), making: false)
        try checked(linkat(directory.rawValue, targetName, parent.rawValue, name, 0), "linkat", text(name))
    }
}

/// Opens the directory of that name, which is made where there is none. A link is not followed.
func makeDirectory(_ name: [CChar], in parent: Int32) throws(SystemError) -> Descriptor {
    if mkdirat(parent, name, 0o700) != 0, errno != EEXIST { throw SystemError.last("mkdirat", text(name)) }
    let flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC
    return Descriptor(owning: try checked(openat(parent, name, flags), "openat", text(name)))
}
