import Model
import Platform

/// The host's rules that show its firewall the container's port in packets for the ingress router. Pure.
///
/// The router needs the published port to find the service, whereas a rule in `DOCKER-USER` names the container's port. So a packet has the
/// container's port only while it passes the forward hook. Connection tracking never sees the change.
struct RoutedPorts: Sendable, Equatable {
    /// Before and after the chains of other firewalls.
    private static let priorities: (show: Int32, restore: Int32) = (-2, 300)

    /// The router's address on the gateway bridge.
    private let router: IPv4Address
    private var ports: [HostRules.Port] = []

    /// Includes the ports that lead to local tasks at present, because connections through the router may still be open.
    init(_ published: [PublishedPort], router: IPv4Address) {
        self.router = router
        for port in published where port.hostTaskID == nil && port.port != port.targetPort && port.transport != .sctp {
            ports.append(.init(transport: port.transport, port: port.port, targetPort: port.targetPort, backends: []))
        }
    }

    func add(to table: inout FilterTable) {
        guard !ports.isEmpty else { return }
        let elements = ports.map {
            FilterTable.VerdictMap.Element(transport: $0.transport.number, port: $0.port, .goto("show-\($0.name)"))
        }
        table.maps.append(.init(name: "routed", key: .transportAndPort, elements: elements))
        table.chains += ports.map {
            .init("show-\($0.name)", Self.setPort(of: $0.transport, to: .immediate(register: 1, $0.targetPort.bytes)))
        }
        let published = FilterExpression.tuple(.sourcePort, ofReply: true, into: 1)
        let toRouter: [FilterExpression] = .destination(router) + .isRequest
        let show = FilterTable.Rule(toRouter + .transportAndPort(in: "routed"))
        let restore = FilterTable.Rule.when(toRouter, then: .goto("published-port"))
        table.chains += [
            .init("published-port", Self.setPort(of: .tcp, to: published) + Self.setPort(of: .udp, to: published)),
            .init("show", .filter, .forward, priority: Self.priorities.show, [show]),
            .init("restore", .filter, .forward, priority: Self.priorities.restore, [restore]),
            // For a packet that passes while the table is replaced, as in `FilterTable.translateDestinations`.
            .init("restore-again", .filter, .forward, priority: Self.priorities.restore + 1, [restore]),
        ]
    }

    /// The rules that set the destination port to the value that `load` puts into register 1.
    private static func setPort(of transport: TransportProtocol, to load: FilterExpression) -> [FilterTable.Rule] {
        let offset: UInt32 = transport == .tcp ? 16 : 6
        let matches = [FilterExpression].transport(transport.number)
        let set: [FilterExpression] = [
            load, .setPayload(.transport, offset: 2, length: 2, from: 1, checksumOffset: offset),
        ]
        guard transport == .udp else { return [.init(matches + set)] }
        // A datagram without a checksum must not get one. It is cleared afterwards, because `nft` loads a saved rule with the update.
        let hasNoChecksum = PacketField.header(.transport, offset: offset, length: 2).equals([0, 0])
        let clear: [FilterExpression] = [
            .immediate(register: 1, [0, 0]), .setPayload(.transport, offset: offset, length: 2, from: 1),
        ]
        return [.when(matches, hasNoChecksum, set, clear, then: .accept), .init(matches + set)]
    }
}
