import HTTP
import Platform

/// The requests that a task's socket accepts without a token, because Python's clients of Consul send none with them.
///
/// The token protects a task that fetches addresses for its visitors. So these requests read no key or service, and register and lock
/// nothing. A session's ID is as secret as the token. No GET changes anything.
enum TokenlessRequests {
    /// A final slash stands for an ID.
    private static let reads: [String] = ["status/leader", "status/peers", "catalog/datacenters", "session/info/"]
    /// The agent's routes look for the ID only among the task's own registrations.
    private static let puts: [String] = [
        "session/create", "session/renew/", "session/destroy/", "agent/check/pass/", "agent/check/warn/",
        "agent/check/fail/", "agent/check/update/", "agent/check/deregister/", "agent/service/deregister/",
        "agent/service/maintenance/",
    ]

    static func contains(_ request: HTTPRequest) -> Bool {
        guard let path = request.path.after(bytes: "/v1/").map(String.init) else { return false }
        let routes: [String] = request.method == .get ? reads : request.method == .put ? puts : []
        return routes.contains { route in
            guard route.utf8.last == UInt8(ascii: "/") else { return path == route }
            return path.after(bytes: route).map { !$0.isEmpty && !$0.contains(byte: "/") } ?? false
        }
    }
}
