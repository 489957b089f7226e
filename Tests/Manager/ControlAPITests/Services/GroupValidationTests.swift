import HTTP
import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(15))) struct GroupValidationTests {
    private static let refused: [(String, String, String)] = [
        (#""martlet.group":"web""#, #","Mode":{"Replicated":{"Replicas":3}}"#, "the number of tasks follows web"),
        (#""martlet.group":"web""#, #","Mode":{"Global":{}}"#, "the number of tasks follows web"),
        (#""martlet.group":"web""#, #","EndpointSpec":{"Ports":[{"TargetPort":80}]}"#, "publish the ports at web"),
        (#""martlet.group":"web""#, #","Networks":[{"Target":"appnet"}]"#, "the service has the networks of web"),
        (#""martlet.group":"proxy""#, "", "proxy itself belongs to web. Name that one"),
        (#""martlet.group":"a b""#, "", "name must be valid"),
        (#""martlet.group":"web","martlet.init":"web""#, "", "cannot be used together"),
        (#""martlet.init":"web","martlet.init.order":"x""#, "", "martlet.init.order must be a number, not 'x'"),
        (#""martlet.init":"web","martlet.init.once":"x""#, "", "martlet.init.once must be true or false, not 'x'"),
        (#""martlet.init.once":"true""#, "", "needs the label martlet.init"),
    ]

    @Test func conflictingGroupLabelsAreRefusedByName() async throws {
        try await TestAPI.run { api in
            try await api.cluster.addNetwork("appnet", subnet: "10.1.0.0/24", vni: 5000)
            _ = try await api.create("web", more: #","Mode":{"Replicated":{"Replicas":2}}"#)
            let proxy = try await api.create("proxy", more: #","Labels":{"martlet.group":"web"}"#)
            #expect(api.cluster.snapshot.get(Service.self, proxy)?.spec.replicas == 2)
            for (labels, more, words) in Self.refused {
                let answer = try await api.call(
                    .post, "/services/create", TestAPI.service("x", more: #","Labels":{\#(labels)}"# + more))
                #expect(answer.status == 400 && answer.text.contains(words), "\(labels)\(more): \(answer.text)")
            }
            for task in [
                #""Placement":{"Constraints":["node.role==worker"]}"#, #""Networks":[{"Target":"appnet"}]"#,
            ] {
                let answer = try await api.call(
                    .post, "/services/create",
                    TestAPI.service("x", task: "," + task, more: #","Labels":{"martlet.init":"web"}"#))
                #expect(answer.status == 400 && answer.text.contains("martlet.init=web"), "\(answer.text)")
            }
        }
    }

    /// `docker stack deploy` makes services in any order, and puts each on the stack's network.
    @Test func servicesOfAStackFindEachOther() async throws {
        try await TestAPI.run { api in
            try await api.cluster.addNetwork("shop_default", subnet: "10.1.0.0/24", vni: 5000)
            let labels = #","Labels":{"com.docker.stack.namespace":"shop","martlet.group":"web"}"#
            let body = TestAPI.service("shop_proxy", task: #","Networks":[{"Target":"shop_default"}]"#, more: labels)
            let answer = try await api.call(.post, "/services/create", body)
            #expect(answer.status == 201 && answer.text.contains("there is no service web yet"), "\(answer.text)")
            _ = try await api.create("web")
            let main = try await api.create("shop_web")
            let id = try #require(answer.member("ID"))
            #expect(api.cluster.snapshot.get(Service.self, id)?.spec.attachedNetworks.isEmpty == true)
            #expect(ServiceGroups(api.cluster.snapshot).main(of: id) == main)
        }
    }
}
