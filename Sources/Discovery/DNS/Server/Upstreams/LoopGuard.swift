import Platform

/// Finds upstream servers that send our queries back to us, at whatever distance.
///
/// A query that comes while the same one is under way may be such a one. Then each server is asked for a name that nobody else
/// can know: whoever asks us for it has it from that server.
struct LoopGuard {
    /// For how many seconds a server is left out. Its settings may have been put right by then.
    static let exclusion: Int64 = 300

    /// A question for one server.
    struct Probe: Equatable {
        var server: SocketAddress
        var name: DomainName
    }

    /// The names of private addresses are often forwarded here together with the cluster's domain. Whoever does that still knows
    /// the names of others.
    private struct Exclusion: Hashable {
        var server: SocketAddress
        var isForAddresses: Bool
    }

    private var probes: [Probe] = []
    private var excluded: [Exclusion: Int64] = [:]
    private var nextCheck = Int64.min
    /// Between two checks.
    private var pauses = Backoff(from: .seconds(5), to: .seconds(60))

    /// Forgets what was found: the servers are others.
    mutating func reset() { self = LoopGuard() }

    /// - Parameter isForAddresses: whether it is to be asked for names of addresses, or for all others.
    func isExcluded(_ server: SocketAddress, forAddresses isForAddresses: Bool, now: Int64) -> Bool {
        excluded[Exclusion(server: server, isForAddresses: isForAddresses)].map { now < $0 } ?? false
    }

    /// The next question to the servers, below the name of the query that came twice, because a server may send only
    /// some names here.
    /// None while the last check is recent.
    mutating func check(
        _ servers: [SocketAddress], near name: DomainName, now: Int64, using random: inout some RandomNumberGenerator
    ) -> [Probe] {
        guard now >= nextCheck else { return [] }
        nextCheck = now + pauses.next().components.seconds
        probes = servers.compactMap { server in
            let label = String(random.next() as UInt64, radix: 16)
            return (try? name.name(of: DomainName(label))).map { Probe(server: server, name: $0) }
        }
        return probes
    }

    /// The server that a query for this name must have come from.
    func server(asking name: DomainName) -> SocketAddress? { probes.first { $0.name == name }?.server }

    mutating func exclude(_ server: SocketAddress, forAddresses isForAddresses: Bool, now: Int64) {
        excluded[Exclusion(server: server, isForAddresses: isForAddresses)] = now + Self.exclusion
    }

    /// When the next server is no longer left out.
    func nextReturn(after now: Int64) -> Int64 { excluded.values.filter { $0 > now }.min() ?? .max }
}
