import Access
import HTTP
import Model
import Planning
import Platform
import Store

/// `/cluster/network/default`: the network that `clusterctl service deploy` gives to services that name none.
struct DefaultNetworkRoutes: Sendable {
    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/network/default", .read(.service, .byLabels)) { try .json(Self(api: $0).shown(to: $1)) }
        leader.post("/cluster/network/default", .admin(.cluster, .all)) { api, request in
            try await Self(api: api).turn(on: request.decode(DefaultNetwork.self).isOn)
            return try .json(Self(api: api).shown(to: request))
        }
        leader.post("/cluster/network/default/create", .admin(.cluster, .all)) { api, request in
            try await Self(api: api).create()
            return try .json(Self(api: api).shown(to: request))
        }
    }

    private func shown(to request: HTTPRequest) throws -> DefaultNetwork {
        let view = try api.view(for: request)
        var answer = DefaultNetwork(isOn: view.snapshot.all(Cluster.self).first?.hasDefaultNetwork == true)
        answer.mayJoin = view.isAdministrator
        answer.id = view.snapshot.defaultNetwork?.id
        answer.name = view.snapshot.defaultNetwork?.networkName
        return answer
    }

    private func turn(on isOn: Bool) async throws {
        try await api.update { transaction in
            guard var cluster = transaction.snapshot.all(Cluster.self).first else { return }
            cluster.hasDefaultNetwork = isOn ? true : nil
            try transaction.put(cluster)
        }
    }

    /// Creates the network unless it exists.
    private func create() async throws {
        let id = Identifier.random()
        try await api.update { transaction in
            let snapshot = transaction.snapshot
            guard snapshot.all(Cluster.self).first?.hasDefaultNetwork == true else {
                throw HTTPError(.conflict, "the default network is off. Run 'clusterctl network default on' first")
            }
            guard snapshot.defaultNetwork == nil else { return }
            var network = snapshot.largeNetwork(named: Network.defaultName, id: id, at: transaction.now)
            network.isDefault = true
            try transaction.put(network)
        }
    }
}

extension Snapshot {
    fileprivate var defaultNetwork: Network? { all(Network.self) { $0.isDefault == true }.first }
}
