import Engine
package import HTTP
import Model
import Platform

/// Single files in the backups of volumes.
extension Restic {
    /// A line of `restic ls --json`. The first line describes the snapshot, and has no `path`.
    struct Entry: Decodable {
        let path: String?
        let type: String?
        let size: Int?
    }

    private static let piece = 128 << 10
    private static let namesInMessage = 30

    /// The content of a regular file. It is fetched from the target while the body is read.
    ///
    /// - Parameter path: relative to the saved folder.
    package func file(_ path: String, in snapshotID: String) async throws -> HTTPBody {
        let whole = "/" + Self.root + (path.isEmpty ? "" : "/" + path)
        let listing = try await run(["ls", "--json", "--no-lock", "--", snapshotID, whole]).stdout
        return .stream(length: try Self.size(ofFile: whole, in: listing)) { writer in
            try await dump(whole, in: snapshotID, to: writer)
        }
    }

    /// - Parameter listing: the output of `restic ls --json` for the path.
    /// - Throws: `EngineError` unless the path is a regular file.
    static func size(ofFile path: String, in listing: [UInt8]) throws(EngineError) -> Int {
        let entries = listing.split(separator: 10).lazy.prefix(namesInMessage + 3).compactMap {
            try? JSON.decode(Entry.self, from: Array($0))
        }
        let shown = path.after(bytes: "/\(root)/") ?? "."
        guard let entry = entries.first(where: { $0.path == path }) else {
            throw EngineError(
                .notFound, "the backup has no file \(shown.prefix(300)). The path . lists the top-level directory")
        }
        if entry.type == "file" { return max(0, entry.size ?? 0) }
        guard entry.type == "dir" else { throw EngineError(.invalid, "\(shown) is a link or a special file") }
        let names = Array(entries.compactMap { $0.path?.after(bytes: path + "/") })
        let list = names.prefix(namesInMessage).joined(separator: ", ") + (names.count > namesInMessage ? ", ..." : "")
        throw EngineError(.invalid, "\(shown) is a directory. " + (names.isEmpty ? "It is empty" : "It has: \(list)"))
    }

    private func dump(_ path: String, in snapshotID: String, to writer: HTTPBodyWriter) async throws {
        let secrets = Identifier.randomHex(bytes: 8)
        defer { try? Files.remove("\(host.resticDirectory)/\(secrets)") }
        let command = try command(
            ["dump", "--no-lock", "--", snapshotID, path], through: Self.logging(to: readLog(in: secrets)),
            secretsIn: secrets)
        // The death signal comes when the spawning thread ends, and that of the loop lives as long as the daemon.
        let (child, output) = try await withTaskExecutorPreference(loop) {
            try ChildProcess.spawnConnected(command, loop: loop)
        }
        defer {
            output.close()
            child.killSession()
        }
        while case let bytes = try await output.read(upTo: Self.piece), !bytes.isEmpty { try await writer.write(bytes) }
        let status = await child.wait()
        let errors = String(decoding: Self.beginning(of: readLog(in: secrets)), as: UTF8.self)
        guard !status.isSuccess || Self.reportsDamage(errors) else { return }
        throw Self.failure(on: repository.url, errors: PrivateURL.hidingCredentials(in: errors), status: status)
    }
}
