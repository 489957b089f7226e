import Model
import NetworkPolicy
import Platform

/// The policy rules in the host's namespace: connections of containers to addresses, and connections to published ports. Pure.
///
/// The host translates addresses, so the rules read the tracked connection and not the packet.
struct HostPolicy: PolicyRules {
    private typealias Rule = FilterTable.Rule

    /// A published port of a service that restricts incoming connections.
    struct Port: Equatable {
        let published: PolicyPorts
        let target: PolicyPorts
        let service: ServicePolicy

        init(_ port: PublishedPort, of service: ServicePolicy) {
            published = PolicyPorts(port.port...port.port, port.transport)
            target = PolicyPorts(port.targetPort...port.targetPort, port.transport)
            self.service = service
        }
    }

    var tableName: String
    var hasIPv6: Bool
    /// The host's address on the gateway bridge.
    var gateway: IPv4Prefix
    var nodeAddress: IPv4Address
    var dataPathPort: UInt16
    var blocked: [AddressRange]
    /// The addresses on the gateway bridge, by the names of its ports.
    var tenants: [String: IPv4Address] = [:]
    /// The services of this node's tasks, by the tasks' addresses on the gateway bridge.
    var services: [IPv4Address: ServicePolicy] = [:]
    var router: IPv4Address?
    var ports: [Port] = []
    var filtersBridges = false
    /// The subnets of the gateway bridge.
    var subnets: SubnetPair?

    /// The connection as its client has opened it.
    private static let dialled = ConnectionFields(
        client: .tracked(.source, ofReply: false), server: .tracked(.destination, ofReply: false),
        port: .tracked(.destinationPort, ofReply: false))
    /// The connection after the translation of a published port.
    private static let delivered = ConnectionFields(
        client: dialled.client, server: .tracked(.source, ofReply: true), port: .tracked(.sourcePort, ofReply: true))

    var tables: [FilterTable] {
        let check = AddressCheck(tenants: tenants, subnets: subnets).table(
            named: tableName, fromSandbox: .input(in: .gatewayPorts))
        return [ipv4Table] + (hasIPv6 ? [ipv6Table] : []) + [check]
    }

    func peers(of connections: [TalliedConnection]) -> [ConnectionPeers?] {
        connections.map { connection in
            let (from, to) = (IPv4Address(bytes: connection.client.bytes), IPv4Address(bytes: connection.server.bytes))
            let visitor = PolicyPeer.addresses(from.map(gateway.contains) == true ? node : connection.client)
            if let service = to.flatMap({ services[$0] }) { return (visitor, .service(service.name), connection.port) }
            if to == nil || to == router, let port = ports.first(where: { $0.published == connection.port }) {
                return (visitor, .service(port.service.name), port.target)
            }
            let task = from ?? services.keys.first { subnets?.address(like: $0).bytes == connection.client.bytes }
            let service = task.flatMap { services[$0] }.map { PolicyPeer.service($0.name) }
            return (service ?? .addresses(connection.client), .addresses(connection.server), connection.port)
        }
    }

    private var node: AddressRange { AddressRange(bytes: nodeAddress.bytes) }

    private var ipv4Table: FilterTable {
        var table = PolicyTable(tableName, .ipv4)
        table.filtersBridges = filtersBridges
        let tasks = services.sorted { $0.key < $1.key }
        let clients = tasks.compactMap { address, service in
            service.outgoing.map {
                (key: address.bytes, verdict: Self.verdict($0, peer: Self.dialled.server, Self.dialled, &table))
            }
        }
        var servers = tasks.compactMap { address, service in
            service.incoming.map { (key: address.bytes, verdict: verdict(forVisitors: $0, Self.delivered, &table)) }
        }
        if let router {
            servers.append((router.bytes, publishedPorts(Self.delivered, &table)))
        }
        let (source, destination) = (PacketField.source(.ipv4), PacketField.destination(.ipv4))
        let bridge = AddressRange(bytes: gateway.address.bytes, length: gateway.length)
        let isRelayed = Self.dialled.server.equals(PortRelay.target.bytes)
        let isTunnel = PacketField.destinationPort.isIn(PolicyPorts(dataPathPort...dataPathPort, .udp))
        let rules: [Rule] = [
            // A VXLAN packet could carry any source address into an overlay network.
            .when(.input(in: .containerBridges), isTunnel, then: .drop),
            .when(.hasNoConnection, source.isIn(bridge), then: .drop),
            .when(.hasNoConnection, destination.isIn(bridge), then: .drop),
            blockingRule(&table),
            .when(then: .jump(table.search(Self.dialled.client, among: clients))),
            // The IPv6 table has judged the relay's client.
            .when(isRelayed, Self.dialled.client.equals([127, 0, 0, 1]), then: .accept),
            .when(then: .jump(table.search(Self.delivered.server, among: servers))),
        ]
        let judge = FilterTable.Verdict.goto(table.chain("judge", table.exemptions + rules))
        let (fromContainer, toContainer) = (
            Rule.when(.input(in: .containerBridges), then: judge),
            Rule.when(.output(in: .containerBridges), then: judge)
        )
        let isNotRoot: [FilterExpression] = [
            .meta(.socketUser, into: 1), .compare(register: 1, equal: false, [0, 0, 0, 0]),
        ]
        table.hook(.forward, [fromContainer, toContainer])
        table.hook(.input, [fromContainer])
        // In this hook, a translated packet still has the interface of its former destination.
        table.hook(
            .output,
            [
                .when(isRelayed, destination.isIn(bridge), isNotRoot, then: .drop),
                .when(destination.isIn(bridge), then: judge),
            ])
        return table.table
    }

