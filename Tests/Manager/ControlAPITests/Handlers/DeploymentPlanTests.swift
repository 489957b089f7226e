import HTTP
import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport

/// Plans for several services at once, on one node with 8 GB, 4 CPUs and one GPU.
@Suite(.timeLimit(.minutes(15))) struct DeploymentPlanTests {
    private static let memory = #","Resources":{"Reservations":{"MemoryBytes":5368709120}}"#

    private func run(_ body: (TestAPI) async throws -> Void) async throws {
        try await TestAPI.run { api in
            try await api.cluster.addNode("n1")
            try await api.cluster.change(Node.self, "n1") { node in
                node.description.resources.genericResources = [GenericResource("gpu", count: 1)]
            }
            try await body(api)
        }
    }

    /// The steps as `TASK ACTION`, sorted. The state must stay as it is.
    private func steps(_ api: TestAPI, _ members: String = "", _ services: String...) async throws -> [String] {
        let revision = api.cluster.store.revision
        let body = #"{\#(members)"Services":[\#(services.joined(separator: ","))]}"#
        let answer = try await api.call(.post, "/cluster/services/plans", body)
        try #require(answer.status == 200, "\(answer.text)")
        #expect(api.cluster.store.revision == revision)
        return try answer.decode([String: ServicePlan].self).values.flatMap(\.steps).map { "\($0.task) \($0.action)" }
            .sorted()
    }

    @Test(arguments: [
        (memory, ""), (#","Resources":{"Reservations":{"NanoCPUs":3000000000}}"#, ""),
        (
            #","Resources":{"Reservations":{"GenericResources":[{"DiscreteResourceSpec":{"Kind":"gpu","Value":1}}]}}"#,
            ""
        ),
        ("", #","EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":80,"PublishMode":"host"}]}"#),
    ])
    func aLaterServiceWaitsForWhatAnEarlierOneTakes(task: String, more: String) async throws {
        try await run { api in
            let (a, b) = (TestAPI.service("a", task: task, more: more), TestAPI.service("b", task: task, more: more))
            let (alone, together) = (try await steps(api, "", b), try await steps(api, "", a, b))
            #expect(alone == ["b.1 create"])
            #expect(together == ["a.1 create", "b.1 wait"])
        }
    }

    @Test func tooManyServicesAreNotPlannedTogether() async throws {
        try await run { api in
            let services = (0...ServiceCheck.Limits.plannedChanges).map { TestAPI.service("s\($0)") }
            let body = #"{"Services":[\#(services.joined(separator: ","))]}"#
            let answer = try await api.call(.post, "/cluster/services/plans", body)
            #expect(answer.status == 413)
        }
    }

    @Test func aServiceGetsTheRoomThatOthersGiveUp() async throws {
        try await run { api in
            try await api.cluster.addService("old")
            try await api.cluster.addTask("t1", service: "old", node: "n1")
            try await api.cluster.change(ClusterTask.self, "t1") {
                $0.spec.resources = .init(reservations: Resources(memoryBytes: 5 << 30))
            }
            let new = TestAPI.service("new", task: Self.memory)
            let none = TestAPI.service("old", more: #","Mode":{"Replicated":{"Replicas":0}}"#)
            #expect(try await steps(api, "", new) == ["new.1 wait"])
            #expect(try await steps(api, #""Remove":["old"],"#, new) == ["new.1 create"])
            #expect(try await steps(api, "", none, new) == ["new.1 create", "old.1 stop"])
            #expect(try await steps(api, "", new, none) == ["new.1 create", "old.1 stop"])
        }
    }

    @Test func aJobLeavesItsRoomToLaterServices() async throws {
        try await run { api in
            let job = TestAPI.service("job", task: Self.memory, more: #","Mode":{"ReplicatedJob":{}}"#)
            let web = TestAPI.service("web", task: Self.memory)
            let planned = try await steps(api, "", job, web)
            #expect(planned == ["job.1 create", "web.1 create"])
        }
    }

    @Test func servicesArePlannedWithNewNetworksAndMainServices() async throws {
        try await run { api in
            let web = TestAPI.service("web", task: #","Networks":[{"Target":"back"}]"#)
            let proxy = TestAPI.service("proxy", more: #","Labels":{"martlet.group":"web"}"#)
            let planned = try await steps(api, #""Networks":[{"Name":"back"}],"#, web, proxy, TestAPI.service("-"))
            #expect(planned == ["proxy.1 create", "web.1 create"])
        }
    }
}
