import Model
import Platform

/// Builds the policy table of one IP version. Equal chains and sets are shared.
///
/// The table has no verdict map: the former table's maps are empty for a moment when it is replaced, and packets would pass unjudged.
struct PolicyTable {
    typealias Rule = FilterTable.Rule
    typealias Verdict = FilterTable.Verdict

    /// The sets in which the kernel counts unlisted connections.
    enum Tally: String, CaseIterable {
        case denied, recorded
        /// The later packets of recorded connections. They show those that were open before the recording began.
        case ongoing
    }

    private static let tallyCapacity: UInt32 = 2_048
    /// A chain compares at most this many keys one after the other.
    private static let keysInARow = 8

    private(set) var table: FilterTable
    /// Whether the hooks see packets that stay on a bridge of the host.
    var filtersBridges = false
    private var chainNames: [[Rule]: String] = [:]
    private var setNames: [[[UInt8]]: String] = [:]

    var family: FilterTable.Family { table.family }
    private var address: FilterTable.KeySet.Part { family == .ipv6 ? .ipv6 : .ipv4 }

    init(_ name: String, _ family: FilterTable.Family) {
        table = FilterTable(family: family, name: name, chains: [])
        let parts = [address, address, .transport, .port]
        table.sets = Tally.allCases.map { .init(name: $0.rawValue, parts: parts, capacity: Self.tallyCapacity) }
    }

    /// The rules for packets that policies do not concern: errors of other connections, and neighbour discovery.
    var exemptions: [Rule] {
        let discovery: [[FilterExpression]] =
            family == .ipv6 ? [.isNeighbourSolicitation, .isNeighbourAdvertisement] : []
        return ([.isRelated] + discovery).map { .when($0, then: .accept) }
    }

    mutating func hook(_ hook: FilterTable.Hook, _ rules: [Rule]) {
        // Before the other filters, so that denials are counted.
        table.chains.append(.init("\(hook)", .filter, hook, priority: FilterTable.Priority.filter - 1, rules))
    }

    /// Returns the name of a chain with these rules.
    mutating func chain(_ purpose: String, _ rules: [Rule]) -> String {
        if let name = chainNames[rules] { return name }
        let name = "\(purpose)-\(chainNames.count)"
        chainNames[rules] = name
        table.chains.append(.init(name, rules))
        return name
    }

    /// Returns the name of a set with these addresses.
    mutating func set(of addresses: [[UInt8]]) -> String {
        if let name = setNames[addresses] { return name }
        let name = "peers-\(setNames.count)"
        setNames[addresses] = name
        table.sets.append(.init(name: name, parts: [address], keys: addresses))
        return name
    }

    /// Returns the name of a chain that finds the verdict for a field's value by binary search. It returns for other values.
    ///
    /// - Parameter context: a match that each rule begins with. `nft` prints a tracked port readably only behind its protocol.
    mutating func search(
        _ field: PacketField, among entries: [(key: [UInt8], verdict: Verdict)], after context: [FilterExpression] = []
    ) -> String {
        let sorted = entries.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        var (rest, rules) = (sorted[...], [Rule]())
        // Eight branches on each level, because the kernel allows only 16 levels of chains.
        let part = max(Self.keysInARow, (sorted.count + Self.keysInARow - 1) / Self.keysInARow)
        while rest.count > Self.keysInARow {
            let upper = Array(rest.suffix(part))
            let isUpper: [FilterExpression] = [field.load(), .bound(register: 1, isLower: true, upper[0].key)]
            rules.append(.when(context, isUpper, then: .goto(search(field, among: upper, after: context))))
            rest = rest.dropLast(part)
        }
        return chain("search", rules + rest.map { .when(context, field.equals($0.key), then: $0.verdict) })
    }

    /// Counts and refuses the connection.
    mutating func denial(_ fields: ConnectionFields) -> Verdict {
        // The reset of a bridged packet would not be translated back to the published port. A routed one needs the reset: the
        // kernel spends its allowance of ICMP messages on a redirect.
        let isBridged: [FilterExpression] = .input(in: .containerBridges) + .output(in: .containerBridges)
        let refusal: [Rule] =
            (filtersBridges ? [Rule(isBridged + [.reject(.portUnreachable)])] : []) + [
                Rule(.transport(TransportProtocol.tcp.number) + [.reject(.tcpReset)]),
                Rule([.reject(.portUnreachable)]),
            ]
        return .goto(chain("deny", tally(fields, in: .denied) + refusal))
    }

    /// Counts the connection, and goes on with `pass`.
    mutating func recording(_ fields: ConnectionFields, then pass: Verdict) -> Verdict {
        let first = chain("record-new", tally(fields, in: .recorded) + [.when(then: pass)])
        let later = tally(fields, in: .ongoing) + [.when(then: pass)]
        return .goto(chain("record", [.when(.isFirstPacket, then: .goto(first))] + later))
    }

    /// These rules have no verdict, because they do not match while the set is full.
    private func tally(_ fields: ConnectionFields, in set: Tally) -> [Rule] {
        let (first, width): (UInt32, UInt32) = (8, address.length / 4)
        let port = first + 2 * width + 1
        let key: [FilterExpression] = [
            fields.client.load(into: first), fields.server.load(into: first + width),
            .meta(.transportProtocol, into: port - 1),
        ]
        let add = FilterExpression.tally(in: set.rawValue, register: first)
        let numbers = [TransportProtocol.tcp.number, TransportProtocol.udp.number]
        let isOther: [FilterExpression] = numbers.flatMap {
            [.meta(.transportProtocol, into: 1), .compare(register: 1, equal: false, [$0])]
        }
        // Port 0, in a form that `nft` can print and load again.
        let noPort: [FilterExpression] = [
            PacketField.sourcePort.load(into: port), .bitwiseAnd(register: port, mask: [0, 0]),
        ]
        return numbers.map { Rule(.transport($0) + key + [fields.port.load(into: port), add]) }
            + [Rule(isOther + key + noPort + [add])]
    }
}

/// A key of a `PolicyTable.Tally`.
struct TalliedConnection: Sendable {
    let client: AddressRange
    let server: AddressRange
    let port: PolicyPorts?

    init?(key: [UInt8]) {
        guard key.count == 16 || key.count == 40 else { return nil }
        let (width, tail) = ((key.count - 8) / 2, Array(key.suffix(8)))
        client = AddressRange(bytes: Array(key[..<width]))
        server = AddressRange(bytes: Array(key[width..<2 * width]))
        let number = UInt16(tail[4]) << 8 | UInt16(tail[5])
        port = number == 0 ? nil : TransportProtocol(number: tail[0]).map { PolicyPorts(number...number, $0) }
    }
}
