import HTTP
import Model
import Platform
import Store

/// `/v1/operator/raft/configuration`, `/v1/operator/autopilot/...` and `/v1/operator/usage`.
struct OperatorRoutes {
    let cluster: any DiscoveryCluster

    /// As far as this member knows.
    func configuration() -> DiscoveryAnswer {
        let revision = cluster.store.revision
        var json = JSONWriter()
        json.object { json in
            json.name("Servers")
            json.list(cluster.servers) { json, server in
                let node = node(of: server)
                json.object { json in
                    json.member("ID", node?.id ?? server.id)
                    json.member("Node", node?.discoveryName ?? "")
                    json.member("Address", server.address)
                    json.member("Leader", server.isLeader)
                    json.member("ProtocolVersion", "3")
                    json.member("Voter", server.isVoter)
                    json.member("LastIndex", server.lastIndex)
                }
            }
            json.member("Index", revision)
        }
        return DiscoveryAnswer(index: revision, body: json.bytes)
    }

    /// On the leader. 429 where a manager is out of reach, as in Consul.
    func health() -> DiscoveryAnswer {
        let servers = cluster.servers
        let voters = servers.filter(\.isVoter)
        let areHealthy = servers.allSatisfy(isHealthy)
        var json = JSONWriter()
        json.object { json in
            json.member("Healthy", areHealthy)
            // How many more may be lost until there is no majority.
            json.member("FailureTolerance", max(0, voters.count(where: \.isReachable) - (voters.count / 2 + 1)))
            json.name("Servers")
            json.list(servers) { write($1, to: &$0) }
        }
        return DiscoveryAnswer(
            status: areHealthy ? .ok : .tooManyRequests, index: cluster.store.revision, body: json.bytes)
    }

    private func write(_ server: ClusterServer, to json: inout JSONWriter) {
        let node = node(of: server)
        json.object { json in
            json.member("ID", node?.id ?? server.id)
            json.member("Name", node?.discoveryName ?? "")
            json.member("Address", server.address)
            json.member("SerfStatus", server.isReachable ? "alive" : "failed")
            json.member("Version", node?.description.engine.engineVersion ?? "")
            json.member("Leader", server.isLeader)
            // Not known of others. Go's client takes null, but no empty text.
            json.name("LastContact")
            json.raw(server.isLeader ? "\"0s\"" : "null")
            json.member("LastIndex", server.lastIndex)
            json.member("Healthy", isHealthy(server))
            json.member("Voter", server.isVoter)
            // Nobody notes since when.
            json.member("StableSince", "0001-01-01T00:00:00Z")
        }
    }

    private func isHealthy(_ server: ClusterServer) -> Bool {
        let (limit, last) = (
            settings.trailingEntries, cluster.servers.reduce(server.lastIndex) { max($0, $1.lastIndex) }
        )
        return server.isReachable && (limit == 0 || last - server.lastIndex <= limit)
    }

    private var settings: AutopilotSettings {
        cluster.store.snapshot.all(Cluster.self).first?.autopilot ?? AutopilotSettings()
    }

    func autopilot() throws -> DiscoveryAnswer {
        DiscoveryAnswer(index: cluster.store.revision, body: try JSON.encode(settings))
    }

    /// On the leader. With `cas`, the answer is false if the configuration has another index.
    func changeAutopilot(_ request: HTTPRequest) async throws -> DiscoveryAnswer {
        let (given, expected) = (
            try await request.decode(AutopilotSettings.self, upTo: 4_096), try request.query.integer("cas")
        )
        for text in [given.lastContactThreshold, given.stabilizationTime] where QueryDuration.parse(text) == nil {
            throw HTTPError(.badRequest, "invalid duration '\(text.prefix(40))'. Write it as 200ms or 10s")
        }
        guard !given.removesDeadServers else {
            throw HTTPError(
                .notImplemented,
                "CleanupDeadServers is not supported. Remove a lost manager with 'clusterctl node demote' and 'node rm'"
            )
        }
        let (isChanged, _) = try await cluster.store.update(through: cluster.proposer, at: cluster.sessions.time.wall) {
            transaction in
            guard var object = transaction.snapshot.all(Cluster.self).first else { return false }
            let index = (object.autopilot ?? AutopilotSettings()).modifyIndex
            if let expected, expected != index { return false }
            var next = given
            (next.createIndex, next.modifyIndex) = (1, index + 1)
            object.autopilot = next
            try transaction.put(object)
            return true
        }
        return DiscoveryAnswer(index: cluster.store.revision, body: Array("\(isChanged)".utf8))
    }

    /// The numbers of nodes, services and instances in the catalog.
    func usage() throws -> DiscoveryAnswer {
        guard let api = cluster.catalog else { throw HTTPError.unknownPath }
        let catalog = api.keeper.current
        var json = JSONWriter()
        json.object { json in
            json.name("Usage")
            json.object { json in
                json.name(api.datacenter)
                json.object { json in
                    json.member("Nodes", catalog.nodeTree.count)
                    json.member("Services", catalog.serviceTree.count)
                    json.member("ServiceInstances", catalog.instanceCount)
                    json.member(
                        "BillableServiceInstances",
                        catalog.instanceCount - catalog.instances(of: CatalogService.managers).count)
                    json.name("ConnectServiceInstances")
                    json.object { _ in }
                }
            }
        }
        return DiscoveryAnswer(index: catalog.index(of: .all), body: json.bytes)
    }

    private func node(of server: ClusterServer) -> Node? {
        cluster.store.snapshot.all(Node.self).first { $0.clusterAddress == server.address }
    }
}
