import Platform

/// The instructions of the nf_tables machine that Martlet's rules are made of (<linux/netfilter/nf_tables.h>).
///
/// Registers are the kernel's: 1 to 4 of 16 bytes, 8 to 23 of 4 bytes over the same memory; 0 is the verdict.
enum FilterExpression: Sendable, Hashable {
    enum PayloadBase: UInt32, Sendable {
        case link = 0
        case network = 1
        case transport = 2
    }

    enum MetaKey: UInt32, Sendable {
        case inputInterfaceIndex = 4
        case inputInterfaceName = 6
        case outputInterfaceName = 7
        case socketUser = 10
        case transportProtocol = 16
        case inputInterfaceGroup = 21
        case outputInterfaceGroup = 22
    }

    enum ConntrackKey: UInt32, Sendable {
        case state = 0
        case direction = 1
        case status = 2
    }

    /// A part of a tracked connection's addresses and ports.
    enum TupleKey: Sendable { case source, destination, sourcePort, destinationPort }

    enum Choice: UInt32, Sendable {
        case inTurn = 0
        case random = 1
    }

    enum Rejection: Sendable, Hashable {
        case portUnreachable
        case hostUnreachable
        case tcpReset
    }

    case payload(PayloadBase, offset: UInt32, length: UInt32, into: UInt32)
    /// Writes a register into the packet, and updates the checksum at `checksumOffset` of the same header.
    case setPayload(PayloadBase, offset: UInt32, length: UInt32, from: UInt32, checksumOffset: UInt32? = nil)
    /// Lowers the maximum segment size in a TCP packet's options. A smaller one stays.
    case setSegmentSize(from: UInt32)
    case meta(MetaKey, into: UInt32)
    case conntrack(ConntrackKey, into: UInt32)
    /// Sets the conntrack zone in which a request is looked up. Replies stay in the default zone.
    case setRequestZone(from: UInt32)
    /// The tuple of replies has the addresses after translation.
    case tuple(TupleKey, ofReply: Bool, into: UInt32)
    /// The type of the destination address (RTN_LOCAL, ...) by the routing table.
    case destinationAddressType(into: UInt32)
    /// The index of the input interface if a route to the source address leads through it, or else 0.
    case reversePath(into: UInt32)
    /// Whether the packet's local socket is transparent. The rule ends here if there is no such socket.
    case socketIsTransparent(into: UInt32)
    case bitwiseAnd(register: UInt32, mask: [UInt8])
    case compare(register: UInt32, equal: Bool, [UInt8])
    /// Compares a number in network byte order with an inclusive bound.
    case bound(register: UInt32, isLower: Bool, [UInt8])
    /// Matches if the registers from this one on are, or are not, a key of a named set.
    case member(of: String, register: UInt32, isMember: Bool)
    /// Adds the registers from this one on to a dynamic set, and counts the packet there.
    case tally(in: String, register: UInt32)
    case immediate(register: UInt32, [UInt8])
    case verdict(FilterTable.Verdict)
    /// Looks a register up in a named verdict map.
    case verdictMap(String, register: UInt32)
    /// A number below `modulus`, in host byte order.
    case choose(Choice, modulus: UInt32, into: UInt32)
    /// Replaces a chosen number by the address with that index.
    case pickAddress([IPv4Address], register: UInt32)
    case destinationTranslation(address: UInt32, port: UInt32?)
    /// Keeps the source port if it is free, unless `hasRandomPort` is set.
    case sourceTranslation(address: UInt32, hasRandomPort: Bool = false)
    case masquerade
    case reject(Rejection)
    case notrack
    case counter
}

/// Rules are written with these: each is the few instructions that one phrase of `nft` syntax stands for.
extension [FilterExpression] {
    static func destination(in prefix: IPv4Prefix) -> Self { address(prefix, offset: 16, equal: true) }
    static func destination(_ address: IPv4Address) -> Self {
        destination(in: IPv4Prefix(address: address, length: 32))
    }
    static func source(in prefix: IPv4Prefix) -> Self { address(prefix, offset: 12, equal: true) }
    static func source(notIn prefix: IPv4Prefix) -> Self { address(prefix, offset: 12, equal: false) }

    private static func address(_ prefix: IPv4Prefix, offset: UInt32, equal: Bool) -> Self {
        var expressions: Self = [.payload(.network, offset: offset, length: 4, into: 1)]
        if prefix.length < 32 { expressions.append(.bitwiseAnd(register: 1, mask: prefix.mask.bytes)) }
        return expressions + [.compare(register: 1, equal: equal, prefix.first.bytes)]
    }

    static func destination(_ address: IPv6Address) -> Self {
        [.payload(.network, offset: 24, length: 16, into: 1), .compare(register: 1, equal: true, address.bytes)]
    }

    static func source(in prefix: IPv6Prefix) -> Self {
        [
            .payload(.network, offset: 8, length: 16, into: 1), .bitwiseAnd(register: 1, mask: prefix.mask.bytes),
            .compare(register: 1, equal: true, prefix.network.address.bytes),
        ]
    }

    static func transport(_ number: UInt8) -> Self {
        [.meta(.transportProtocol, into: 1), .compare(register: 1, equal: true, [number])]
    }

    static func transport(_ number: UInt8, destinationPort: UInt16) -> Self {
        transport(number) + [
            .payload(.transport, offset: 2, length: 2, into: 1),
            .compare(
                register: 1, equal: true,
                [UInt8(truncatingIfNeeded: destinationPort >> 8), UInt8(truncatingIfNeeded: destinationPort)]),
        ]
    }

