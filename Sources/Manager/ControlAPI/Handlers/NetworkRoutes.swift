import Access
import DockerAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// Engine API `/networks`: the cluster's overlay networks.
struct NetworkRoutes: Sendable {
    let api: ClusterAPI

    private enum Limits {
        /// Somewhat more than the usual time from the stop signal to SIGKILL.
        static let stoppingTasks: Duration = .seconds(20)
        static let poll: Duration = .milliseconds(50)
    }

    private struct Created: Encodable {
        let id: String
        /// Empty where nothing is to be said.
        let warning: String

        enum CodingKeys: String, CodingKey {
            case id = "Id"
            case warning = "Warning"
        }
    }

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/networks", .read(.network, .byLabels)) { try .json(Self(api: $0).list($1)) }
        leader.post("/networks/create", .write(.network, .byLabels, reach: .never).auditingName) { api, request in
            try .json(
                try await Self(api: api).create(try await request.decode(NetworkRequest.self), for: request),
                status: .created)
        }
        leader.post("/networks/prune", .write(.network, .all, reach: .never)) {
            try .json(PrunedNetworks(names: try await Self(api: $0).prune($1)))
        }
        leader.get("/networks/{id}", .read(.network, .byLabels)) { api, request in
            // Each node has them. Docker's clients look for them when they create a service there.
            let word = try request.capture("id")
            if request.query["scope"] == "swarm", NetworkAttachmentConfig.predefined.contains(word) {
                let driver = word == NetworkAttachmentConfig.noNetwork ? "null" : word
                return try .json(NetworkDetail(Network(id: word, createdAt: .zero, name: word, driver: driver)))
            }
            let network = try api.view(for: request).find(Network.self, word)
            if let scope = request.query["scope"], !scope.isEmpty, scope != "swarm" {
                throw HTTPError(.notFound, "network \(network.networkName) not found in scope \(scope)")
            }
            return try .json(NetworkDetail(network))
        }
        leader.delete("/networks/{id}", .write(.network, .byLabels, reach: .never)) { api, request in
            try await Self(api: api).remove(request)
            return HTTPResponse(.noContent)
        }
    }

    private func list(_ request: HTTPRequest) throws -> [NetworkDetail] {
        let filters = try QueryFilters(request, known: ["id", "name", "driver", "scope", "label", "type", "dangling"])
        let (names, isDangling) = (filters.patterns("name"), try filters.truth("dangling"))
        let view = try api.view(for: request)
        return (view.all(Network.self) + view.grantedNetworks).filter { network in
            filters.allowID(network.id) && (names?.contains { $0.matches(network.networkName) } ?? true)
                && filters.allow("driver") { network.driver == $0 }
                && filters.allow("scope") { network.scope == $0 }
                && filters.matchLabels(network.labels)
                && filters.allow("type") { ($0 == "custom") != network.ingress }
                && (isDangling.map { $0 == NetworkUse(of: network, in: view.snapshot).users.isEmpty } ?? true)
        }.map(NetworkDetail.init)
    }

    private func create(_ requested: NetworkRequest, for request: HTTPRequest) async throws -> Created {
        try requested.check()
        let id = Identifier.random()
        try await api.update { transaction in
            let view = try AccessView(transaction.snapshot, for: request)
            try view.check(.write, .network, with: requested.labels)
            try transaction.put(try requested.network(id: id, at: transaction.now, in: view))
        }
        let subnet = requested.ipam?.config?.first { !$0.isIPv6 }?.subnet.flatMap { IPv4Prefix($0) }
        return Created(id: id, warning: subnet.flatMap { Self.warning(about: $0, api.snapshot) } ?? "")
    }

    /// A subnet that its user chose may be one that a host uses: that is for the user to know.
    private static func warning(about subnet: IPv4Prefix, _ snapshot: Snapshot) -> String? {
        let overlap = { (node: Node) in node.description.hostNetwork?.subnets.first { $0.overlaps(subnet) } }
        for node in snapshot.all(Node.self, where: { overlap($0) != nil && !$0.status.hasLeft }) {
            guard let own = overlap(node) else { continue }
            return
                "\(subnet) overlaps \(own), which \(node.description.hostname) uses itself. Containers on this network "
                + "cannot reach those addresses"
        }
        return nil
    }

    // MARK: Removal

    /// Waits for tasks that are being stopped already: `docker stack rm` removes services and then their networks at once.
    private func remove(_ request: HTTPRequest) async throws {
        let reference = try request.capture("id")
        let deadline = ContinuousClock.now + Limits.stoppingTasks
        while ContinuousClock.now < deadline,
            let network = try? api.view(for: request).find(Network.self, reference, for: .write),
            NetworkUse(of: network, in: api.snapshot).isEnding
        {
            try await Task.sleep(for: Limits.poll)
        }
        try await api.update { transaction in
            let view = try AccessView(transaction.snapshot, for: request)
            let network = try view.find(Network.self, reference, for: .write)
            let use = NetworkUse(of: network, in: transaction.snapshot)
            if let user = use.users.first {
                let word = view.isWhole ? [user, use.advice].compactMap(\.self).joined(separator: ". ") : "a service"
                throw HTTPError(
                    .conflict,
                    "rpc error: code = FailedPrecondition desc = network \(network.id) is in use by \(word)")
            }
            transaction.delete(Network.self, network.id)
        }
    }

    /// Removes what nothing uses but the ingress network, which users remove by name.
    ///
    /// - Returns: the names of what was removed.
    private func prune(_ request: HTTPRequest) async throws -> [String] {
        let filters: PruneFilters
        do { filters = try PruneFilters(request.query["filters"]) } catch { throw HTTPError(.badRequest, "\(error)") }
        var removed: [String] = []
        while true {
            let round = try await api.update { transaction in
                let view = try AccessView(transaction.snapshot, for: request)
                let unused = view.all(Network.self).filter { network in
                    !network.ingress && filters.match(createdAt: network.createdAt, labels: network.labels)
                        && (try? view.check(.write, network)) != nil
                        && NetworkUse(of: network, in: transaction.snapshot).users.isEmpty
                }.prefix(Command.writesLimit)
                for network in unused { transaction.delete(Network.self, network.id) }
                return unused.map(\.networkName)
            }
            removed += round
            if round.count < Command.writesLimit { return removed }
        }
    }
}

/// A network as `/networks` shows it.
private struct NetworkDetail: Encodable {
    let network: Network

    init(_ network: Network) { self.network = network }

    private enum Key: String, CodingKey {
        case containers = "Containers"
        case configFrom = "ConfigFrom"
        case configOnly = "ConfigOnly"
        case enableIPv4 = "EnableIPv4"
        case peers = "Peers"
        case options = "Options"
    }

    func encode(to encoder: any Encoder) throws {
        var network = network
        network.ipam.options = network.ipam.options ?? [:]
        try network.encode(to: encoder)
        var container = encoder.container(keyedBy: Key.self)
        try container.encode([String: String](), forKey: .containers)
        try container.encode(["Network": ""], forKey: .configFrom)
        try container.encode(false, forKey: .configOnly)
        try container.encode(true, forKey: .enableIPv4)
        var options = network.options
        if let vni = network.vni { options["com.docker.network.driver.overlay.vxlanid_list"] = "\(vni)" }
        try container.encode(options, forKey: .options)
    }
}
