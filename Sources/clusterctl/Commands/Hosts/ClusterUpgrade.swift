import Provisioning

/// Upgrades the nodes one after the other.
enum ClusterUpgrade: Command {
    static let syntax = Syntax(
        path: ["cluster", "upgrade"], summary: "Upgrade the nodes one at a time, through ssh",
        positionals: [.init("NODE", "Node name, ID or ID prefix (default: all nodes)", .any)],
        options: HostArguments.software + [
            .value("image", "URL", "Update hosts with Martlet's OS image from this URL")
        ]
            + HostArguments.maintenance,
        notes: [
            "Managers come first, the leader last among them. After each node it waits until all nodes and services are as "
                + "healthy as before, and stops if they are not. Take a backup first: there is no downgrade.",
            "Containers keep running. With --image, each node is drained and rebooted. Without an option, the new version comes "
                + "from the apt sources of each host.",
        ],
        examples: [.init("clusterctl cluster upgrade --package martlet.deb", "Upgrade all nodes")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (software, maintenance) = (
            try HostArguments.software(arguments), try HostArguments.maintenance(arguments, in: session)
        )
        let nodes = try await HostArguments.nodes(arguments, in: session)
        guard try await maintenance.upgrade(nodes, to: software) else {
            return session.console.line("Nothing was upgraded: the nodes already run the version that is offered.")
        }
        session.console.line("The upgrade is complete: \(HostArguments.summary(of: nodes)).")
    }
}
