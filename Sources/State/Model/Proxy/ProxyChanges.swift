/// One message of those that lead a node from one `ProxyTable` to the next.
public struct ProxyChanges: Codable, Sendable, Equatable {
    /// Routes, certificates and visitors in one message. With pages and long chains they are about 12 MB at most.
    static let entryLimit = 128

    var revision: UInt64
    var listeners: ProxyListeners
    var challenges: [String: String]
    /// Whether it builds on an empty table.
    var isFirst = false
    /// Whether the table is complete with it.
    public internal(set) var isLast = false
    var routes: [ProxyRoute] = []
    var removedRoutes: [String] = []
    var certificates: [String: Base64Bytes] = [:]
    var removedCertificates: [String] = []
    var visitors: [String: RouteVisitor]?
    var removedVisitors: [String]?
}

extension ProxyTable {
    /// The messages for a node that has the former table, or none. There is at least one.
    public func changes(since former: ProxyTable?) -> [ProxyChanges] {
        let old = former ?? ProxyTable()
        var newRoutes = routes.filter { old.routes[$0.key] != $0.value }.sorted { $0.key < $1.key }[...]
        var newCertificates = certificates.filter { old.certificates[$0.key] != $0.value }
            .sorted { $0.key < $1.key }[...]
        var newVisitors = (visitors ?? [:]).filter { old.visitors?[$0.key] != $0.value }
            .sorted { $0.key < $1.key }[...]
        var parts: [ProxyChanges] = []
        repeat {
            var part = ProxyChanges(revision: revision, listeners: listeners, challenges: challenges)
            part.routes = newRoutes.prefix(ProxyChanges.entryLimit).map(\.value)
            for (host, pem) in newCertificates.prefix(ProxyChanges.entryLimit) { part.certificates[host] = pem }
            newRoutes = newRoutes.dropFirst(ProxyChanges.entryLimit)
            newCertificates = newCertificates.dropFirst(ProxyChanges.entryLimit)
            if !newVisitors.isEmpty {
                part.visitors = Dictionary(
                    uniqueKeysWithValues: newVisitors.prefix(ProxyChanges.entryLimit).map { ($0, $1) })
            }
            newVisitors = newVisitors.dropFirst(ProxyChanges.entryLimit)
            part.isLast = newRoutes.isEmpty && newCertificates.isEmpty && newVisitors.isEmpty
            parts.append(part)
        } while parts.last?.isLast == false
        parts[0].isFirst = former == nil
        parts[0].removedRoutes = old.routes.keys.filter { routes[$0] == nil }.sorted()
        parts[0].removedCertificates = old.certificates.keys.filter { certificates[$0] == nil }.sorted()
        parts[0].removedVisitors = old.visitors?.keys.filter { visitors?[$0] == nil }.sorted()
        return parts
    }

    /// Applies one of the messages of `changes(since:)`.
    public mutating func apply(_ changes: ProxyChanges) {
        if changes.isFirst { self = ProxyTable() }
        (revision, listeners, challenges) = (changes.revision, changes.listeners, changes.challenges)
        for id in changes.removedRoutes { routes[id] = nil }
        for route in changes.routes { routes[route.route.id] = route }
        for host in changes.removedCertificates { certificates[host] = nil }
        certificates.merge(changes.certificates) { $1 }
        var all = visitors.take() ?? [:]
        for key in changes.removedVisitors ?? [] { all[key] = nil }
        all.merge(changes.visitors ?? [:]) { $1 }
        visitors = all.isEmpty ? nil : all
    }
}
