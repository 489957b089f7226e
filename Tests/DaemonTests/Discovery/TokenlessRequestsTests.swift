import HTTP
import Testing

@testable import Daemon

struct TokenlessRequestsTests {
    @Test(arguments: ["status/leader", "status/peers", "catalog/datacenters", "session/info/a?index=1"])
    func harmlessReadsNeedNoToken(path: String) {
        #expect(TokenlessRequests.contains(HTTPRequest(.get, "/v1/" + path)))
        #expect(!TokenlessRequests.contains(HTTPRequest(.put, "/v1/" + path)))
    }

    @Test(arguments: [
        "session/create", "session/renew/a", "session/destroy/a", "agent/check/pass/service:a", "agent/check/warn/a",
        "agent/check/fail/a", "agent/check/update/a", "agent/check/deregister/a", "agent/service/deregister/a",
        "agent/service/maintenance/a?enable=true",
    ])
    func changesOfOwnSessionsAndRegistrationsNeedNoTokenOnlyAsPut(path: String) {
        #expect(TokenlessRequests.contains(HTTPRequest(.put, "/v1/" + path)))
        for method in [HTTPMethod.get, .post, .delete] {
            #expect(!TokenlessRequests.contains(HTTPRequest(method, "/v1/" + path)))
        }
    }

    @Test(arguments: [
        "kv/a", "kv/status/leader", "txn", "agent/service/register", "agent/check/register", "agent/maintenance",
        "agent/self", "agent/services", "agent/checks", "catalog/register", "catalog/deregister", "catalog/services",
        "health/service/a", "session/list", "session/node/a", "session/info", "session/info/", "session/info/../list",
        "agent/check/pass/../register", "status/leader/a",
    ])
    func everythingElseNeedsTheToken(path: String) {
        for method in [HTTPMethod.get, .put, .post, .delete] {
            #expect(!TokenlessRequests.contains(HTTPRequest(method, "/v1/" + path)))
        }
    }
}
