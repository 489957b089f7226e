public import HTTP
internal import Model
public import Platform

/// Where a prepared query comes from: what is near depends on it.
public struct QueryOrigin: Sendable {
    /// The name of the node that is asked.
    public var node: String
    /// The client's IP address; nil for one on the node that is asked.
    public var address: String?

    public init(node: String, address: String? = nil) {
        self.node = node
        self.address = address
    }
}

/// What a prepared query has found.
public struct QueryResult: Sendable {
    /// Those on the node that is to be near, then the others, each in random order.
    public let instances: [CatalogInstance]
    /// How many are on that node.
    public let nearest: Int
    /// For how many seconds clients may keep their addresses; nil for the server's default.
    public let timeToLive: UInt32?
    let query: PreparedQuery
}

extension Catalog {
    /// Runs the prepared query of that name or ID.
    ///
    /// - Parameter isOpen: whether the client may read the catalog, which counts unless the query has a token.
    /// - Returns: nil if there is no such query.
    /// - Throws: `HTTPError` 403 where the catalog may not be read, 500 for the ID of a template.
    public func run(
        query name: String, from origin: QueryOrigin, at now: Timestamp, isOpen: @autoclosure () -> Bool
    ) throws(HTTPError) -> QueryResult? {
        guard let known = try queries.find(name) else { return nil }
        return try run(known, from: origin, at: now, isOpen: isOpen())
    }

    /// Runs a query that was found before.
    ///
    /// - Parameter near: the node that the client wants to be near, in place of the query's own choice.
    /// - Throws: `HTTPError` 403 where the catalog may not be read.
    func run(
        _ known: KnownQuery, from origin: QueryOrigin, near: String = "", at now: Timestamp,
        isOpen: @autoclosure () -> Bool = true
    ) throws(HTTPError) -> QueryResult {
        guard known.admitsAll(at: now) ?? isOpen() else {
            throw HTTPError(
                .forbidden, "Permission denied: the prepared query or its token lacks read permission on catalog")
        }
        let selection = known.query.selection
        let found = instances(for: selection).shuffled()
        let timeToLive = QueryDuration.parse(known.query.timeToLive).map { UInt32(clamping: $0.components.seconds) }
        guard let preferred = node(near: near.isEmpty ? selection.near : near, from: origin) else {
            return QueryResult(instances: found, nearest: 0, timeToLive: timeToLive, query: known.query)
        }
        let key = CatalogName(preferred)
        let nearest = found.filter { CatalogName($0.node.name) == key }
        let others = nearest.isEmpty ? found : found.filter { CatalogName($0.node.name) != key }
        return QueryResult(
            instances: nearest + others, nearest: nearest.count, timeToLive: timeToLive, query: known.query)
    }

    /// The name of the node that a query calls near; nil where none is, or the client's is not known.
    private func node(near: String, from origin: QueryOrigin) -> String? {
        switch near {
        case "": return nil
        case "_agent": return origin.node
        case "_ip":
            guard let address = origin.address else { return origin.node }
            if IPv4Address(address)?.isLoopback == true || IPv6Address(address) == .loopback { return origin.node }
            return nodes(at: address).first?.name
        default: return near
        }
    }

    private func instances(for selection: PreparedQuery.Selection) -> [CatalogInstance] {
        let unwanted = selection.tags.compactMap { $0.after(bytes: "!").map { CatalogName(String($0)) } }
        let wanted = selection.tags.filter { !$0.hasPrefix(bytes: "!") }.map { CatalogName($0) }
        return instances(of: selection.service).filter { instance in
            let status =
                selection.ignoredChecks.isEmpty
                ? instance.status
                : instance.checks.filter { !selection.ignoredChecks.contains($0.id) }.map(\.status).max() ?? .passing
            guard status == .passing || (status == .warning && !selection.isPassingOnly) else { return false }
            if !selection.tags.isEmpty {
                let tags = Set(instance.service.tags.map { CatalogName($0) })
                guard tags.isSuperset(of: wanted), tags.isDisjoint(with: unwanted) else { return false }
            }
            return Self.has(selection.nodeMeta, instance.node.meta)
                && Self.has(selection.serviceMeta, instance.service.meta)
        }
    }

    private static func has(_ wanted: [String: String], _ meta: [String: String]) -> Bool {
        wanted.allSatisfy { meta[$0.key]?.hasSameBytes(as: $0.value) ?? false }
    }
}
