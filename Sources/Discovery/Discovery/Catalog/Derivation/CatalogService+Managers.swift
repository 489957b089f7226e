import Model
import Platform

/// The service `consul`, which lists the managers as Consul's lists its servers.
extension CatalogService {
    static let managers = "consul"
    private static let managerMeta: [String: String] = [
        "raft_version": "3", "version": LocalServices.consulVersion, "role": "manager",
    ]

    init(manager node: Node, named name: String) {
        let port = node.clusterAddress.flatMap { SocketAddress.parse($0)?.port }
        self.init(node: name, id: Self.managers, name: Self.managers, port: Int(port ?? 0), meta: Self.managerMeta)
    }

    var isManager: Bool { id == Self.managers && meta["role"] == "manager" }
}
