import HTTP
import Platform

/// The purpose of a request below `/v1/agent/`.
enum AgentRoute: Equatable {
    /// An action on one service or check.
    enum Action: String {
        case deregister, maintenance, pass, warn, fail, update
    }

    case node, version, members, metrics, monitor, reload, leave, maintenance
    case services, checks
    case service(String)
    case registerService
    case registerCheck
    case changeService(Action, id: String)
    case changeCheck(Action, id: String)
    case health(id: String)
    case healthByName(String)
    case join(String)
    case forceLeave(String)

    private static let plain: [String: AgentRoute] = [
        "self": .node, "version": .version, "members": .members, "metrics": .metrics, "monitor": .monitor,
        "reload": .reload, "leave": .leave, "maintenance": .maintenance, "services": .services, "checks": .checks,
        "service/register": .registerService, "check/register": .registerCheck,
    ]

    /// Routes that end with a name or an ID, slashes included.
    private static let named: [(prefix: String, route: @Sendable (String) -> AgentRoute)] = [
        ("service/deregister/", { .changeService(.deregister, id: $0) }),
        ("service/maintenance/", { .changeService(.maintenance, id: $0) }),
        ("service/", { .service($0) }),
        ("check/deregister/", { .changeCheck(.deregister, id: $0) }),
        ("check/pass/", { .changeCheck(.pass, id: $0) }),
        ("check/warn/", { .changeCheck(.warn, id: $0) }),
        ("check/fail/", { .changeCheck(.fail, id: $0) }),
        ("check/update/", { .changeCheck(.update, id: $0) }),
        ("health/service/id/", { .health(id: $0) }),
        ("health/service/name/", { .healthByName($0) }),
        ("join/", { .join($0) }),
        ("force-leave/", { .forceLeave($0) }),
    ]

    /// - Parameter path: as it goes over the wire.
    /// - Throws: `HTTPError` 404 for a path that is none of Consul's, 400 for broken escapes.
    init(path: String) throws(HTTPError) {
        let rest = String(path.after(bytes: "/v1/agent/") ?? "")
        if let route = Self.plain[rest] {
            self = route
            return
        }
        guard let (prefix, route) = Self.named.first(where: { rest.hasPrefix(bytes: $0.prefix) }) else {
            throw .unknownPath
        }
        self = route(try PercentCoding.decode(String(rest.after(bytes: prefix) ?? "")))
    }

    var changesSomething: Bool {
        switch self {
        case .node, .version, .members, .metrics, .monitor, .services, .checks, .service, .health, .healthByName: false
        case .reload, .leave, .maintenance, .registerService, .registerCheck, .changeService, .changeCheck, .join,
            .forceLeave:
            true
        }
    }
}
