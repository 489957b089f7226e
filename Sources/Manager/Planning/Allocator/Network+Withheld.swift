import Model
import Platform

/// A proxy outlives its daemon, and keeps its table while its node is cut off. If another task got the address of one of its targets, that
/// task would receive requests past its own `auth` and `allow`.
extension Network {
    var withheldAddresses: Set<IPv4Address> {
        Set((withheld ?? []).lazy.flatMap(\.addresses).compactMap { IPv4Address($0) })
    }

    /// Withholds addresses for the proxies that have newly lost the leader, and releases those that no proxy knows any more.
    ///
    /// - Parameters:
    ///   - absent: the nodes with a proxy that are down, or whose daemon is stopped.
    ///   - isAway: whether a node has neither returned nor been removed.
    ///   - known: the addresses that a proxy may have in its table now.
    mutating func withholdAddresses(for absent: [String], isAway: (String) -> Bool, known: () -> [IPv4Address]) {
        var entries = withheld ?? []
        for index in entries.indices { entries[index].nodeIDs.removeAll { !isAway($0) } }
        // An entry relies on those before it, so only the last ones can go.
        while entries.last?.nodeIDs.isEmpty == true { entries.removeLast() }
        entries.removeAll { $0.nodeIDs.isEmpty && $0.addresses.isEmpty }
        withheld = entries.isEmpty ? nil : entries
        let noted = Set(entries.lazy.flatMap(\.nodeIDs))
        let added = absent.filter { nodeAddresses?[$0] != nil && !noted.contains($0) }
        guard !added.isEmpty else { return }
        let addresses = Set(known()).subtracting(withheldAddresses).sorted().map { "\($0)" }
        withheld = entries + [WithheldAddresses(nodeIDs: added, addresses: addresses)]
    }
}
