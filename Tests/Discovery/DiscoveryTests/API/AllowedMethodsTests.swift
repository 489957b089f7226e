import HTTP
import Testing

@testable import Discovery

@Suite struct AllowedMethodsTests {
    /// Who uses another method hears the same as who asks before.
    @Test(arguments: [
        (HTTPMethod.post, "/v1/kv/a/b", "GET,PUT,DELETE"), (.delete, "/v1/snapshot", "GET,PUT"),
        (.get, "/v1/txn", "PUT"), (.put, "/v1/session/list", "GET"), (.put, "/v1/session/info/x", "GET"),
        (.put, "/v1/session/node/x", "GET"), (.get, "/v1/session/create", "PUT"), (.get, "/v1/session/renew/x", "PUT"),
        (.get, "/v1/session/destroy/x", "PUT"), (.put, "/v1/event/list", "GET"), (.get, "/v1/event/fire/x", "PUT"),
        (.put, "/v1/status/leader", "GET"), (.put, "/v1/status/peers", "GET"),
        (.put, "/v1/operator/raft/configuration", "GET"), (.put, "/v1/operator/autopilot/health", "GET"),
        (.post, "/v1/operator/autopilot/configuration", "GET,PUT"), (.get, "/v1/operator/kv/compact", "PUT"),
        (.put, "/v1/query", "GET,POST"), (.post, "/v1/query/x", "GET,PUT,DELETE"), (.put, "/v1/query/x/execute", "GET"),
        (.put, "/v1/query/x/explain", "GET"),
    ])
    func anotherMethodIsRefusedWithThoseThatAreAllowed(
        method: HTTPMethod, path: String, methods: String
    ) async throws {
        let refused = try await LoneMember().ask(method, path)
        #expect(refused.status == 405 && refused.response.headers["Allow"] == "OPTIONS,\(methods)")
        let options = try #require(DiscoveryAPI.methods(for: HTTPRequest(.options, path)))
        #expect(options.status == .ok && options.headers["Allow"] == "OPTIONS,\(methods)")
    }

    @Test(arguments: [
        "/v1/catalog/nodes", "/v1/catalog/services", "/v1/catalog/service/web", "/v1/catalog/connect/web",
        "/v1/catalog/gateway-services/g", "/v1/catalog/node/n", "/v1/catalog/node-services/n", "/v1/health/service/web",
        "/v1/catalog/datacenters", "/v1/health/connect/web", "/v1/health/ingress/web", "/v1/health/node/n",
        "/v1/health/checks/web", "/v1/health/state/any", "/v1/health/targets", "/v1/health/targets/web",
    ])
    func theCatalogIsOnlyRead(path: String) async throws {
        let refused = try await CatalogDesk().ask(.put, path)
        #expect(refused.status == 405 && refused.response.headers["Allow"] == "OPTIONS,GET")
    }

    @Test func pathsAreThoseOfTheWholeName() {
        #expect(AllowedMethods.header(of: "/v1/acl/token/self") == "OPTIONS,GET")
        #expect(AllowedMethods.header(of: "/v1/acl/token/other") == "OPTIONS,GET,PUT,DELETE")
        #expect(AllowedMethods.header(of: "/v1/txns") == nil && AllowedMethods.header(of: "/v1/nothing") == nil)
        #expect(DiscoveryAPI.methods(for: HTTPRequest(.get, "/v1/kv/a")) == nil)
    }
}