    /// Looks transport and destination port up in a verdict map: the key has 4 bytes for each, in register 1's first half.
    static func transportAndPort(in map: String) -> Self {
        [
            .meta(.transportProtocol, into: 1), .payload(.transport, offset: 2, length: 2, into: 9),
            .verdictMap(map, register: 1),
        ]
    }

    static func input(_ interface: String) -> Self { named(.inputInterfaceName, interface, equal: true) }
    static func input(not interface: String) -> Self { named(.inputInterfaceName, interface, equal: false) }
    static func output(_ interface: String) -> Self { named(.outputInterfaceName, interface, equal: true) }
    static func output(not interface: String) -> Self { named(.outputInterfaceName, interface, equal: false) }

    /// The packet is from this host. An empty interface name would match too, but `nft` does not load a saved rule with one.
    static var hasNoInput: Self {
        [.meta(.inputInterfaceIndex, into: 1), .compare(register: 1, equal: true, hostOrder(0))]
    }

    private static func named(_ key: FilterExpression.MetaKey, _ name: String, equal: Bool) -> Self {
        [.meta(key, into: 1), .compare(register: 1, equal: equal, interfaceName(name))]
    }

    /// An interface's name as a register holds it.
    static func interfaceName(_ name: String) -> [UInt8] {
        [UInt8](name.utf8.prefix(15)) + [UInt8](repeating: 0, count: 16 - Swift.min(name.utf8.count, 15))
    }

    /// The destination is one of this host's own addresses.
    static var destinationIsLocal: Self {
        [.destinationAddressType(into: 1), .compare(register: 1, equal: true, hostOrder(2))]
    }

    /// The packet came in on an interface that leads to its source address (RFC 3704, section 2.2).
    static var comesByRouteToSource: Self {
        [.reversePath(into: 1), .compare(register: 1, equal: false, hostOrder(0))]
    }

    static var hasLocalSocket: Self { [.socketIsTransparent(into: 1), .bound(register: 1, isLower: false, [1])] }

    /// The first packet of a TCP connection: SYN without ACK.
    static var isSYN: Self {
        transport(6) + [
            .payload(.transport, offset: 13, length: 1, into: 1), .bitwiseAnd(register: 1, mask: [0x12]),
            .compare(register: 1, equal: true, [0x02]),
        ]
    }

    /// Lowers the maximum segment size that a SYN or its reply announces.
    static func limitSegmentSize(to size: UInt16) -> Self {
        transport(6) + [
            .payload(.transport, offset: 13, length: 1, into: 1), .bitwiseAnd(register: 1, mask: [0x02]),
            .compare(register: 1, equal: false, [0]), .immediate(register: 1, size.bytes), .setSegmentSize(from: 1),
        ]
    }

    static var isNewConnection: Self { bits(.state, 1 << 3, set: true) }
    static var isNoNewConnection: Self { bits(.state, 1 << 3, set: false) }
    static var isDestinationTranslated: Self { bits(.status, 1 << 5, set: true) }
    static var isNotDestinationTranslated: Self { bits(.status, 1 << 5, set: false) }

    static func bits(_ key: FilterExpression.ConntrackKey, _ mask: UInt32, set: Bool) -> Self {
        [
            .conntrack(key, into: 1), .bitwiseAnd(register: 1, mask: hostOrder(mask)),
            .compare(register: 1, equal: !set, hostOrder(0)),
        ]
    }

    /// Sends new connections to one of the addresses in turn, to another port where one is given.
    ///
    /// - Precondition: there is at least one address.
    static func translateDestination(toOneOf addresses: [IPv4Address], port: UInt16? = nil) -> Self {
        precondition(!addresses.isEmpty)
        var expressions: Self
        if addresses.count == 1 {
            expressions = [.immediate(register: 1, addresses[0].bytes)]
        } else {
            expressions = [
                .choose(.inTurn, modulus: UInt32(addresses.count), into: 1), .pickAddress(addresses, register: 1),
            ]
        }
        if let port {
            let bytes = [UInt8(truncatingIfNeeded: port >> 8), UInt8(truncatingIfNeeded: port)]
            expressions.append(.immediate(register: 2, bytes))
        }
        return expressions + [.destinationTranslation(address: 1, port: port == nil ? nil : 2)]
    }

    /// The translation of a published port. `nft` loads a saved translation of ports only behind a match of the protocol.
    static func publish(_ transport: UInt8, at addresses: [IPv4Address], port: UInt16) -> Self {
        .transport(transport) + .translateDestination(toOneOf: addresses, port: port)
    }

    static func publish(_ transport: UInt8, at address: IPv6Address, port: UInt16) -> Self {
        .transport(transport) + [
            .immediate(register: 1, address.bytes),
            .immediate(register: 2, [UInt8(truncatingIfNeeded: port >> 8), UInt8(truncatingIfNeeded: port)]),
            .destinationTranslation(address: 1, port: 2),
        ]
    }

    static func translateSource(to address: IPv4Address, hasRandomPort: Bool = false) -> Self {
        [.immediate(register: 1, address.bytes), .sourceTranslation(address: 1, hasRandomPort: hasRandomPort)]
    }

    static func hostOrder(_ number: UInt32) -> [UInt8] {
        Swift.withUnsafeBytes(of: number) { [UInt8]($0) }
    }
}
