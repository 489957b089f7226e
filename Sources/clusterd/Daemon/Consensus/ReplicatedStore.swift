import HTTP
import Platform
import Raft
import Store

/// The store as what Raft drives.
final class ReplicatedStore: BatchingStateMachine, Sendable {
    private let store: Store

    init(_ store: Store) { self.store = store }

    var appliedIndex: LogIndex { store.applied.index }

    var digest: UInt64? { store.digest }

    var durableIndex: LogIndex { store.durable.index }

    func mayUseReserve(_ command: [UInt8]) -> Bool { store.mayUseReserve(command) }

    func batch(_ commands: ArraySlice<[UInt8]>) -> (command: [UInt8], count: Int)? {
        CommandBatch.join(commands, in: store.schema)
    }

    func results(ofBatch result: [UInt8]) throws -> [[UInt8]] { try CommandBatch.results(in: result) }

    func commandCount(in command: [UInt8]) -> Int { CommandBatch.count(in: command) }

    func apply(_ entries: [Entry]) throws -> [[UInt8]] {
        try store.apply(
            entries.map { entry in
                CommittedCommand(
                    position: LogPosition(index: entry.index, term: entry.term),
                    command: entry.kind == .command ? entry.data : [])
            })
    }

    func snapshot() throws -> StateSnapshot {
        let reader = store.snapshotReader()
        return StateSnapshot(index: reader.position.index, source: ReaderSource(reader, of: store))
    }

    func read(from source: any ByteSource, index: LogIndex) throws -> () -> Void {
        let state = try store.read { try source.read(upTo: Limits.readBytes) }
        guard state.position.index == index else {
            throw StoreError(.malformed, "the state of snapshot \(index) stands at entry \(state.position.index)")
        }
        return { [store] in store.install(state) }
    }

    private enum Limits {
        static let readBytes = 1 << 20
    }

    private final class ReaderSource: ByteSource {
        private var reader: SnapshotReader
        private let store: Store
        /// Bytes beyond the limit of the last read: a row may be longer.
        private var rest: ArraySlice<UInt8> = []

        init(_ reader: SnapshotReader, of store: Store) { (self.reader, self.store) = (reader, store) }

        func read(upTo limit: Int) -> [UInt8] {
            if rest.isEmpty { rest = reader.next(upTo: limit)[...] }
            // The log is cut next. A database that the rest of the log continues can replace a damaged snapshot. If the write fails, the
            // snapshot must still free the log's space, and the next write reports the error.
            if rest.isEmpty, store.durable.index < reader.position.index { try? store.flush() }
            let piece = rest.prefix(limit)
            rest = rest.dropFirst(limit)
            return Array(piece)
        }
    }
}

/// Commands go the way of Raft.
struct RaftProposer: Proposer {
    let node: RaftNode

    func propose(_ command: [UInt8]) async throws -> [UInt8] {
        do {
            return try await Phase.raft.measure { try await node.propose(command).bytes }
        } catch let error as RaftError {
            throw Self.answer(error)
        }
    }

    func tryPropose(_ command: [UInt8], completion: @escaping Completion) -> Bool {
        let start = Phase.now
        node.propose(command) { result in
            Phase.raft.observe(Phase.now - start)
            switch result {
            case .success(let answer): completion(.success(answer.bytes))
            case .failure(let error): completion(.failure((error as? RaftError).map(Self.answer) ?? error))
            }
        }
        return true
    }

    /// The error for users: whether the change was made, and what to do.
    static func answer(_ error: RaftError) -> any Error {
        let outcome: String
        switch error.code {
        case .timedOut, .stopped: outcome = "the change may or may not have been made. Check before you try again."
        case .notLeader, .droppedByNewLeader: outcome = "the change was not made. Try again."
        case .overloaded: return HTTPError(.serviceUnavailable, "\(error)", cause: nil)
        case .diskFull:
            return HTTPError(
                .serviceUnavailable,
                "The disk of the leader is full (\(error.message)). Nothing was changed. Free some space in its "
                    + "data directory; it then continues automatically. Reads and containers keep working.", cause: nil)
        default: return error
        }
        return HTTPError(
            .serviceUnavailable,
            "This manager is no longer the leader, or too few managers are online (\(error.message)): " + outcome,
            cause: nil)
    }
}
