import APIClient
import Glibc
import HTTP
import Model
import Platform

/// Downloads one file from the backup of a volume.
enum BackupGet: Command {
    static let syntax = Syntax(
        path: ["backup", "get"], summary: "Download a file from the backup of a volume",
        positionals: [
            .init("VOLUME", BackupArguments.volume),
            .init("PATH", "The file's path in the volume, or its absolute path in the container"),
            .init(
                "FILE", "New file to write, or - for standard output (default the same name in the current directory)",
                .optional),
        ],
        options: [BackupArguments.backup, BackupRestore.nodeOption],
        notes: ["An existing file is never overwritten. If the path is a directory, the error lists its contents."],
        examples: [.init("clusterctl backup get shop_dumps shop.sql", "Write shop.sql to the current directory")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let path = arguments.positionals[1]
        let backup = try await session.volumeBackup(named: arguments.positionals[0], arguments)
        let body = try await session.engine.open(
            .get, ["cluster", "volume-backups", backup.id, "file"], query: [("path", path)]
        ).body
        let given = arguments.positionals.dropFirst(2).first
        guard given != "-" else { return try await receive(body) { session.console.write($0, to: .output) } }
        let name = String(path.split(byte: "/").last ?? "")
        let destination = given.map { Files.isDirectory($0) ? "\($0)/\(name)" : $0 } ?? name
        guard !Files.exists(destination) else {
            throw Failure("\(destination) exists already", hint: "Give another name as FILE.")
        }
        let temporary = "\(destination).\(Identifier.randomHex(bytes: 6)).tmp"
        do {
            let file = try Files.open(temporary, O_WRONLY | O_CREAT | O_EXCL, mode: 0o600)
            defer { _ = unlink(temporary) }
            try await receive(body) { try Files.write(file.rawValue, $0, temporary) }
            try Files.rename(temporary, to: destination)
        } catch let error as SystemError {
            throw Failure("\(destination): \(error.reason)")
        }
        session.console.line("\(destination) written, from the backup of \(backup.title)")
    }

    private static func receive(_ body: HTTPBody, _ sink: ([UInt8]) throws -> Void) async throws {
        var pieces = body.makeAsyncIterator()
        while true {
            let piece: [UInt8]?
            do { piece = try await pieces.next() } catch {
                throw Failure(
                    "the download was interrupted: \(error)",
                    hint: "Run the command again. 'clusterctl backup verify' shows whether the backup is corrupt.")
            }
            guard let piece else { return }
            try sink(piece)
        }
    }
}
