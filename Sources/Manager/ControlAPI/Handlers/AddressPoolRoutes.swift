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
                guard var cluster = transaction.snapshot.all(Cluster.self).first else { return }
                cluster.defaultAddressPool = pool.ranges
                cluster.subnetSize = pool.subnetSize
                try transaction.put(cluster)
            }
            return try .json(pool)
        }
    }
}
