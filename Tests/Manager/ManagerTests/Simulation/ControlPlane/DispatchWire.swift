import Agent
import Dispatcher
import Model
import Platform

/// A connection between an agent and a manager. What is sent arrives in order, and later where the way is cut meanwhile, as with TCP.
final class DispatchWire: Sendable {
    struct Closed: Error {}

    let nodeID: String
    let managerID: String
    let toManager: OneWay<AgentMessage>
    let toAgent: OneWay<ManagerMessage>

    /// - Parameter delay: of the next message; nil while nothing gets through.
    init(nodeID: String, managerID: String, _ time: VirtualTime, delay: @escaping () -> Duration?) {
        (self.nodeID, self.managerID) = (nodeID, managerID)
        toManager = OneWay(time, delay)
        toAgent = OneWay(time, delay)
    }

    /// The process at this end is gone; the kernel says so, unless the machine is gone as well.
    func loseManager(silently: Bool) {
        toManager.leave()
        if silently { toAgent.stop() } else { toAgent.finish() }
    }

    func loseAgent(silently: Bool) {
        toAgent.leave()
        if silently { toManager.stop() } else { toManager.finish() }
    }

    struct ManagerEnd: DispatchConnection {
        let wire: DispatchWire

        func send(_ message: ManagerMessage) async throws { try wire.toAgent.send(message) }
        func receive() async throws -> AgentMessage? { await wire.toManager.receive() }
        func close() { wire.loseManager(silently: false) }
    }

    struct AgentEnd: DispatcherConnection {
        let wire: DispatchWire

        func send(_ message: AgentMessage) async throws { try wire.toManager.send(message) }
        func receive() async throws -> ManagerMessage? { await wire.toAgent.receive() }
        func close() { wire.loseAgent(silently: false) }
    }
}

/// One direction of it. @unchecked: of the simulation's thread alone.
final class OneWay<Message: Sendable>: @unchecked Sendable {
    private let time: VirtualTime
    private let delay: () -> Duration?
    /// Nil is the end.
    private var underWay: [Message?] = []
    private var lastArrival: UInt64 = 0
    private var arrived: [Message] = []
    private var waiter: UnsafeContinuation<Message?, Never>?
    /// Nothing more is sent, or nothing more is read.
    private var isFinished = false
    private var isLeft = false

    init(_ time: VirtualTime, _ delay: @escaping () -> Duration?) {
        self.time = time
        self.delay = delay
    }

    func send(_ message: Message) throws {
        if isFinished { throw DispatchWire.Closed() }
        if !isLeft { push(message) }
    }

    func finish() {
        guard !isFinished else { return }
        isFinished = true
        push(nil)
    }

    /// Nothing more is sent, and nobody says so.
    func stop() { isFinished = true }

    /// The reader closes.
    func leave() {
        isLeft = true
        arrived = []
        waiter?.resume(returning: nil)
        waiter = nil
    }

    func receive() async -> Message? {
        await withUnsafeContinuation { continuation in
            if !arrived.isEmpty { return continuation.resume(returning: arrived.removeFirst()) }
            if isLeft { return continuation.resume(returning: nil) }
            waiter = continuation
        }
    }

    private func push(_ message: Message?) {
        underWay.append(message)
        lastArrival = max(lastArrival, time.now + UInt64((delay() ?? .milliseconds(1)).nanoseconds))
        time.at(lastArrival) { [self] in deliver() }
    }

    private func deliver() {
        guard !isLeft else { return }
        // Sent again until it gets through.
        guard delay() != nil else { return time.after(.milliseconds(200)) { [self] in deliver() } }
        let message = underWay.removeFirst()
        if case nil = message { isLeft = true }
        if let waiter {
            self.waiter = nil
            waiter.resume(returning: message)
        } else if let message {
            arrived.append(message)
        }
    }
}
