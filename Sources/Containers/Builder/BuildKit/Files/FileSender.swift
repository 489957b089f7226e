import CLinux
import Engine
import GRPC
import Glibc
import Platform

/// Sends the files of a folder to a client: their descriptions first, then the content of those that it asks for.
///
/// Source: tonistiigi/fsutil, send.go.
struct FileSender: Sendable {
    private static let pieceBytes = 64 << 10
    private static let depthLimit = 1_000

    let path: String
    let call: GRPCCall

    func run() async throws {
        let path = path
        let files = try await runOnThread(named: "build-output") {
            var files: [SyncedFile] = []
            let folder = try Files.open(path, O_RDONLY | O_DIRECTORY)
            try Self.list(folder.rawValue, [], into: &files)
            return files
        }
        for file in files {
            var packet = FilePacket(.file)
            packet.file = file
            try await call.send(packet.encoded)
        }
        try await call.send(FilePacket(.file).encoded)
        while let message = try await call.receive() {
            let packet = try FilePacket(message)
            switch packet.kind {
            case .request where files.indices.contains(Int(packet.id)):
                try await send(files[Int(packet.id)], packet.id)
            case .end: return try await call.send(FilePacket(.end).encoded)
            case .failure:
                throw EngineError(
                    .invalid, "the client cannot keep the files: \(String(decoding: packet.data, as: UTF8.self))")
            default: throw EngineError(.invalid, "the client sent an unexpected message during a file transfer")
            }
        }
    }

    private func send(_ file: SyncedFile, _ id: UInt32) async throws {
        let path = path
        let pieces = ThreadedPieces(named: "build-output") { put in
            let opened = try FileTree(path).open(FileTree.names(file.path)[...], O_RDONLY | O_NOFOLLOW)
            while case let bytes = try Files.read(opened.rawValue, upTo: Self.pieceBytes), !bytes.isEmpty {
                try put(bytes)
            }
        }
        var packet = FilePacket(.data, id: id)
        for try await piece in pieces {
            packet.data = piece
            try await call.send(packet.encoded)
        }
        try await call.send(FilePacket(.data, id: id).encoded)
    }

    /// All below an open directory, each directory before what is in it, and names in the order of their bytes.
    private static func list(_ directory: Int32, _ above: [UInt8], into files: inout [SyncedFile], depth: Int = 0)
        throws
    {
        guard depth < depthLimit else { throw SystemError(errno: ELOOP, call: "openat") }
        let names = try Files.names(in: directory).sorted { left, right in
            left.lexicographicallyPrecedes(right) { UInt8(bitPattern: $0) < UInt8(bitPattern: $1) }
        }
        for name in names {
            var status = stat()
            try checked(fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW), "fstatat", FileTree.text(name))
            var file = SyncedFile()
            file.path = above + name.dropLast().map { UInt8(bitPattern: $0) }
            (file.size, file.permissions) = (Int64(status.st_size), status.st_mode & 0o7777)
            // Like Go's UnixNano, which has no more than 64 bits either.
            file.modified = Int64(status.st_mtim.tv_sec) &* 1_000_000_000 &+ Int64(status.st_mtim.tv_nsec)
            switch status.st_mode & 0o170000 {
            case 0o100000: files.append(file)
            case 0o040000:
                file.mode |= 1 << 31
                files.append(file)
                let opened = Descriptor(
                    owning: try checked(
                        openat(directory, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), "openat",
                        FileTree.text(name)))
                try list(opened.rawValue, file.path + [0x2F], into: &files, depth: depth + 1)
            case 0o120000:
                var target = [CChar](repeating: 0, count: Int(PATH_MAX))
                let count = try checked(readlinkat(directory, name, &target, target.count), "readlinkat")
                file.link = target[..<count].map { UInt8(bitPattern: $0) }
                file.mode |= 1 << 27
                files.append(file)
            // Only root could make devices at the other end.
            default: break
            }
        }
    }
}
