import Engine
import Glibc
import Model
import Platform

/// The first message on a connection with the purpose `volumes`, from the node that wants the data.
struct TransferRequest: Codable, Sendable, Equatable {
    var name: String
    /// Nil asks for a plain folder, and the protocol of rsync follows. Otherwise one stream of `btrfs send` does.
    var lineage: String?
    /// Nil for the update of a standby copy.
    var operationID: String?
    /// Whether the sender must first make sure that no container uses the volume, and that none will.
    var isFinal = false
    var wantsSize = false
    /// The snapshots that the node can build on.
    var snapshots: [String] = []
    /// For a folder: `Offer.syncedAt` of the last complete copy.
    var since: Timestamp?
}

/// The answer to a `TransferRequest`.
enum TransferReply: Codable, Sendable, Equatable {
    /// What the sender has, and what follows.
    struct Offer: Codable, Sendable, Equatable {
        var labels: [String: String]
        /// Bytes on the disk.
        var size: Int64?
        /// For a folder: a write that this transfer misses gives its file this modification time, or a later one.
        var syncedAt: Timestamp?
        /// For a folder: false if none of its files has holes.
        var hasHoles: Bool?
        /// For a folder: its changes after `TransferRequest.since`. Nil if any file may have changed.
        var changes: HiddenChanges?
        var snapshots: [VolumeSnapshot] = []
        /// The snapshot that follows. The receiver asks again unless it is of the kind `copy`.
        var sent: String?
    }

    case offer(Offer)
    /// - Parameter isFinal: false if a later attempt may succeed.
    case refusal(String, isFinal: Bool)
}

extension ByteStream {
    private static var messageLimit: Int { 1 << 20 }

    /// Writes JSON behind its length in four bytes.
    func send(message: some Encodable) async throws {
        let bytes = try JSON.encode(message)
        try await write([24, 16, 8, 0].map { UInt8(truncatingIfNeeded: bytes.count >> $0) } + bytes)
    }

    /// Reads one such message and nothing behind it.
    func receive<Message: Decodable>(_ type: Message.Type) async throws -> Message {
        let length = try await read(exactly: 4).reduce(0) { $0 << 8 | Int($1) }
        guard length <= Self.messageLimit else {
            throw EngineError(.runtime, "the other node sends a message of \(length) bytes")
        }
        return try JSON.decode(type, from: try await read(exactly: length))
    }

    private func read(exactly count: Int) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < count {
            let piece = try await read(upTo: count - bytes.count)
            guard !piece.isEmpty else { throw EngineError(.runtime, "the other node has closed the connection") }
            bytes += piece
        }
        return bytes
    }
}

/// Whether another attempt would fail in the same way.
func isFinal(_ error: any Error) -> Bool {
    switch error {
    case let error as EngineError: [.invalid, .unsupported, .notFound].contains(error.code)
    case let error as Program.Failure: error.kind != .other
    case is RecoveryStep.Damage: true
    default: (error as? SystemError)?.errno == ENOSPC
    }
}
