import CLinux
import Engine
import Glibc
import Images
import Platform

/// Writes the files that a client sends into a folder: first their descriptions come, then the content of those that are asked for, several
/// at a time. Blocks.
///
/// Source: tonistiigi/fsutil, receive.go.
struct FileReceiver: ~Copyable {
    enum Limits {
        static let files = 1_000_000
        /// Paths, links and attributes of all files.
        static let descriptionBytes = 512 << 20
        /// Files whose content comes at the same time. Clients send four.
        static let open = 64
        /// Bytes between two counts.
        static let report: Int64 = 1 << 20
    }

    /// A file whose content comes in.
    private final class OpenFile {
        let descriptor: Int32

        init(owning descriptor: Int32) { self.descriptor = descriptor }

        deinit { _ = Glibc.close(descriptor) }
    }

    /// A name in an open directory.
    private struct Place: ~Copyable {
        let parent: Descriptor
        let name: FileTree.Name
    }

    private let tree: FileTree
    private let limit: Int64
    private let count: (Int64) -> Void
    private let answer: (FilePacket) -> Void
    private var files: [SyncedFile] = []
    private var directories: Set<[UInt8]> = [[]]
    private var open: [UInt32: OpenFile] = [:]
    /// Files whose content was requested and is not complete.
    private var awaited: Set<UInt32> = []
    private var received: Int64 = 0
    private var described = 0
    private var reported: Int64 = 0

    /// - Parameter answer: sends a packet to the client, without waiting.
    init(
        _ tree: consuming FileTree, limit: Int64, count: @escaping (Int64) -> Void,
        answer: @escaping (FilePacket) -> Void
    ) {
        self.tree = tree
        self.limit = limit
        self.count = count
        self.answer = answer
    }

    /// Answers how many bytes have come.
    ///
    /// - Parameter next: gives the client's next packet; nothing at the end.
    mutating func run(_ next: () throws -> [UInt8]) throws -> Int64 {
        var hasList = false
        while !hasList || !awaited.isEmpty {
            let packet = try Self.packet(next)
            switch packet.kind {
            case .file:
                guard !hasList else { throw Self.unexpected }
                if let file = packet.file { try add(file) } else { hasList = true }
            case .data: try write(packet)
            case .request, .end, .failure: throw Self.unexpected
            }
        }
        for file in files.reversed() where file.kind == .directory { try setTime(of: file) }
        answer(FilePacket(.end))
        guard try Self.packet(next).kind == .end else { throw Self.unexpected }
        return received
    }

    private static let unexpected = EngineError(
        .invalid, "the client sent an unexpected message during a file transfer")

    private static func packet(_ next: () throws -> [UInt8]) throws -> FilePacket {
        let message = try next()
        guard !message.isEmpty else { throw EngineError(.invalid, "the client has ended the transfer of files") }
        let packet = try FilePacket(message)
        if packet.kind == .failure {
            throw EngineError(
                .invalid, "the client cannot send its files: \(String(decoding: packet.data, as: UTF8.self))")
        }
        return packet
    }

    // MARK: Descriptions

    /// Makes a file, and asks for its content if it has any.
    private mutating func add(_ file: SyncedFile) throws {
        guard files.count < Limits.files else { throw EngineError(.invalid, "more than \(Limits.files) files") }
        described += file.path.count + file.link.count
        for (name, value) in file.attributes { described += name.utf8.count + value.count }
        guard described <= Limits.descriptionBytes else {
            throw EngineError(.invalid, "paths and attributes of more than \(Limits.descriptionBytes) bytes")
        }
        let id = UInt32(files.count)
        files.append(file)
        let place = try location(of: file.path)
        switch file.kind {
        case .directory:
            try checked(mkdirat(place.parent.rawValue, place.name, 0o700), "mkdirat", FileTree.text(place.name))
            directories.insert(file.path)
            let made = try tree.open(FileTree.names(file.path)[...], O_RDONLY | O_DIRECTORY)
            try describe(made.rawValue, file)
        case .symbolicLink:
            let target = file.link.map { CChar(bitPattern: $0) } + [0]
            guard !file.link.isEmpty, !file.link.contains(0) else { throw Self.unexpected }
            try checked(symlinkat(target, place.parent.rawValue, place.name), "symlinkat", FileTree.text(place.name))
            Self.setTime(file, place.parent.rawValue, place.name)
        case .file where !file.link.isEmpty:
            let other = try location(of: file.link)
            try checked(
                linkat(other.parent.rawValue, other.name, place.parent.rawValue, place.name, 0), "linkat",
                FileTree.text(place.name))
        case .file:
            let flags = O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC
            let made = Descriptor(
                owning: try checked(
                    openat(place.parent.rawValue, place.name, flags, 0o600), "openat", FileTree.text(place.name)))
            // An empty one is done, and so is one of a size that nobody knows how to ask for.
            guard file.size == 0 else {
                awaited.insert(id)
                return answer(FilePacket(.request, id: id))
            }
            try finish(made.rawValue, file)
        case .fifo, .blockDevice, .characterDevice: try makeNode(file, place.parent.rawValue, place.name)
        // Nobody listens there.
        case .socket, .other: break
        }
    }

