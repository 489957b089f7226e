import CArchive
import CLinux
import Glibc
import Platform

/// Makes the files that an archive's members describe, each by its name in an open directory, so that no path leads anywhere else.
final class MemberWriter {
    struct Limits: Sendable {
        /// Members of one archive.
        var entries = 1_000_000
        /// Bytes that one archive may unpack to. Holes take none.
        var bytes: Int64 = 64 << 30
        /// Bytes of extended attributes of one member.
        var attributeBytes = 64 * 1024

        init() {}
    }

    /// Zeros that are worth a hole: the block of common file systems.
    private static let holeBytes = 4096

    let limits: Limits
    /// The archive's name in messages.
    let subject: String
    /// Owner of all unpacked files; nil keeps the owners of the archive.
    private let owner: (user: UInt32, group: UInt32)?
    private let users: UserRange?
    /// Bytes of all regular files.
    private(set) var writtenBytes: Int64 = 0

    init(limits: Limits, subject: String, owner: (user: UInt32, group: UInt32)? = nil, users: UserRange? = nil) {
        self.limits = limits
        self.subject = subject
        self.owner = owner
        self.users = users
    }

    /// Makes what is neither a directory nor a hard link. Nothing may have the name.
    func make(_ entry: ArchiveEntry, _ name: [CChar], in parent: Int32, _ reader: inout ArchiveReader) throws {
        switch entry.kind {
        case .file: try makeFile(entry, name, in: parent, &reader)
        case .symbolicLink: try makeSymbolicLink(entry, name, in: parent)
        default: try makeNode(entry, name, in: parent)
        }
    }

    private func makeFile(
        _ entry: ArchiveEntry, _ name: [CChar], in parent: Int32, _ reader: inout ArchiveReader
    ) throws {
        let flags = O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC
        let file = Descriptor(owning: try checked(openat(parent, name, flags, 0o600), "openat", text(name)))
        let descriptor = file.rawValue
        while try reader.withNextBlock({ bytes, offset in try write(bytes, at: offset, to: descriptor) }) != nil {}
        // It may end in a hole.
        try checked(ftruncate(descriptor, off_t(entry.size)), "ftruncate", text(name))
        try describe(descriptor, entry)
        setTime(descriptor, entry.modified)
    }

    private func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64, to file: Int32) throws {
        writtenBytes += Int64(bytes.count)
        guard writtenBytes <= limits.bytes, offset >= 0, offset <= .max - Int64(bytes.count) else {
            throw ImageError(.tooLarge, "\(subject) unpacks to more than \(limits.bytes) bytes")
        }
        if bytes.count >= Self.holeBytes, Self.isZero(bytes) { return }
        var done = 0
        while done < bytes.count, let base = bytes.baseAddress {
            let count = pwrite(file, base + done, bytes.count - done, off_t(offset) + off_t(done))
            if count < 0, errno == EINTR { continue }
            done += try checked(count, "pwrite", subject)
        }
    }

    private static func isZero(_ bytes: UnsafeRawBufferPointer) -> Bool {
        guard let base = bytes.baseAddress, bytes[0] == 0 else { return false }
        // Each byte equals the next one.
        return memcmp(base, base + 1, bytes.count - 1) == 0
    }

    private func makeSymbolicLink(_ entry: ArchiveEntry, _ name: [CChar], in parent: Int32) throws {
        guard !entry.linkTarget.isEmpty, entry.linkTarget.count < ArchivePath.maximumBytes else {
            throw ImageError(.invalid, "\(subject) holds a symbolic link without a usable target")
        }
        let target = entry.linkTarget.map { CChar(bitPattern: $0) } + [0]
        try checked(symlinkat(target, parent, name), "symlinkat", text(name))
        try describeNode(entry, name, in: parent, changingMode: false)
    }

    private func makeNode(_ entry: ArchiveEntry, _ name: [CChar], in parent: Int32) throws {
        let device = entry.kind == .fifo ? 0 : cl_makedev(entry.deviceMajor, entry.deviceMinor)
        if entry.kind == .characterDevice, device == 0 {
            throw ImageError(.invalid, "\(subject) holds the device 0:0, which means a whiteout to overlayfs")
        }
        try checked(mknodat(parent, name, entry.kind.nodeType | entry.mode, dev_t(device)), "mknodat", text(name))
        try describeNode(entry, name, in: parent, changingMode: true)
    }

    /// Owner, mode and attributes of an open file or directory; the owner first, because chown(2) takes set-id bits and
    /// capabilities away.
    func describe(_ descriptor: Int32, _ entry: ArchiveEntry) throws {
        let owner = hostOwner(of: entry)
        try checked(fchown(descriptor, owner.user, owner.group), "fchown", subject)
        try checked(fchmod(descriptor, entry.mode), "fchmod", subject)
        var bytes = 0
        for (name, value) in entry.attributes where FileAttributes.isKept(name) {
            bytes += name.utf8.count + value.count
            guard bytes <= limits.attributeBytes else {
                throw ImageError(.tooLarge, "\(subject) holds a member with too many extended attributes")
            }
            if fsetxattr(descriptor, name, value, value.count, 0) != 0, errno != ENOTSUP {
                throw SystemError.last("fsetxattr", name)
            }
        }
    }

    private func hostOwner(of entry: ArchiveEntry) -> (user: UInt32, group: UInt32) {
        let (user, group) = owner ?? (entry.owner, entry.group)
        return (users?.outside(user) ?? user, users?.outside(group) ?? group)
    }

    private func describeNode(
        _ entry: ArchiveEntry, _ name: [CChar], in parent: Int32, changingMode: Bool
    ) throws {
        let owner = hostOwner(of: entry)
        try checked(fchownat(parent, name, owner.user, owner.group, AT_SYMLINK_NOFOLLOW), "fchownat", text(name))
        if changingMode { try checked(fchmodat(parent, name, entry.mode, 0), "fchmodat", text(name)) }
        utimensat(parent, name, [entry.modified, entry.modified], AT_SYMLINK_NOFOLLOW)
    }

    func setTime(_ descriptor: Int32, _ time: timespec) { futimens(descriptor, [time, time]) }
}
