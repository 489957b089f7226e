import APIClient
import HTTP
import Model
import NetworkPolicy
import Platform
import RouteLabels

/// The steps of `clusterctl network test`. Each prints a line, or throws the `Failure` with its remedy.
struct ConnectionTest {
    /// The tasks that are tried. Those on different nodes come first.
    private static let taskLimit = 8

    private let session: Session
    private let name: String
    private let containerID: String
    /// Nil for a container without a service.
    private let client: Service?
    private let nodeID: String?
    private let isOnHostNetwork: Bool
    private let services: [Service]
    /// Names by ID, as far as the caller may read them.
    private let networks: [String: String]
    private let nodes: [String: String]

    init(from name: String, _ container: JSONValue, _ session: Session) async throws {
        let labels = container["Config"]?["Labels"]
        self.session = session
        self.name = name
        containerID = container["Id"]?.text ?? ""
        nodeID = labels?["com.docker.swarm.node.id"]?.text
        // A worker knows none of these.
        services = (try? await session.engine.fetch([Service].self, ["services"])) ?? []
        client = services.first { $0.id == labels?["com.docker.swarm.service.id"]?.text }
        isOnHostNetwork = client?.spec.isOnHostNetwork ?? (container["HostConfig"]?["NetworkMode"]?.text == "host")
        networks = (try? await session.engine.networkNames()) ?? [:]
        nodes = (try? await session.engine.fetch([Node].self, ["nodes"]).namesByID) ?? [:]
    }

    func run(to host: String, port given: UInt16?) async throws {
        let lookup = try await trial(host, port: nil)
        let named = services.first { $0.name == host || $0.name == client?.spec.stack.map { "\($0)_\(host)" } }
        guard let address = lookup.addresses?.first else { throw unknown(host, lookup, named) }
        pass("name", "\(host) is \((lookup.addresses ?? []).joined(separator: ", "))")
        let virtual = services.first { $0.endpoint.virtualIPs?.contains { Self.host($0.address) == address } == true }
        guard let (server, networkID, tasks) = try await target(at: address, virtual ?? named) else {
            return try await testOutside(host, at: address, port: given)
        }
        pass("network", "both are on \(networks[networkID] ?? networkID)")
        guard let first = tasks.first else { throw Self.withoutTasks(server) }
        var port = given
        if port == nil, let open = await listeners(of: first) {
            port = (open.first { !Self.isLoopback($0) } ?? open.first)?.port
        }
        if let port { try await checkPolicy(to: address, port) }
        for task in tasks { try await test(task, on: networkID, port: port) }
        guard let port else {
            throw Failure("no TCP port of \(host) is known that others can reach", hint: "Name one, as in \(host):80.")
        }
        guard try await trial(address, port: port).outcome == .connected else {
            throw Failure(
                "the tasks of \(host) respond, but its service address \(address) does not",
                hint: "They may not count as ready yet. Run 'clusterctl service ps \(server.name ?? "")'.")
        }
        session.console.line("\(name) reaches \(host):\(port)")
    }

    /// The service behind an address, its network, and the tasks to try; nil for an address outside of the cluster.
    private func target(at address: String, _ likely: Service?) async throws -> (Service, String, [ClusterTask])? {
        if let likely, let own = likely.endpoint.virtualIPs?.first(where: { Self.host($0.address) == address }) {
            return (likely, own.networkID, Self.sample(try await session.runningTasks(of: likely)))
        }
        guard !services.isEmpty else { return nil }
        let filters = EngineClient.filters(["desired-state": ["running"]])
        let all = try await session.engine.fetch([ClusterTask].self, ["tasks"], query: [filters])
        for task in all {
            guard let place = task.networksAttachments?.first(where: { $0.addresses.map(Self.host).contains(address) }),
                let service = services.first(where: { $0.id == task.serviceID })
            else { continue }
            let others = service.id == likely?.id ? all.filter { $0.serviceID == service.id && $0.isServing } : [task]
            return (service, place.network.id, Self.sample(others))
        }
        return nil
    }

    private static func sample(_ tasks: [ClusterTask]) -> [ClusterTask] {
        var seen: Set<String?> = []
        let spread = tasks.filter { seen.insert($0.nodeID).inserted }
        return Array((spread + tasks.filter { task in !spread.contains { $0.id == task.id } }).prefix(taskLimit))
    }

