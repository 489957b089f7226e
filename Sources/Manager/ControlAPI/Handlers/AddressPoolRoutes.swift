import Access
import HTTP
import Model
import Planning
import Platform
import Store

/// `/cluster/network/pool`: the ranges from which new networks get their subnets. A change leaves existing networks alone.
enum AddressPoolRoutes {
    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/network/pool", .read(.network, .all)) { api, request in
            try .json(api.view(for: request).snapshot.addressPool)
        }
        leader.post("/cluster/network/pool", .admin(.cluster, .all)) { api, request in
            let pool = try await request.decode(AddressPool.self)
            try await api.update { transaction in
                try pool.check(hosts: transaction.snapshot.hostSubnets, advice: "Choose another range")
                try check(pool, besideIngressOf: transaction.snapshot)
                guard var cluster = transaction.snapshot.all(Cluster.self).first else { return }
                cluster.defaultAddressPool = pool.ranges
                cluster.subnetSize = pool.subnetSize
                try transaction.put(cluster)
            }
            return try .json(pool)
        }
    }

    /// A range may contain the ingress network, as the default one does, but needs room beside it.
    private static func check(_ pool: AddressPool, besideIngressOf snapshot: Snapshot) throws {
        guard let ingress = snapshot.all(Network.self).first(where: \.ingress)?.subnet,
            let range = pool.prefixes.first(where: { ingress.overlaps($0) && $0.length >= ingress.length })
        else { return }
        throw HTTPError(
            .badRequest,
            "invalid default address pool \(range): the ingress network uses \(ingress). Choose a range outside of it")
    }
}
