import Channels
import Dispatcher
import Model

/// The manager's end of a dispatch channel.
struct DispatchLink: DispatchConnection {
    let channel: Channel

    func send(_ message: ManagerMessage) async throws { try await channel.sendWhole(json: message) }
    func receive() async throws -> AgentMessage? {
        try await channel.receive(json: AgentMessage.self) { try .logBatch(LogBatch(decoding: $0)) }
    }
    func close() { channel.close() }
}
