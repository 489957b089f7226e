public import DNS
public import Engine
public import Model
public import Overlay
import Platform

/// The node's real networks for its tasks: sandboxes and service addresses by `Overlay`, names by the resolver process.
public actor NodeSandboxes: TaskNetworking {
    private let network: NodeNetwork
    private let resolver: ResolverClient
    private let discovery: any TaskDiscovery
    private let log = Logger("agent.network")
    private let names = ToldNames()

    /// - Parameter resolver: one whose process runs, or is started when it is asked.
    public init(network: NodeNetwork, resolver: ResolverClient, discovery: any TaskDiscovery) {
        self.discovery = discovery
        self.network = network
        self.resolver = resolver
    }

    /// Makes kernel and resolver hold the state.
    public func apply(_ state: NetworkState) async throws {
        try await network.apply(state)
        let current = NameState(state, nodeID: network.configuration.nodeID)
        try await names.tell(current) { [resolver] in try await resolver.setNames($0) }
    }

    /// Takes whatever state comes next.
    public func beginAnew() async {
        await names.beginAnew()
        await network.beginAnew()
        await resolver.beginAnew()
    }

    /// Makes or finds the task's sandbox; one on the host's own network has none.
    public func attach(_ task: ClusterTask) async throws -> ContainerNetwork {
        let attachments = task.networksAttachments ?? []
        if attachments.contains(where: { $0.network.spec.name == "host" }) {
            return ContainerNetwork(
                namespacePath: nil, hosts: HostsFile.ofHost(),
                resolverConfiguration: (try? Files.readText("/etc/resolv.conf", limit: 1 << 20)) ?? "")
        }
        if attachments.contains(where: { $0.network.spec.name == NetworkAttachmentConfig.noNetwork }) {
            // The resolver would ask the outside for it.
            let handle = try await network.attachSandbox(task.id, attachments: [], leadsOut: false)
            return ContainerNetwork(
                namespacePath: handle.path, hosts: Self.hosts(task, handle), resolverConfiguration: "")
        }
        let handle = try await network.attachSandbox(task.id, ofService: task.serviceID, attachments: attachments)
        let settings = task.spec.containerSpec?.dnsConfig
        let servers = settings?.nameservers ?? []
        var registration = SandboxRegistration(
            id: task.id, namespacePath: handle.path, networkIDs: NameScope.searchOrder(of: task),
            nameServers: servers.isEmpty ? nil : servers)
        if task.followsCompose, handle.gateway == nil { registration.isInternal = true }
        let ports = try await Phase.name.measure { try await resolver.addSandbox(registration) }
        try await network.setResolver(task.id, udpPort: ports.udp, tcpPort: ports.tcp)
        var network = ContainerNetwork(
            namespacePath: handle.path, hosts: Self.hosts(task, handle),
            resolverConfiguration: ResolvConf.host().forContainer(
                searchDomains: settings?.search ?? [], options: settings?.options ?? [], hasNames: true))
        if let address = handle.gatewayAddress, let gateway = handle.gateway {
            network.hostLeg = .init(address: address, gateway: gateway)
        }
        return network
    }

    /// Opens the socket. While the daemon restarts, new connections to it wait.
    public func openDiscovery(for task: TaskCaller, token: String, sandboxID: String, path: String) async throws {
        try await discovery.open(for: task, token: token, in: path)
        try await network.waitForListener(on: DiscoveryLabel.port, in: sandboxID)
    }

    /// Takes the task's sandbox and its names away.
    public func detach(_ taskID: String) async throws {
        await discovery.close(taskID)
        // The resolver's sockets hold the namespace: they go first.
        try await resolver.removeSandbox(id: taskID)
        try await network.detachSandbox(taskID)
    }

    /// Joins the container's own namespace. Its engine tells the resolver about it.
    public func connect(_ container: OverlaySandbox, as tasks: [ClusterTask]) async throws -> OverlayPlace {
        let attachments = tasks.flatMap { $0.networksAttachments ?? [] }
        guard !attachments.isEmpty else {
            try await network.disconnectContainer(container.containerID)
            return OverlayPlace(endpoints: [])
        }
        let handle = try await network.connectContainer(
            container.containerID, in: container.path, attachments: attachments, leadsOut: container.leadsOut)
        var place = OverlayPlace(endpoints: tasks.flatMap { $0.endpoints(handle.interfaces) })
        if let address = handle.gatewayAddress, let gateway = handle.gateway {
            place.hostLeg = .init(address: address, gateway: gateway)
        }
        return place
    }

    /// Takes the sandboxes of all other tasks away, and all other containers off the networks.
    public func sweep(keeping taskIDs: Set<String>, containers: Set<String>) async throws {
        for sandbox in try await resolver.sandboxes().map(\.registration)
        where sandbox.containerID == nil && !taskIDs.contains(sandbox.id) {
            try await resolver.removeSandbox(id: sandbox.id)
        }
        let report = try await network.sweep(keeping: taskIDs, containers: containers)
        if report.removed > 0 { log.warning("removed unused network objects", ["objects": report.removed]) }
    }

    static func hosts(_ task: ClusterTask, _ handle: SandboxHandle) -> String {
        let name = task.givenHostname ?? Worker.shortContainerID(task.id)
        // Under Compose, `hostname -i` prints no address of the ingress network or of the proxy's.
        let count = task.followsCompose ? max(1, task.spec.networks?.count ?? 0) : .max
        let attachments = (task.networksAttachments ?? []).prefix(count)
        let domain = task.spec.containerSpec?.sysctls?[ContainerSpec.domainNameSysctl]
        let addresses = attachments.compactMap { handle.addresses[$0.network.id]?.address }
        let ipv6 = attachments.flatMap(\.addresses).compactMap { IPv6Prefix($0)?.address }
        return HostsFile.text(name, domain: domain, addresses.map(HostAddress.ipv4) + ipv6.map(HostAddress.ipv6))
    }
}
