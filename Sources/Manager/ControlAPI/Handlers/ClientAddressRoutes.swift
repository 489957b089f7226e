import Access
import HTTP
import Model
import Planning
import Platform
import Store

/// `/cluster/network/client-address`: whether published ports keep the addresses of their clients on every node.
struct ClientAddressRoutes: Sendable {
    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/network/client-address", .read(.service, .byLabels)) {
            try .json(Self(api: $0).shown(to: $1))
        }
        leader.post("/cluster/network/client-address", .admin(.cluster, .all)) { api, request in
            try await Self(api: api).turn(on: request.decode(ClientAddressSetting.self).isOn)
            return try .json(Self(api: api).shown(to: request))
        }
    }

    private func shown(to request: HTTPRequest) throws -> ClientAddressSetting {
        ClientAddressSetting(
            isOn: try api.view(for: request).snapshot.all(Cluster.self).first?.keepsClientAddresses == true)
    }

    private func turn(on isOn: Bool) async throws {
        try await api.update { transaction in
            guard var cluster = transaction.snapshot.all(Cluster.self).first else { return }
            cluster.keepsClientAddresses = isOn ? true : nil
            try transaction.put(cluster)
        }
    }
}