    private func unknown(_ host: String, _ lookup: ConnectionTrial, _ server: Service?) -> Failure {
        let own = client?.spec.attachedNetworks.map(\.target) ?? []
        if let server, let client, let serverName = server.name, let clientName = client.name {
            let theirs = server.spec.attachedNetworks.map(\.target)
            if theirs.contains(where: own.contains), lookup.nameError == nil { return Self.withoutTasks(server) }
            if !theirs.contains(where: own.contains) {
                if let outside = [client, server].first(where: { $0.spec.isOnHostNetwork })?.name {
                    return Failure(
                        "\(outside) is on the network of its host, where the names of services are unknown",
                        hint: "Use the address of a node, and a port that is open there.")
                }
                // The default network would open a service with a protected route to all others.
                let joinable = { (ids: [String], joining: Service) in
                    ids.first { id in
                        !NetworkAttachmentConfig.predefined.contains(id)
                            && (networks[id] != Network.defaultName || !joining.spec.hasProtectedRoute)
                    }
                }
                let update = { (service: String, network: String) in
                    "'clusterctl service update \(service) --network-add \(networks[network] ?? network)'"
                }
                let remedy =
                    joinable(theirs, client).map { update(clientName, $0) } ?? joinable(own, server).map {
                        update(serverName, $0)
                    }
                    ?? "'clusterctl network create app', \(update(clientName, "app")) and \(update(serverName, "app"))"
                let isInStack = client.spec.stack != nil || server.spec.stack != nil
                return Failure(
                    "\(clientName) and \(serverName) have no common network, so the name \(host) is unknown",
                    hint: isInStack
                        ? "Give both a common network under 'networks' in the Compose file. Between stacks it is 'external'."
                        : "Run \(remedy).")
            }
        }
        if let error = lookup.nameError {
            return Failure("the name \(host) cannot be looked up: \(error)", hint: "Run 'clusterctl doctor'.")
        }
        let meant = Suggestion.nearest(to: host, among: services.compactMap(\.name))
        return Failure(
            "the name \(host) has no IPv4 address in \(name)",
            hint: meant.map { "Did you mean \($0)?" } ?? "Run 'clusterctl service ls' to see the names of services.")
    }

    private static func withoutTasks(_ server: Service) -> Failure {
        let name = server.name ?? server.id
        return Failure(
            "the service \(name) has no running task", hint: "Run 'clusterctl service ps \(name)' to see why.")
    }

    private func checkPolicy(to address: String, _ port: UInt16) async throws {
        guard let client else { return }
        let query = [("from", client.name), ("to", "\(address):\(port)")]
        let answer: PolicyExplanation
        // The managers refuse the question for a service on the host's network, where no policy applies.
        do {
            answer = try await session.engine.fetch(
                PolicyExplanation.self, ["cluster", "network", "explain"], query: query)
        } catch let error as EngineError where error.status == 400 { return }
        guard answer.isAllowed else {
            throw Failure(
                "a policy denies the connection: " + answer.reasons.joined(separator: "; "),
                hint: "Add the rule that is named there, or change 'clusterctl network policy'.")
        }
        pass("policy", "port \(port) is allowed")
    }

    private func test(_ task: ClusterTask, on networkID: String, port: UInt16?) async throws {
        guard let address = task.networksAttachments?.first(where: { $0.network.id == networkID })?.addresses.first
        else { return }
        let result = try await trial(Self.host(address), port: port)
        let taskName = String(task.containerName.dropLast(task.id.count + 1))
        let (here, there) = (nodeName(nodeID), nodeName(task.nodeID))
        // A policy may deny echoes, so their loss counts only together with that of the handshake.
        if result.largestEcho == 0, result.outcome != .connected, result.outcome != .refused {
            throw Failure(
                "no packet from \(here) gets a response from \(taskName) on \(there)",
                hint: "Run 'clusterctl doctor' to find the closed port or the missing route between the nodes.")
        }
        if (1..<max(result.mtu, 1)).contains(result.largestEcho) {
            throw Failure(
                "small packets pass between \(here) and \(there), but those of \(result.mtu) bytes are lost, so large requests hang",
                hint: "Run 'clusterctl doctor' to find the MTU that the hosts need.")
        }
        pass(
            "path",
            "\(taskName) on \(there) responds"
                + (result.largestEcho > 0
                    ? " to packets of \(result.mtu) bytes"
                    : ". Large packets were not tried, because it gets no echo requests"))
        guard let port else { return }
        guard result.outcome == .connected else { throw await closed(port, of: task, taskName, result) }
        pass("port", "\(taskName) accepts connections on port \(port)")
    }

