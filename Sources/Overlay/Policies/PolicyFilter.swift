import Model
import NetworkPolicy
import Platform

typealias ConnectionPeers = (client: PolicyPeer, server: PolicyPeer, port: PolicyPorts?)

/// The policy rules of one namespace.
protocol PolicyRules: Equatable, Sendable {
    var tables: [FilterTable] { get }
    /// The peers of each connection that these rules have counted; nil where they are unknown.
    func peers(of connections: [TalliedConnection]) -> [ConnectionPeers?]
}

/// Keeps the policy tables of one namespace in the kernel, and reads the connections that they have counted. All calls block.
struct PolicyFilter<Rules: PolicyRules> {
    private enum Content {
        /// An earlier process may have left tables, or the last change has failed.
        case unknown
        case empty
        case rules(Rules, [FilterTable], [PacketFilter.Seal])
    }

    private let place: Place
    private let tableName: String
    private var content = Content.unknown

    init(in place: Place, tableName: String) { (self.place, self.tableName) = (place, tableName) }

    var hasRules: Bool { if case .rules = content { true } else { false } }

    /// Whether the kernel got these rules last. Nil stands for no tables.
    func has(_ wanted: Rules?) -> Bool {
        switch content {
        case .unknown: false
        case .empty: wanted == nil
        case .rules(let rules, _, _): rules == wanted
        }
    }

    /// Replaces the tables that differ. Their counts are lost, so call `takeConnections` first.
    mutating func install(_ rules: Rules?) throws {
        var former: [PacketFilter.Seal]?
        if case .rules(_, _, let seals) = content { former = seals }
        content = .unknown
        guard let rules else {
            try place.run { [tableName] in try PacketFilter().removePolicyTables(named: tableName) }
            content = .empty
            return
        }
        let tables = rules.tables
        let seals = tables.map(PacketFilter.Seal.init)
        try place.run(timed: .rules) { [former] in
            let filter = try PacketFilter()
            for (table, seal) in zip(tables, seals) where try !(former?.contains(seal) ?? filter.holds([seal])) {
                try filter.replace(table, sealed: seal)
            }
        }
        content = .rules(rules, tables, seals)
    }

    /// Restores the tables that another program has changed, and returns their number.
    func repair() throws -> Int {
        guard case .rules(_, let tables, let seals) = content else { return 0 }
        return try place.run {
            let filter = try PacketFilter()
            return try zip(tables, seals).count { try filter.ensure($0, sealed: $1) }
        }
    }

    /// The unlisted connections since the last call. Tables that are gone have none.
    func takeConnections(at now: Timestamp) -> [UnlistedConnection] {
        guard case .rules(let rules, let tables, _) = content else { return [] }
        let connections = try? place.run { () throws -> [UnlistedConnection] in
            let filter = try PacketFilter()
            var result: [UnlistedConnection] = []
            for table in tables where table.family != .bridge {
                for set in PolicyTable.Tally.allCases {
                    let tallies = try filter.tallies(in: set.rawValue, of: table).compactMap { key, packets in
                        TalliedConnection(key: key).map { (connection: $0, count: set == .ongoing ? 0 : packets) }
                    }
                    if tallies.isEmpty { continue }
                    try filter.empty(set.rawValue, of: table)
                    for case (let peers?, let tally) in zip(rules.peers(of: tallies.map(\.connection)), tallies) {
                        result.append(
                            UnlistedConnection(
                                from: peers.client, to: peers.server, port: peers.port, isDenied: set == .denied,
                                count: tally.count, at: now))
                    }
                }
            }
            return result
        }
        return connections ?? []
    }
}

extension PacketFilter {
    func removePolicyTables(named name: String) throws {
        for family in [FilterTable.Family.bridge, .ipv6, .ipv4] { try removeIfPresent(name, family) }
    }
}