    /// Tasks on networks with IPv6 open connections by it. So may containers on the node's own networks, and the relay listens on it.
    private var ipv6Table: FilterTable {
        var table = PolicyTable(tableName, .ipv6)
        let clients = services.sorted { $0.key < $1.key }.compactMap { address, service in
            service.outgoing.flatMap { restriction in
                subnets.map {
                    (
                        key: $0.address(like: address).bytes,
                        verdict: Self.verdict(restriction, peer: Self.dialled.server, Self.dialled, &table)
                    )
                }
            }
        }
        let outgoing = Rule.when(then: .jump(table.search(Self.dialled.client, among: clients)))
        let common = table.exemptions + [blockingRule(&table), outgoing]
        // These rules read the packet. After a firewall reload, the kernel may take the relay for the client of an open connection.
        let (source, destination) = (PacketField.source(.ipv6), PacketField.destination(.ipv6))
        let request = publishedPorts(.init(client: source, server: destination, port: .destinationPort), &table)
        let reply = publishedPorts(.init(client: destination, server: source, port: .sourcePort), &table)
        table.hook(.forward, common)
        table.hook(.input, common + [.when(then: request)])
        table.hook(.output, table.exemptions + [.when(then: reply)])
        return table.table
    }

    private func blockingRule(_ table: inout PolicyTable) -> Rule {
        // Answers to visitors pass, and so does traffic within a network of the node.
        var rules: [Rule] = [
            .when(.isReply, then: .return),
            .when(.output(in: .containerBridges), .isNotDestinationTranslated, then: .return),
        ]
        for range in blocked where range.isIPv6 == (table.family == .ipv6) {
            rules.append(.when(.isRequest, Self.dialled.server.isIn(range), then: table.denial(Self.dialled)))
            rules.append(.when(.hasNoConnection, PacketField.destination(table.family).isIn(range), then: .drop))
        }
        return .when(.input(in: .containerBridges), then: .jump(table.chain("blocked", rules)))
    }

    /// Judges connections that still have the published port: those to the ingress router and to the relay.
    private func publishedPorts(_ fields: ConnectionFields, _ table: inout PolicyTable) -> FilterTable.Verdict {
        let rules: [Rule] = [TransportProtocol.tcp, .udp].map { transport in
            let entries = ports.compactMap { port -> (key: [UInt8], verdict: FilterTable.Verdict)? in
                guard port.published.transport == transport, var restriction = port.service.incoming else { return nil }
                restriction.rules = restriction.rules.filter { $0.covers(port.target) }.map { PolicyRule($0.peer) }
                return (port.published.numbers.lowerBound.bytes, verdict(forVisitors: restriction, fields, &table))
            }
            let isTransport = [FilterExpression].transport(transport.number)
            return .when(isTransport, then: .goto(table.search(fields.port, among: entries, after: isTransport)))
        }
        return .goto(table.chain("published", rules))
    }

    /// A container of this node counts as the node's address, which it also has at the published ports of other nodes.
    private func verdict(
        forVisitors restriction: ServicePolicy.Restriction, _ fields: ConnectionFields, _ table: inout PolicyTable
    )
        -> FilterTable.Verdict
    {
        var ofNode = restriction
        ofNode.rules = restriction.rules.filter {
            if case .addresses(let range) = $0.peer { range.contains(node) } else { $0.peer == .any }
        }.map { PolicyRule(.any, ports: $0.ports) }
        let asNode = Self.verdict(ofNode, peer: fields.client, fields, &table)
        var rules: [Rule] = [
            .when(.isRequest, .input(in: .containerBridges), then: asNode),
            .when(.isReply, .output(in: .containerBridges), then: asNode),
        ]
        if table.family == .ipv4 { rules.append(.when(fields.client.equals(gateway.address.bytes), then: asNode)) }
        rules.append(.when(then: Self.verdict(restriction, peer: fields.client, fields, &table)))
        return .goto(table.chain("visitors", rules))
    }

    /// Applies the rules that name addresses. An allowed packet returns, because the policy of its other end is still to be applied.
    private static func verdict(
        _ restriction: ServicePolicy.Restriction, peer: PacketField, _ fields: ConnectionFields,
        _ table: inout PolicyTable
    ) -> FilterTable.Verdict {
        var rules: [Rule] = restriction.rules.compactMap { rule in
            switch rule.peer {
            case .any: .when(fields.port.isIn(rule.ports), then: .return)
            case .addresses(let range) where range.isIPv6 == (table.family == .ipv6):
                .when(peer.isIn(range), fields.port.isIn(rule.ports), then: .return)
            default: nil
            }
        }
        rules.append(
            .when(then: restriction.isEnforced ? table.denial(fields) : table.recording(fields, then: .return)))
        return .goto(table.chain("addresses", rules))
    }
}
