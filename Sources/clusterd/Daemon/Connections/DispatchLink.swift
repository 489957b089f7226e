package import Channels
import Dispatcher
package import Model
import Synchronization

/// The manager's end of a dispatch channel.
final class DispatchLink: DispatchConnection {
    private let channel: Channel
    /// The `DispatchLevel` that the agent has announced.
    private let level = Atomic(0)

    init(channel: Channel) { self.channel = channel }

    func send(_ message: ManagerMessage) async throws {
        try await channel.sendWhole(message.bytes(forLevel: level.load(ordering: .relaxed)), orJSON: message)
    }

    func receive() async throws -> AgentMessage? {
        let message = try await channel.receive(json: AgentMessage.self, orBytes: AgentMessage.init(bytes:))
        if case .register(let registration) = message { level.store(registration.level ?? 0, ordering: .relaxed) }
        return message
    }

    func close() { channel.close() }
}

/// The messages at the agent's end of a dispatch channel.
package final class AgentMessenger: Sendable {
    package let channel: Channel
    /// The `DispatchLevel` that the manager has announced.
    private let level = Atomic(0)

    package init(_ channel: Channel) { self.channel = channel }

    package func send(_ message: AgentMessage) async throws {
        try await channel.sendWhole(message.bytes(forLevel: level.load(ordering: .relaxed)), orJSON: message)
    }

    package func receive() async throws -> ManagerMessage? {
        let message = try await channel.receive(json: ManagerMessage.self, orBytes: ManagerMessage.init(bytes:))
        if case .registered(let session) = message { level.store(session.level ?? 0, ordering: .relaxed) }
        return message
    }
}
