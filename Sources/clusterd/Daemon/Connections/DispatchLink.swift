package import Channels
import Dispatcher
package import Model

/// The manager's end of a dispatch channel.
final class DispatchLink: DispatchConnection {
    private let channel: Channel

    init(channel: Channel) { self.channel = channel }

    func send(_ message: ManagerMessage) async throws {
        try await channel.sendWhole(message.bytes(), orJSON: message)
    }

    func receive() async throws -> AgentMessage? {
        try await channel.receive(json: AgentMessage.self, orBytes: AgentMessage.init(bytes:))
    }

    func close() { channel.close() }
}

/// The messages at the agent's end of a dispatch channel.
package final class AgentMessenger: Sendable {
    package let channel: Channel

    package init(_ channel: Channel) { self.channel = channel }

    package func send(_ message: AgentMessage) async throws {
        try await channel.sendWhole(message.bytes(), orJSON: message)
    }

    package func receive() async throws -> ManagerMessage? {
        try await channel.receive(json: ManagerMessage.self, orBytes: ManagerMessage.init(bytes:))
    }
}
