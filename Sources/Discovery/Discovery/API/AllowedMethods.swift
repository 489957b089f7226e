public import HTTP
internal import Platform

/// The methods of each path, as Consul names them: for `OPTIONS`, and for whoever uses another one.
enum AllowedMethods {
    /// A path that ends with a slash stands for all that begin so. The longest one counts.
    private static let table: [(methods: String, paths: [String])] = [
        (
            "GET",
            [
                "/v1/acl/auth-methods", "/v1/acl/binding-rules", "/v1/acl/policies", "/v1/acl/policy/name/",
                "/v1/acl/role/name/", "/v1/acl/roles", "/v1/acl/token/self", "/v1/acl/tokens", "/v1/agent/checks",
                "/v1/agent/health/service/id/", "/v1/agent/health/service/name/", "/v1/agent/members",
                "/v1/agent/metrics", "/v1/agent/monitor", "/v1/agent/self", "/v1/agent/service/", "/v1/agent/services",
                "/v1/agent/version", "/v1/catalog/connect/", "/v1/catalog/datacenters", "/v1/catalog/gateway-services/",
                "/v1/catalog/node-services/", "/v1/catalog/node/", "/v1/catalog/nodes", "/v1/catalog/service/",
                "/v1/catalog/services", "/v1/config/", "/v1/connect/intentions", "/v1/coordinate/datacenters",
                "/v1/coordinate/nodes", "/v1/event/list", "/v1/health/checks/", "/v1/health/connect/",
                "/v1/health/ingress/", "/v1/health/node/", "/v1/health/service/", "/v1/health/state/",
                "/v1/health/targets", "/v1/health/targets/", "/v1/operator/usage",
                "/v1/operator/autopilot/health", "/v1/operator/raft/configuration", "/v1/session/info/",
                "/v1/session/list", "/v1/session/node/", "/v1/status/leader", "/v1/status/peers",
            ]
        ),
        (
            "PUT",
            [
                "/v1/acl/bootstrap", "/v1/acl/policy", "/v1/acl/role", "/v1/acl/token", "/v1/agent/check/deregister/",
                "/v1/agent/check/fail/", "/v1/agent/check/pass/", "/v1/agent/check/register",
                "/v1/agent/check/update/", "/v1/agent/check/warn/", "/v1/agent/force-leave/", "/v1/agent/join/",
                "/v1/agent/leave", "/v1/agent/maintenance", "/v1/agent/reload", "/v1/agent/service/deregister/",
                "/v1/agent/service/maintenance/", "/v1/agent/service/register", "/v1/catalog/deregister",
                "/v1/catalog/register", "/v1/event/fire/", "/v1/operator/kv/compact", "/v1/session/create",
                "/v1/session/destroy/", "/v1/session/renew/", "/v1/txn",
            ]
        ),
        ("GET,PUT", ["/v1/operator/autopilot/configuration", "/v1/snapshot"]),
        ("GET,POST", ["/v1/query"]),
        (
            "GET,PUT,DELETE",
            ["/v1/acl/policy/", "/v1/acl/role/", "/v1/acl/token/", "/v1/kv", "/v1/kv/", "/v1/query/"]
        ),
    ]

    /// The value of `Allow`; nil where there is no such path.
    static func header(of path: String) -> String? {
        if QueryPath.isRun(path) { return "OPTIONS,GET" }
        var (longest, methods) = (0, "")
        for row in table {
            for known in row.paths where known.utf8.count > longest {
                guard known.hasSuffix("/") ? path.hasPrefix(bytes: known) : path == known else { continue }
                (longest, methods) = (known.utf8.count, row.methods)
            }
        }
        return longest == 0 ? nil : "OPTIONS,\(methods)"
    }
}

extension DiscoveryAPI {
    /// The answer to `OPTIONS`, which anybody may ask anywhere; nil for another method or an unknown path.
    public static func methods(for request: HTTPRequest) -> HTTPResponse? {
        guard request.method == .options, let methods = AllowedMethods.header(of: request.path) else { return nil }
        return HTTPResponse(headers: ["Allow": methods])
    }
}

extension HTTPError {
    static func methodNotAllowed(_ request: HTTPRequest) -> HTTPError {
        let allowed = AllowedMethods.header(of: request.path) ?? "OPTIONS"
        return HTTPError(
            .methodNotAllowed, "method \(request.method) is not allowed here", headers: ["Allow": allowed])
    }
}
