import Model
import Provisioning

/// Installs Martlet on hosts and joins them to the cluster.
enum NodeAdd: Command {
    static let roleOption = Syntax.Option.value("role", "ROLE", "Role of new nodes: worker or manager (default worker)")

    static let syntax = Syntax(
        path: ["node", "add"], summary: "Install Martlet on hosts through ssh, and join them to the cluster",
        positionals: [HostArguments.hosts], options: [roleOption] + HostArguments.joining,
        notes: [
            "It checks the hosts and their ports to all nodes first. If it stops, run it again: it resumes where it stopped."
        ],
        examples: [.init("clusterctl node add --package martlet.deb deploy@host4", "Add a worker")])

    static func role(_ arguments: Arguments) throws(UsageError) -> NodeRole {
        try arguments.choice("role", of: ["worker", "manager"]).flatMap(NodeRole.init) ?? .worker
    }

    static let changesManagers = true

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (hosts, role) = (try HostArguments.addresses(arguments), try role(arguments))
        let nodes = try await HostArguments.provisioner(arguments, in: session).add(hosts, as: role, to: session.engine)
        session.console.line("The cluster has \(HostArguments.summary(of: nodes)).")
    }
}
