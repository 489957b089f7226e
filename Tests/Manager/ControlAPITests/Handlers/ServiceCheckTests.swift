import HTTP
import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(15))) struct ServiceCheckTests {
    private static let port = #","EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":8095}]}"#

    /// The objections as `KIND NAME: MESSAGE`. The state must stay as it is.
    private func check(
        _ api: TestAPI, _ members: String = "", services: [String], as token: String? = nil
    ) async throws -> [String] {
        let revision = api.cluster.store.revision
        let body = #"{\#(members)"Services":[\#(services.joined(separator: ","))]}"#
        let answer = try await api.call(.post, "/cluster/services/check", body, as: token)
        try #require(answer.status == 200, "\(answer.text)")
        #expect(api.cluster.store.revision == revision)
        return try answer.decode([DeploymentObjection].self).map {
            "\($0.kind) \($0.name): " + $0.message.replacing("rpc error: code = InvalidArgument desc = ", with: "")
        }
    }

    @Test func allRefusedServicesAreListed() async throws {
        try await TestAPI.run { api in
            let objections = try await check(
                api,
                services: [
                    TestAPI.service("a", container: #","Mounts":[{"Target":"data"}]"#), TestAPI.service("b"),
                    TestAPI.service("c", container: #","StopGracePeriod":-1"#),
                ])
            #expect(
                objections == [
                    "service a: invalid mount target 'data': must be an absolute path",
                    "service c: StopGracePeriod: cannot be negative",
                ])
        }
    }

    @Test func anObjectionNamesTheRefusedSetting() async throws {
        try await TestAPI.run { api in
            let services = [
                TestAPI.service("a", container: #","Mounts":[{"Target":"/ok"},{"Target":"data"}]"#),
                TestAPI.service("b", task: #","Placement":{"Constraints":["node.role==worker","rack==x"]}"#),
                TestAPI.service("c", more: #","Labels":{"martlet.update.canary":"1","martlet.priority":"high"}"#),
                TestAPI.service("d", more: Self.port), TestAPI.service("e", more: Self.port),
                TestAPI.service("f", task: #","LogDriver":{"Name":"awslogs"}"#),
                TestAPI.service("g", container: #","StopGracePeriod":-1"#),
            ]
            let body = #"{"Services":[\#(services.joined(separator: ","))]}"#
            let objections = try await api.call(.post, "/cluster/services/check", body).decode(
                [DeploymentObjection].self)
            let fields: [SpecField?] = [
                .mount("data"), .constraint("rack==x"), .label("martlet.priority"), .port("8095"), .logDriver, nil,
            ]
            #expect(objections.map(\.field) == fields)
        }
    }

    @Test func aPortIsFreeAfterItsServiceIsRemovedOrChanged() async throws {
        try await TestAPI.run { api in
            let id = try await api.create("old", more: Self.port)
            try await api.cluster.change(Service.self, id) {
                $0.endpoint.ports = $0.spec.completed().endpointSpec?.ports
            }
            let (new, changed) = (TestAPI.service("new", more: Self.port), TestAPI.service("old"))
            let taken = "service new: port '8095' is already in use by service 'old' (\(id)) as an ingress port"
            #expect(try await check(api, services: [new]) == [taken])
            #expect(try await check(api, services: [new, changed]) == [taken])
            #expect(try await check(api, services: [changed, new]) == [])
            #expect(try await check(api, #""Remove":["old","gone"],"#, services: [new]) == [])
            let twice = try await check(api, services: [changed, new, TestAPI.service("third", more: Self.port)])
            #expect(twice.map { $0.prefix(61) } == ["service third: port '8095' is already in use by service 'new'"])
        }
    }

    @Test func servicesSeeTheNetworksAndFilesThatAreCreatedBeforeThem() async throws {
        try await TestAPI.run { api in
            let web = TestAPI.service(
                "web", container: #","Secrets":[{"SecretName":"key","File":{"Name":"key"}}]"#,
                task: #","Networks":[{"Target":"back"}]"#)
            let (network, secret) = (#""Networks":[{"Name":"back"}],"#, #""Secrets":[{"Name":"key"}],"#)
            #expect(try await check(api, network + secret, services: [web]) == [])
            #expect(try await check(api, network, services: [web]) == ["service web: secret not found: key"])
            #expect(try await check(api, secret, services: [web]) == ["service web: network back not found"])
            let wrong = #""Networks":[{"Name":"back","IPAM":{"Config":[{"Subnet":"x"}]}}],"#
            let objections = try await check(api, wrong + secret, services: [web])
            #expect(objections.map { $0.prefix(30) } == ["network back: invalid subnet x"])
        }
    }

    @Test func aTokenIsHeldToItsLabels() async throws {
        try await TestAPI.run { api in
            let policy = AccessPolicy(rules: [.init(kind: .service, access: .write, labels: ["team=red"])])
            let token = AccessToken(id: "red", createdAt: start, name: "red", hash: "x", policy: policy)
            try await api.cluster.write { try $0.put(token) }
            _ = try await api.create("old", more: Self.port)
            let red = #","Labels":{"team":"red"}"#
            #expect(try await check(api, services: [TestAPI.service("web", more: red)], as: "red") == [])
            let unlabelled = try await check(api, services: [TestAPI.service("web")], as: "red")
            #expect(unlabelled.map { $0.prefix(30) } == ["service web: Permission denied"])
            let secret = try await check(api, #""Secrets":[{"Name":"key"}],"#, services: [], as: "red")
            #expect(secret.map { $0.prefix(29) } == ["secret key: Permission denied"])
            #expect(
                try await check(
                    api, #""Remove":["old"],"#, services: [TestAPI.service("web", more: red + Self.port)], as: "red")
                    == ["service web: port '8095' is already in use by another service as an ingress port"])
        }
    }

    @Test func garbageAndTooManyChangesAreRefused() async throws {
        try await TestAPI.run { api in
            for body in ["", "[]", #"{"Services":[1]}"#, #"{"Networks":[{}]}"#] {
                let answer = try await api.call(.post, "/cluster/services/check", body)
                #expect(answer.status == 400, "\(body)")
            }
            let names = Array(repeating: #""a""#, count: ServiceCheck.Limits.changes + 1).joined(separator: ",")
            let answer = try await api.call(.post, "/cluster/services/check", #"{"Remove":[\#(names)]}"#)
            #expect(answer.status == 413)
        }
    }
}
