import DockerAPI
import Engine
import GRPC
import HTTP
import Platform

/// Copies files from a folder of the client to this node.
///
/// Source: moby/buildkit, session/filesync/filesync.go.
struct FileSync: Sendable {
    private static let method = "/moby.filesync.v1.FileSync/DiffCopy"

    let session: BuildSession
    /// As the client calls the folder: `context`, `dockerfile`.
    let folder: String
    /// Patterns; without any, all files are meant.
    var included: [String] = []
    /// Lines of a `.dockerignore`.
    var excluded: [String] = []
    /// Files that are needed, with what they link to. Without any, all are.
    var needed: [String] = []

    /// - Parameters:
    ///   - path: a folder without files.
    ///   - limit: of bytes.
    ///   - count: is told now and then how many bytes of files have come.
    /// - Returns: how many there were.
    @discardableResult
    func receive(
        into path: String, limit: Int64, count: @escaping @Sendable (Int64) -> Void
    ) async throws -> Int64 {
        guard session.supports(Self.method) else {
            throw EngineError(.invalid, "the client sends no files")
        }
        let call = try session.client.begin(Self.method, metadata: metadata)
        return try await Self.receive(call, into: path, limit: limit, count: count)
    }

    /// Takes the files that the other end of a call sends.
    static func receive(
        _ call: GRPCCall, into path: String, limit: Int64, count: @escaping @Sendable (Int64) -> Void
    ) async throws -> Int64 {
        // What the thread that writes the files has to say to the client.
        let (answers, answer) = AsyncThrowingStream<FilePacket, any Error>.makeStream()
        return try await withThrowingTaskGroup(of: Int64.self) { group in
            group.addTask {
                for try await packet in answers { try await call.send(packet.encoded) }
                try await call.endSending()
                return 0
            }
            group.addTask {
                // The mark behind the last file is a message without fields.
                let messages = CallMessages(call: call) { $0.isEmpty ? [8, 0] : $0 }
                return try await ThreadFeed.run(named: "build-files", over: messages) { next in
                    do {
                        var receiver = FileReceiver(try FileTree(path), limit: limit, count: count) { answer.yield($0) }
                        let bytes = try receiver.run(next)
                        answer.finish()
                        return bytes
                    } catch {
                        answer.finish(throwing: error)
                        throw error
                    }
                }
            }
            // The first error ends the other task.
            return try await group.reduce(0, +)
        }
    }

    private var metadata: [HeaderField] {
        Self.fields("dir-name", [folder]) + Self.fields("include-patterns", included)
            + Self.fields("exclude-patterns", excluded) + Self.fields("followpaths", needed)
    }

    /// Fields have only ASCII. Where that is not enough, all values are escaped, and another field says so.
    static func fields(_ name: String, _ values: [String]) -> [HeaderField] {
        guard values.contains(where: { $0.utf8.contains { $0 >= 0x80 } }) else {
            return values.map { HeaderField(name, $0) }
        }
        return values.map { HeaderField(name, PercentCoding.encode($0)) } + [HeaderField("\(name)-encoded", "1")]
    }
}
