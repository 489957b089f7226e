import Model
import NetworkPolicy
import Platform

/// The policy rules on the bridge of one overlay network. Pure.
///
/// Every packet is judged, so a new denial also ends open connections. Both nodes of a connection apply the policies of both
/// ends: a node with outdated rules cannot admit the new owner of an address, because that one's node refuses.
struct SegmentPolicy: PolicyRules {
    private typealias Rule = FilterTable.Rule

    /// A service's tasks on the network, a container, or the nodes' own sandboxes.
    private struct Member: Equatable {
        let party: Party
        var addresses: [IPv4Address] = []
        var local: [IPv4Address] = []
    }

    static let tableName = "martlet-policy"

    private var members: [Member] = []
    private let subnets: SubnetPair?
    private let tenants: [String: IPv4Address]

    /// Nil if no service on the network has a policy.
    ///
    /// - Parameter tenants: the addresses of this node's sandboxes, by the names of their ports.
    init?(_ network: OverlayNetwork, _ policies: NetworkPolicies, nodeID: String, tenants: [String: IPv4Address]) {
        (subnets, self.tenants) = (network.subnets, tenants)
        let groups = Dictionary(grouping: network.endpoints) {
            $0.serviceID == ClusterTask.noService ? $0.taskID : $0.serviceID
        }
        members = groups.sorted { $0.key < $1.key }.map { id, endpoints in
            Member(
                party: id == endpoints[0].serviceID ? .service(policies[id]) : .container(endpoints[0].serviceName),
                addresses: endpoints.map(\.address), local: endpoints.filter { $0.nodeID == nodeID }.map(\.address))
        }
        guard
            members.contains(where: { $0.party.service?.isRestricted == true })
                || network.services.contains(where: { policies[$0.id].isRestricted })
        else { return nil }
        let own = [network.nodeAddress].compactMap(\.self)
        members.append(
            Member(
                party: network.isIngress ? .router : .proxy, addresses: own + network.nodePeers.map(\.address),
                local: own))
    }

    var tables: [FilterTable] {
        // The ingress router sends under the addresses of its clients: see `ClientAddressRules`.
        let router = NodeNetworkConfiguration.overlayPort(IngressRules.sandboxID)
        let check = AddressCheck(tenants: tenants, subnets: subnets).table(
            named: Self.tableName, fromSandbox: .input(not: Segment.tunnel) + .input(not: router),
            toSandbox: .output(not: Segment.tunnel))
        return [table(.ipv4)] + (subnets == nil ? [] : [table(.ipv6)]) + [check]
    }

    func peers(of connections: [TalliedConnection]) -> [ConnectionPeers?] {
        var peers: [[UInt8]: PolicyPeer] = [:]
        for member in members {
            for key in keys(member.addresses, .ipv4) + keys(member.addresses, .ipv6) { peers[key] = member.party.peer }
        }
        return connections.map {
            guard let client = peers[$0.client.bytes], let server = peers[$0.server.bytes] else { return nil }
            return (client, server, $0.port)
        }
    }

    private func keys(_ addresses: [IPv4Address], _ family: FilterTable.Family) -> [[UInt8]] {
        addresses.compactMap { family == .ipv6 ? subnets?.address(like: $0).bytes : $0.bytes }
    }

    private func table(_ family: FilterTable.Family) -> FilterTable {
        var table = PolicyTable(Self.tableName, family)
        let known = table.set(of: keys(members.flatMap(\.addresses), family))
        let locals = members.filter { !$0.local.isEmpty }
        let directions: [PolicyDirection] = [.outgoing, .incoming]
        let peers = directions.map { direction in locals.map { peerSets(of: $0.party, direction, &table) } }

        // The rules of a local client decide alone. Those of a local server decide for clients on other nodes.
        func judge(_ fields: ConnectionFields) -> FilterTable.Verdict {
            var searches: [Rule] = []
            for (direction, peers) in zip(directions, peers) {
                let (own, other) =
                    direction == .outgoing ? (fields.client, fields.server) : (fields.server, fields.client)
                // An unknown address may be a task that this node has not heard of yet. Its packet is sent again.
                let others: [Rule] = [.when(other.isIn(set: known), then: table.denial(fields)), .when(then: .drop)]
                let entries = zip(locals, peers).flatMap { member, sets in
                    let rules = sets.map {
                        Rule.when(other.isIn(set: $0.name), then: Self.verdict($0.permission, fields, &table))
                    }
                    let verdict = FilterTable.Verdict.goto(table.chain(direction.rawValue, rules + others))
                    return keys(member.local, family).map { (key: $0, verdict: verdict) }
                }
                searches.append(.when(then: .jump(table.search(own, among: entries))))
            }
            return .goto(table.chain("judge", searches + [.when(then: .drop)]))
        }

        let request = judge(
            ConnectionFields(client: .source(family), server: .destination(family), port: .destinationPort))
        let reply = judge(ConnectionFields(client: .destination(family), server: .source(family), port: .sourcePort))
        let rules: [Rule] = [
            .when(.isReply, then: reply), .when(Self.isUntrackedReply, then: reply), .when(then: request),
        ]
        table.hook(.forward, table.exemptions + rules)
        return table.table
    }

    /// TCP connections from before the network's first policy are not tracked, so their ports tell the direction. A packet without SYN
    /// cannot open a connection.
    private static var isUntrackedReply: [FilterExpression] {
        let clientPorts = BridgeNetworks.clientPorts
        let hasNoSYN: [FilterExpression] = [
            .payload(.transport, offset: 13, length: 1, into: 1), .bitwiseAnd(register: 1, mask: [2]),
            .compare(register: 1, equal: true, [0]),
        ]
        let conditions: [[FilterExpression]] = [
            .hasNoConnection, PacketField.sourcePort.isIn(PolicyPorts(1...clientPorts.lowerBound - 1, .tcp)),
            PacketField.destinationPort.isIn(PolicyPorts(clientPorts, .tcp)), hasNoSYN,
        ]
        return conditions.flatMap(\.self)
    }

    /// The members with which a party may have connections, in one set for each permission.
    private func peerSets(of party: Party, _ direction: PolicyDirection, _ table: inout PolicyTable) -> [(
        name: String, permission: Permission
    )] {
        var order: [Permission] = []
        var addresses: [Permission: [IPv4Address]] = [:]
        for other in members {
            var permission =
                direction == .outgoing
                ? Permission(from: party, to: other.party) : Permission(from: other.party, to: party)
            if permission.allowed == [] { continue }
            // Only the client's node records, and for a published port its host does.
            if direction == .incoming || party == .router { permission.listed = permission.allowed }
            if addresses[permission] == nil { order.append(permission) }
            addresses[permission, default: []] += other.addresses
        }
        let family = table.family
        return order.map { (table.set(of: keys(addresses[$0] ?? [], family)), $0) }
    }

    private static func verdict(_ permission: Permission, _ fields: ConnectionFields, _ table: inout PolicyTable)
        -> FilterTable.Verdict
    {
        guard let listed = permission.listed else { return .accept }
        var rules = listed.map { Rule.when(fields.port.isIn($0), then: .accept) }
        if permission.allowed != listed {
            let recording = table.recording(fields, then: .accept)
            rules +=
                permission.allowed?.map { .when(fields.port.isIn($0), then: recording) } ?? [.when(then: recording)]
        }
        rules.append(.when(then: table.denial(fields)))
        return .goto(table.chain("ports", rules))
    }
}
