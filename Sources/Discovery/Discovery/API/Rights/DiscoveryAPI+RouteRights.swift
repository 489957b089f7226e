public import Access
public import HTTP
internal import Model
internal import Platform

extension DiscoveryAPI {
    /// Query parameters with which a call about a key is still about that key alone.
    private static let singleKeyOptions: Set<String> = [
        "raw", "flags", "cas", "acquire", "release", "index", "wait", "consistent", "stale", "max_stale", "leader",
        "cached", "dc", "ns", "partition", "pretty", "token",
    ]

    /// The rights that a call needs. This API is dispatched by the part after `/v1/`, and so are its rights. A part that is not
    /// named here needs `admin` of the cluster.
    public static func rights(for request: HTTPRequest) -> RouteRights {
        let isReading = request.method == .get || request.method == .head
        let segments = (request.path.after(bytes: "/v1/") ?? "").split(
            byte: "/", maxSplits: 2, omittingEmptySubsequences: false)
        let (part, subject) = (segments.first ?? "", segments.dropFirst().first ?? "")
        let access = { (kind: AccessPolicy.Kind) -> RouteRights in
            isReading ? .read(kind, .all) : .write(kind, .all, reach: .never)
        }
        let rights: RouteRights
        switch (part, subject) {
        case ("kv", _):
            let key = try? PercentCoding.decode(String(request.path.after(bytes: "/v1/kv/") ?? ""))
            let isSingle = request.query.items.allSatisfy { singleKeyOptions.contains($0.name) }
            rights = access(.key).about(key: key, isSingle: isSingle)
        case ("txn", _): rights = .write(.key, .all, reach: .never)
        case ("session", "list"), ("session", "info"), ("session", "node"): rights = access(.session)
        case ("session", _): rights = .write(.session, .all, reach: .never)
        case ("status", _) where isReading: rights = .open
        case ("agent", "monitor"): rights = .admin(.cluster, .all)
        case ("agent", "metrics") where isReading: rights = .read(.cluster, .all)
        case ("catalog", _), ("health", _), ("agent", _), ("event", _), ("query", _): rights = access(.catalog)
        case ("coordinate", _) where isReading: rights = .read(.catalog, .all)
        case ("acl", "token") where isReading && request.path == "/v1/acl/token/self": rights = .open.confidential
        case ("operator", "raft") where isReading, ("operator", "autopilot") where isReading:
            rights = .read(.cluster, .all)
        case ("operator", "autopilot"): rights = .admin(.cluster, .all)
        case ("operator", _) where isReading && subject != "kv": rights = .read(.cluster, .all).confidential
        case ("operator", _): rights = .admin(.key, .all)
        // Like a backup, it is audited although it changes nothing.
        case ("snapshot", _): return .admin(.cluster, .all)
        default: rights = .admin(.cluster, .all)
        }
        return isReading ? rights.unaudited : rights
    }
}
