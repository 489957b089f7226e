import Channels
import Glibc
import HTTP
import Platform
import Synchronization

/// The leader's connections for requests about containers of other nodes. It cannot connect to workers, so each node is asked to open
/// one whenever one is missing (`ManagerMessage.callContainers`), and takes the part of the server on it.
final class NodeConnections: Sendable {
    /// Has a node open a connection.
    typealias Ask = @Sendable (_ nodeID: String) async throws -> Void

    enum Limits {
        /// Connections of one node. A node's other connections need room too (`ServedChannels.Limits.ofNode`).
        static let ofNode = 128
        /// From the question to the connection.
        static let answer: Duration = .seconds(5)
    }

    private struct Waiter {
        let ticket: UInt64
        let continuation: CheckedContinuation<any ByteStream, any Error>
    }

    private struct Peer {
        var waiting: [Waiter] = []
        var open = 0
        var client: HTTPClient?
    }

    private struct State {
        var peers: [String: Peer] = [:]
        var lastTicket: UInt64 = 0
    }

    private let loop: EventLoop
    private let ask: Ask
    private let state = Mutex(State())

    init(loop: EventLoop, ask: @escaping Ask) {
        self.loop = loop
        self.ask = ask
    }

    /// A client of the container half of a node's Engine API.
    func client(of nodeID: String, name: String) -> HTTPClient {
        state.withLock { state in
            if let client = state.peers[nodeID]?.client { return client }
            var limits = HTTPClientLimits()
            limits.connections = Limits.ofNode
            limits.waiting = Limits.ofNode
            let client = HTTPClient(host: nodeID, name: "node \(name)", loop: loop, limits: limits) { [weak self] in
                guard let self else { throw CancellationError() }
                return try await connect(to: nodeID, name)
            }
            state.peers[nodeID, default: Peer()].client = client
            return client
        }
    }

    /// Connections that are open for a node.
    func count(of nodeID: String) -> Int { state.withLock { $0.peers[nodeID]?.open ?? 0 } }

    /// Forgets idle connections: this manager leads no more. What is under way goes on.
    func close() {
        let clients = state.withLock { state in
            defer { for id in state.peers.keys { state.peers[id]?.client = nil } }
            return state.peers.values.compactMap(\.client)
        }
        for client in clients { client.close() }
    }

    // MARK: Opening

    private func connect(to nodeID: String, _ name: String) async throws -> any ByteStream {
        let ticket = state.withLock { state in
            state.lastTicket += 1
            return state.lastTicket
        }
        let timer = loop.schedule(after: Limits.answer) { [weak self] in
            self?.giveUp(ticket, of: nodeID, SystemError(errno: ETIMEDOUT, call: "connect", subject: "node \(name)"))
        }
        defer { timer.cancel() }
        return try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                let isFull = state.withLock { state in
                    let peer = state.peers[nodeID, default: Peer()]
                    guard peer.open + peer.waiting.count < Limits.ofNode else { return true }
                    state.peers[nodeID, default: Peer()].waiting.append(
                        Waiter(ticket: ticket, continuation: continuation))
                    return false
                }
                if isFull {
                    return continuation.resume(
                        throwing: HTTPError(.serviceUnavailable, "too many commands reach containers of node \(name)"))
                }
                if Task.isCancelled { return giveUp(ticket, of: nodeID, CancellationError()) }
                // Ends with the message; whoever waits may have given up by then.
                Task {
                    do { try await ask(nodeID) } catch { giveUp(ticket, of: nodeID, error) }
                }
            }
        } onCancel: {
            giveUp(ticket, of: nodeID, CancellationError())
        }
    }

    private func giveUp(_ ticket: UInt64, of nodeID: String, _ error: any Error) {
        let waiter = state.withLock { state -> Waiter? in
            guard let place = state.peers[nodeID]?.waiting.firstIndex(where: { $0.ticket == ticket }) else {
                return nil
            }
            return state.peers[nodeID]?.waiting.remove(at: place)
        }
        waiter?.continuation.resume(throwing: error)
    }

    // MARK: Connections that come in

    /// Lends a node's connection to whoever waits for one; returns when it is closed.
    func serve(_ channel: Channel) async { await serve(channel.stream, of: channel.peer.nodeID) }

    /// See `serve(_:)`.
    func serve(_ stream: any ByteStream, of nodeID: String) async {
        let waiter = state.withLock { state -> Waiter? in
            guard state.peers[nodeID]?.waiting.isEmpty == false else { return nil }
            state.peers[nodeID]?.open += 1
            return state.peers[nodeID]?.waiting.removeFirst()
        }
        // Whoever asked has given up.
        guard let waiter else { return stream.close() }
        await withCheckedContinuation { closed in
            waiter.continuation.resume(returning: LentStream(stream) { closed.resume() })
        }
        state.withLock { $0.peers[nodeID]?.open -= 1 }
    }
}

/// A stream that says when it is closed or let go.
private final class LentStream: ByteStream {
    private let base: any ByteStream
    private let onClose: Mutex<(@Sendable () -> Void)?>

    init(_ base: any ByteStream, onClose: @escaping @Sendable () -> Void) {
        self.base = base
        self.onClose = Mutex(onClose)
    }

    deinit { close() }

    nonisolated(nonsending) func read(upTo limit: Int) async throws -> [UInt8] { try await base.read(upTo: limit) }
    nonisolated(nonsending) func write(_ bytes: [UInt8]) async throws { try await base.write(bytes) }
    nonisolated(nonsending) func shutdownWrite() async throws { try await base.shutdownWrite() }

    func close() {
        base.close()
        let onClose = onClose.withLock { onClose in
            defer { onClose = nil }
            return onClose
        }
        onClose?()
    }
}
