import HTTP
import Testing

@testable import Discovery

@Suite struct OperatorTests {
    @Test func theManagersAreListed() async throws {
        let answer = try await LoneMember().ask(.get, "/v1/operator/raft/configuration")
        #expect(
            answer.text == """
                {"Servers":[{"ID":"1","Node":"","Address":"10.0.0.1:2377","Leader":true,"ProtocolVersion":"3","Voter":true,\
                "LastIndex":7},{"ID":"2","Node":"","Address":"10.0.0.2:2377","Leader":false,"ProtocolVersion":"3","Voter":true,\
                "LastIndex":5}],"Index":0}
                """)
        #expect(try await LoneMember().ask(.get, "/v1/status/leader").text == #""10.0.0.1:2377""#)
        #expect(try await LoneMember().ask(.get, "/v1/status/peers").text == #"["10.0.0.1:2377","10.0.0.2:2377"]"#)
    }

    /// One of two is out of reach: Consul says so with 429.
    @Test func aManagerOutOfReachIsUnhealthy() async throws {
        let answer = try await LoneMember().ask(.get, "/v1/operator/autopilot/health")
        #expect(answer.status == 429)
        #expect(answer.text.hasPrefix(#"{"Healthy":false,"FailureTolerance":0,"Servers":[{"ID":"1","#))
        #expect(answer.text.contains(#""SerfStatus":"failed""#))
    }

    @Test(arguments: [
        (HTTPMethod.get, "/v1/coordinate/nodes", 200, "[]"), (.put, "/v1/coordinate/update", 501, "not supported"),
        (.get, "/v1/coordinate/datacenters", 200, "[]"), (.get, "/v1/coordinate/node/a", 404, ""),
        (.get, "/v1/acl/tokens", 401, "ACL support disabled"), (.put, "/v1/acl/bootstrap", 401, "ACL support disabled"),
        (.put, "/v1/snapshot", 400, "this is not a snapshot"), (.delete, "/v1/snapshot", 405, "not allowed"),
        (.delete, "/v1/operator/raft/peer", 501, "clusterctl"),
        (.get, "/v1/config/service-defaults", 200, "[]"), (.get, "/v1/connect/ca/roots", 501, "no service mesh"),
        (.get, "/v1/discovery-chain/web", 404, "Invalid URL path"), (.get, "/v1/catalog/nodes", 404, "Invalid URL"),
    ])
    func absentPartsSaySo(method: HTTPMethod, target: String, status: Int, message: String) async throws {
        let answer = try await LoneMember().ask(method, target)
        #expect(answer.status == status && answer.text.contains(message), "\(answer.text)")
        #expect(answer.response.headers["X-Consul-Index"] != nil)
    }
}
