import APIClient
import Model
import Platform
import Provisioning
import SSH

/// Installs Martlet on hosts and makes a cluster of them.
enum ClusterCreate: Command {
    static let syntax = Syntax(
        path: ["cluster", "create"], summary: "Install Martlet on hosts through ssh, and make a cluster of them",
        positionals: [HostArguments.hosts],
        options: HostArguments.joining + [
            .value("name", "NAME", "Name of the context that is saved (default: the name of the first host)"),
            .value(
                "managers", "N",
                "Number of managers, taken from the start of the host list (default 3, or 1 with fewer hosts)"),
            .value("cluster-port", "PORT", "TCP port between the nodes (default 2377, or the next free one)"),
            .value(
                "data-path-port", "PORT", "UDP port for overlay network traffic (default 4789, or the next free one)"),
            .repeated("default-addr-pool", "CIDR", "Address pool for the subnets of networks (default 10.0.0.0/8)"),
            .value("ingress-subnet", "CIDR", "Subnet for published ports (default 10.255.0.0/16)"),
        ],
        notes: [
            "It checks the hosts and the ports between them first. If it stops, run it again: it resumes where it stopped.",
            "The new context becomes the default. A user other than root is added to the group martlet on the managers.",
        ],
        examples: [
            .init(
                "clusterctl cluster create --package martlet.deb root@host1 root@host2 root@host3",
                "Create a cluster of three managers")
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let hosts = try HostArguments.addresses(arguments)
        let managers = try arguments.integer("managers", in: 1...hosts.count) ?? (hosts.count < 3 ? 1 : 3)
        let name = arguments.value("name") ?? hosts[0].name.replacing(":", with: "-")
        try ContextCreate.check(name, arguments)
        let context = Contexts.Context(host: SSHHost.scheme + hosts[0].description)
        if let other = try Contexts.load(session.environment).contexts[name], other != context {
            throw Failure(
                "the context '\(name)' exists, and points to \(other.host)", hint: "Choose another one with --name.")
        }
        var provisioner = try HostArguments.provisioner(arguments, in: session)
        provisioner.ports = PortPlan(
            cluster: try arguments.integer("cluster-port", in: 1...65_535).map(UInt16.init),
            dataPath: try arguments.integer("data-path-port", in: 1024...49_151).map(UInt16.init))
        let founding = SwarmInitRequest(
            listenAddress: "0.0.0.0:2377", defaultAddressPool: arguments.given("default-addr-pool"),
            ingressSubnet: arguments.value("ingress-subnet"))
        let (nodes, first) = try await provisioner.create(on: hosts, managers: managers, founding: founding)
        session.console.line("The cluster is ready: \(HostArguments.summary(of: nodes)).")
        var contexts = try Contexts.load(session.environment)
        (contexts.contexts[name], contexts.current) = (context, name)
        try contexts.save(session.environment)
        var known = KnownManagers(host: context.host, nodeID: first.nodeID, clusterID: first.cluster?.id ?? "")
        known.update(from: nodes)
        KnownManagers.File(of: name, session.environment)?.save(known)
        session.console.line("The context '\(name)' points to it, and is now the default. Try 'clusterctl status'.")
        if let variable = ["CLUSTER_HOST", "CLUSTER_CONTEXT"].first(where: { session.environment[$0]?.isEmpty == false }
        ) {
            session.console.warn("Warning: $\(variable) is set, and overrides the default context")
        }
    }
}
