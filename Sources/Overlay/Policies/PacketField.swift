import Model
import Platform

/// An address or a port that policy rules read from a packet or from its tracked connection.
enum PacketField: Hashable {
    case header(FilterExpression.PayloadBase, offset: UInt32, length: UInt32)
    case tracked(FilterExpression.TupleKey, ofReply: Bool)

    static let sourcePort = header(.transport, offset: 0, length: 2)
    static let destinationPort = header(.transport, offset: 2, length: 2)

    static func source(_ family: FilterTable.Family) -> PacketField {
        family == .ipv6 ? header(.network, offset: 8, length: 16) : header(.network, offset: 12, length: 4)
    }

    static func destination(_ family: FilterTable.Family) -> PacketField {
        family == .ipv6 ? header(.network, offset: 24, length: 16) : header(.network, offset: 16, length: 4)
    }

    func load(into register: UInt32 = 1) -> FilterExpression {
        switch self {
        case .header(let base, let offset, let length): .payload(base, offset: offset, length: length, into: register)
        case .tracked(let key, let isOfReply): .tuple(key, ofReply: isOfReply, into: register)
        }
    }

    func equals(_ bytes: [UInt8]) -> [FilterExpression] { [load(), .compare(register: 1, equal: true, bytes)] }

    func isIn(set name: String) -> [FilterExpression] { [load(), .member(of: name, register: 1, isMember: true)] }

    func isIn(_ range: AddressRange) -> [FilterExpression] {
        if range.length == 0 { return [] }
        if range.isSingleAddress { return equals(range.bytes) }
        return [load(), .bitwiseAnd(register: 1, mask: range.mask), .compare(register: 1, equal: true, range.bytes)]
    }

    /// Nil matches all ports and protocols.
    func isIn(_ ports: PolicyPorts?) -> [FilterExpression] {
        guard let ports else { return [] }
        let (first, last) = (ports.numbers.lowerBound.bytes, ports.numbers.upperBound.bytes)
        let range: [FilterExpression] = [
            load(), .bound(register: 1, isLower: true, first), .bound(register: 1, isLower: false, last),
        ]
        return .transport(ports.transport.number) + (first == last ? equals(first) : range)
    }
}

/// Where a packet has the two ends of its connection.
struct ConnectionFields: Hashable {
    var client: PacketField
    var server: PacketField
    /// The server's port.
    var port: PacketField
}

extension UInt16 {
    /// In network byte order.
    var bytes: [UInt8] { [UInt8(self >> 8), UInt8(truncatingIfNeeded: self)] }
}

extension [FilterExpression] {
    static var isReply: Self { [.conntrack(.direction, into: 1), .compare(register: 1, equal: true, [1])] }
    static var isRequest: Self { [.conntrack(.direction, into: 1), .compare(register: 1, equal: true, [0])] }
    /// An ICMP error or a reset that belongs to a tracked connection.
    static var isRelated: Self { bits(.state, 1 << 2, set: true) }
    /// The packet is invalid, or excluded from tracking.
    static var hasNoConnection: Self { bits(.state, 1 << 0 | 1 << 6, set: true) }
    /// No packet of the connection has passed yet (IPS_CONFIRMED).
    static var isFirstPacket: Self { bits(.status, 1 << 3, set: false) }

    static var isNeighbourSolicitation: Self { icmpv6(type: 135) }
    static var isNeighbourAdvertisement: Self { icmpv6(type: 136) }

    private static func icmpv6(type: UInt8) -> Self {
        transport(58) + PacketField.header(.transport, offset: 0, length: 1).equals([type])
    }

    static func input(in group: InterfaceGroup) -> Self {
        [.meta(.inputInterfaceGroup, into: 1), .compare(register: 1, equal: true, hostOrder(group.rawValue))]
    }

    static func output(in group: InterfaceGroup) -> Self {
        [.meta(.outputInterfaceGroup, into: 1), .compare(register: 1, equal: true, hostOrder(group.rawValue))]
    }
}

extension FilterTable.Rule {
    /// A rule with a verdict for the packets that meet all conditions.
    static func when(_ conditions: [FilterExpression]..., then verdict: FilterTable.Verdict) -> Self {
        Self(conditions.flatMap(\.self) + [.verdict(verdict)])
    }
}