    private func closed(_ port: UInt16, of task: ClusterTask, _ taskName: String, _ result: ConnectionTrial) async
        -> Failure
    {
        let logs = "Run 'clusterctl service logs \(task.serviceName)'."
        guard result.outcome == .refused else {
            return Failure(
                "\(taskName) does not accept connections on port \(port) in time",
                hint: "It may be overloaded. \(logs) 'clusterctl doctor' tests TCP between the nodes."
            )
        }
        guard let all = await listeners(of: task) else {
            return Failure("\(taskName) refuses port \(port)", hint: logs)
        }
        let bound = all.filter { $0.port == port }.map(\.description)
        guard bound.isEmpty else {
            return Failure(
                "\(taskName) listens only on \(bound.joined(separator: " and "))",
                hint: "Configure its program to listen on 0.0.0.0:\(port).")
        }
        let others = all.map(\.description).joined(separator: ", ")
        return Failure(
            "nothing listens on port \(port) in \(taskName)",
            hint: all.isEmpty
                ? logs : "It listens on \(others). Services use the container's port, not a published one.")
    }

    private func testOutside(_ host: String, at address: String, port: UInt16?) async throws {
        guard let port else {
            throw Failure("\(host) is not a service, so its port is not known", hint: "Name one, as in \(host):443.")
        }
        try await checkPolicy(to: address, port)
        let result = try await trial(address, port: port)
        switch result.outcome {
        case .connected: session.console.line("\(name) reaches \(host):\(port)")
        case .refused: throw Failure("\(address) refuses port \(port)", hint: "Check that its server listens there.")
        case .unreachable, .timedOut, nil:
            if let subnet = result.subnet, !isOnHostNetwork { throw await hidden(address, by: subnet) }
            throw Failure(
                "\(address) does not respond on port \(port)",
                hint: "Check its firewall, and whether \(nodeName(nodeID)) itself reaches it.")
        }
    }

    /// The failure for an address in one of the container's own subnets, which packets never leave.
    private func hidden(_ address: String, by subnet: String) async -> Failure {
        let all = (try? await session.engine.clusterNetworks()) ?? []
        let network = all.first { $0.ipam.config?.contains { $0.subnet == subnet } == true }
        let owner = network.map { "the network \($0.networkName)" } ?? "a network of \(name)"
        return Failure(
            "\(address) does not respond. It is in \(subnet), the subnet of \(owner), which makes outside machines in that range unreachable",
            hint: "To reach them, remove the network and create it again with another subnet. "
                + (network == nil
                    ? "For the bridge to the host, set 'gateway-pool' in clusterd.conf on \(nodeName(nodeID)) and reboot."
                    : "'clusterctl network pool' sets the range for new networks."))
    }

    private func trial(_ host: String, port: UInt16?) async throws -> ConnectionTrial {
        let query = [("host", host)] + (port.map { [("port", "\($0)")] } ?? [])
        return try await session.engine.fetch(
            ConnectionTrial.self, ["containers", containerID, "trial"], query: query.map { ($0, $1) }, method: .post)
    }

    /// Nil if the caller may not look into the task.
    private func listeners(of task: ClusterTask) async -> [SocketAddress]? {
        let id = task.status.containerStatus?.containerID ?? ""
        return try? await session.engine.fetch([String].self, ["containers", id, "listeners"]).compactMap(
            SocketAddress.parse)
    }

    private func pass(_ step: String, _ text: String) {
        session.console.line("ok  \(step)\(String(repeating: " ", count: 9 - step.count))\(Terminal.harmless(text))")
    }

    private func nodeName(_ id: String?) -> String { id.map { nodes[$0] ?? "the node \($0)" } ?? "this node" }

    private static func host(_ prefix: String) -> String { String(prefix.cut(byte: "/").before) }

    private static func isLoopback(_ address: SocketAddress) -> Bool {
        if case .ipv4(let host, _) = address { host.isLoopback } else { address.hostText == "::1" }
    }
}