    /// The directory of a path, which came before it, and the name in there.
    private func location(of path: [UInt8]) throws -> Place {
        let parts = path.split(separator: 0x2F, omittingEmptySubsequences: false)
        let isUsual = parts.allSatisfy { !$0.isEmpty && !$0.elementsEqual([0x2E]) && !$0.elementsEqual([0x2E, 0x2E]) }
        let above = Array(parts.dropLast().joined(separator: [0x2F]))
        guard isUsual, !path.contains(0), let name = parts.last, directories.contains(above) else {
            throw EngineError(
                .invalid, "the client sent the invalid path \(String(decoding: path.prefix(200), as: UTF8.self))")
        }
        let parent = try tree.open(FileTree.names(above)[...], O_RDONLY | O_DIRECTORY)
        return Place(parent: parent, name: name.map { CChar(bitPattern: $0) } + [0])
    }

    private func makeNode(_ file: SyncedFile, _ parent: Int32, _ name: FileTree.Name) throws {
        // As mknod(2) has them; two C modules define the names.
        let types: [SyncedFile.Kind: UInt32] = [.fifo: 0o010000, .blockDevice: 0o060000, .characterDevice: 0o020000]
        let device = file.kind == .fifo ? 0 : cl_makedev(file.device.major, file.device.minor)
        // It would mean that the file is not there.
        if file.kind == .characterDevice, device == 0 { throw EngineError(.invalid, "the device 0:0 cannot be copied") }
        let mode = (types[file.kind] ?? 0) | file.permissions
        try checked(mknodat(parent, name, mode, dev_t(device)), "mknodat", FileTree.text(name))
        try checked(fchmodat(parent, name, file.permissions, 0), "fchmodat", FileTree.text(name))
        Self.setTime(file, parent, name)
    }

    // MARK: Content

    private mutating func write(_ packet: FilePacket) throws {
        guard awaited.contains(packet.id) else { throw Self.unexpected }
        let file = files[Int(packet.id)]
        let target = try open[packet.id] ?? begin(packet.id)
        guard !packet.data.isEmpty else {
            try finish(target.descriptor, file)
            open[packet.id] = nil
            awaited.remove(packet.id)
            return
        }
        received += Int64(packet.data.count)
        guard received <= limit else { throw EngineError(.invalid, "the files have more than \(limit) bytes") }
        try Files.write(target.descriptor, packet.data)
        if received - reported >= Limits.report {
            reported = received
            count(received)
        }
    }

    private mutating func begin(_ id: UInt32) throws -> OpenFile {
        guard open.count < Limits.open else { throw Self.unexpected }
        let place = try location(of: files[Int(id)].path)
        let flags = O_WRONLY | O_NOFOLLOW | O_CLOEXEC
        let file = OpenFile(
            owning: try checked(openat(place.parent.rawValue, place.name, flags), "openat", FileTree.text(place.name)))
        open[id] = file
        return file
    }

    private func finish(_ descriptor: Int32, _ file: SyncedFile) throws {
        try describe(descriptor, file)
        futimens(descriptor, [Self.time(file), Self.time(file)])
    }

    private func describe(_ descriptor: Int32, _ file: SyncedFile) throws {
        try checked(fchmod(descriptor, file.permissions), "fchmod")
        for (name, value) in file.attributes where FileAttributes.isKept(name) {
            if fsetxattr(descriptor, name, value, value.count, 0) != 0, errno != ENOTSUP {
                throw SystemError.last("fsetxattr", name)
            }
        }
    }

    // MARK: Times

    private static func time(_ file: SyncedFile) -> timespec {
        let billion: Int64 = 1_000_000_000
        let (seconds, rest) = file.modified.quotientAndRemainder(dividingBy: billion)
        if rest >= 0 { return timespec(tv_sec: Int(seconds), tv_nsec: Int(rest)) }
        return timespec(tv_sec: Int(seconds - 1), tv_nsec: Int(rest + billion))
    }

    private static func setTime(_ file: SyncedFile, _ parent: Int32, _ name: FileTree.Name) {
        utimensat(parent, name, [time(file), time(file)], AT_SYMLINK_NOFOLLOW)
    }

    /// Of a directory, once nothing more is made in it.
    private func setTime(of file: SyncedFile) throws {
        let place = try location(of: file.path)
        Self.setTime(file, place.parent.rawValue, place.name)
    }
}
