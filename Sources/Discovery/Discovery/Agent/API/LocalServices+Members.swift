import HTTP
import Model

/// The nodes of the cluster as Consul's agents know each other: managers are servers, workers are clients.
extension LocalServices {
    /// `/v1/agent/members`. Nodes that clients have registered in the catalog are none.
    func members(
        _ query: HTTPQuery, _ readable: inout ReadableRecords
    ) async throws -> [AgentMemberJSON] {
        let filter = try Self.filter(query, sample: AgentMemberJSON(name: "", address: "", tags: [:], status: .alive))
        let servers = await settings.servers()
        let catalog = catalog.current
        let nodes = catalog.nodes.filter { other in
            other.name == node.name || catalog.check(onNode: other.name, id: CatalogCheck.nodeHealth) != nil
        }
        var members = readable.only(nodes) { $0.allows(.read, .node, $1.name) }.map { member($0, catalog, servers) }
        if let wan = query["wan"], !wan.isEmpty {
            // The servers of all datacenters, which only servers know.
            members = servers.contains(node.id) ? members.filter(\.isServer) : []
            for index in members.indices { members[index].name += ".\(settings.datacenter)" }
        }
        return members.filter { filter?.holds(for: $0) ?? true }
    }

    /// - Parameter servers: the IDs of the managers.
    func member(_ node: CatalogNode, _ catalog: Catalog, _ servers: Set<String>) -> AgentMemberJSON {
        let entry = CatalogEntry(service: LocalRegistry.node, check: CatalogName(exactly: CatalogCheck.nodeHealth))
        var isDown = false
        if case .check(let check)? = catalog.record(of: entry, node: node.name) { isDown = check.status == .critical }
        let manager = catalog.instance(onNode: node.name, id: CatalogService.managers)?.service
        return AgentMemberJSON(
            name: node.name, address: node.address, port: manager?.port ?? Int(settings.clusterPort),
            tags: [
                "dc": settings.datacenter, "id": node.id,
                "role": servers.contains(node.id) ? AgentMemberJSON.serverRole : "node",
                // The revision follows the colon, which clients look for.
                "build": Self.consulVersion + ":", "vsn": "2",
            ], status: isDown ? .failed : .alive)
    }
}

extension AgentMemberJSON: FilterRecord {
    static let serverRole = "consul"

    var isServer: Bool { tags["role"] == Self.serverRole }

    func member(_ name: String) -> FilterValue? {
        switch name {
        case "Name": .text(self.name)
        case "Addr": .text(address)
        case "Port": .number(port)
        case "Tags": .map(tags)
        case "Status": .number(status.rawValue)
        default: nil
        }
    }
}
