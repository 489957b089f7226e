import APIClient
import HTTP
import Model
import Platform

/// Tells a node that has lost its managers where one is.
enum Reconnect: Command {
    static let syntax = Syntax(
        path: ["reconnect"], summary: "Give this node a new manager address, when all known addresses are unreachable",
        positionals: [
            .init("HOST:PORT", "Address of a manager, or of another node of the cluster (default port 2377)", .many)
        ],
        notes: [
            "A node finds new managers automatically as long as it reaches one node of the cluster that knows "
                + "them. Use this command when 'clusterctl status' reports that no manager responds. "
                + "The node remains a member of the cluster, and its containers keep running."
        ],
        examples: [.init("clusterctl reconnect 192.0.2.7", "Connect to the manager at 192.0.2.7")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let request = SwarmReconnectRequest(
            remoteAddresses: arguments.positionals.map { $0.contains(byte: ":") ? $0 : $0 + ":2377" })
        try await session.engine.call(.post, ["swarm", "reconnect"], json: request)
        session.console.line("This node is connected to its managers.")
    }
}
