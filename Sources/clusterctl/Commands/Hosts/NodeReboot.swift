import Provisioning

/// Reboots the hosts of nodes.
enum NodeReboot: Command {
    static let syntax = Syntax(
        path: ["node", "reboot"],
        summary: "Drain nodes, reboot their hosts through ssh, and activate them, one at a time",
        positionals: [.init("NODE", "Node name, ID or ID prefix; self is the node you are connected to", .many)],
        options: HostArguments.maintenance,
        notes: ["No data is moved. Tasks whose volumes are on the node stop with its host, and start there again."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let maintenance = try HostArguments.maintenance(arguments, in: session)
        let nodes = try await HostArguments.nodes(arguments, in: session)
        try await maintenance.reboot(nodes)
        session.console.line("Rebooted \(nodes.count.of("node")).")
    }
}
