import Model
import Platform

/// The sums of unlisted connections, in bounded memory.
package struct ConnectionLedger: Sendable {
    /// Beyond this number of entries, the oldest are dropped.
    package static let limit = 4_096
    /// A service's port keeps this many outside addresses apart. Further ones count as the whole address space.
    package static let addressLimit = 8

    /// The keys have no count and no time.
    private var entries: [UnlistedConnection: UnlistedConnection] = [:]

    package init() {}

    /// The newest first.
    package var connections: [UnlistedConnection] {
        entries.values.sorted {
            ($1.lastSeen, $0.client, $0.server, $0.port?.description ?? "") < (
                $0.lastSeen, $1.client, $1.server, $1.port?.description ?? ""
            )
        }
    }

    /// A count of 0 stands for an open connection, which counts only if its beginning was not seen.
    package mutating func add(_ seen: [UnlistedConnection]) {
        if seen.isEmpty { return }
        var addresses = Dictionary(entries.keys.map { ($0.widened, 1) }, uniquingKeysWith: +)
        for var connection in seen {
            if entries[connection.key] == nil {
                let wide = connection.widened
                addresses[wide.key, default: 0] += 1
                if addresses[wide.key, default: 0] > Self.addressLimit { connection = wide }
            }
            let known = entries[connection.key]
            connection.count = max(1, connection.count &+ (known?.count ?? 0))
            connection.lastSeen = max(connection.lastSeen, known?.lastSeen ?? .zero)
            entries[connection.key] = connection
        }
        if entries.count > Self.limit { for old in connections.dropFirst(Self.limit) { entries[old.key] = nil } }
    }
}

extension UnlistedConnection {
    fileprivate var key: UnlistedConnection {
        var key = self
        (key.count, key.lastSeen) = (0, .zero)
        return key
    }

    /// The same with the whole address space in place of an address.
    fileprivate var widened: UnlistedConnection {
        var wide = self
        wide.client = AddressRange(client)?.everywhere.description ?? client
        wide.server = AddressRange(server)?.everywhere.description ?? server
        return wide
    }
}
