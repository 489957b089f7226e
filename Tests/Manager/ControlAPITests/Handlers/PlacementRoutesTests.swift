import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Balancing
@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(15))) struct PlacementRoutesTests {
    @Test func aTaskIsExplainedNodeByNode() async throws {
        try await TestAPI.run { api in
            for node in ["n1", "n2", "n3"] { try await api.cluster.addNode(node, state: node == "n3" ? .down : .ready) }
            try await api.cluster.addService("web", replicas: 2)
            try await api.cluster.change(Service.self, "web") {
                $0.spec.taskTemplate.resources = .init(reservations: Resources(memoryBytes: 9 << 30))
                $0.spec.taskTemplate.placement = Placement(constraints: ["node.id==n2"])
                $0.updateStatus = UpdateStatus(state: "completed", message: "update completed")
            }
            try await api.cluster.addTask("t1", node: "n1")
            let answer = try await api.get("/cluster/explain/web")
            let report = try answer.decode(PlacementReport.self)
            #expect(report.tasks.map(\.name) == ["web.1"] && report.tasks.first?.node == "n1")
            let reasons = Dictionary(report.nodes.map { ($0.node, $0.reasons) }) { first, _ in first }
            let short = "1024 MB of memory short (needs 9216 MB, free 8192 MB)"
            #expect(
                reasons == [
                    "n1": ["node.id is 'n1', not 'n2'", short], "n2": [short],
                    "n3": ["down", "node.id is 'n3', not 'n2'", short],
                ])
            #expect(
                report.sections == [
                    .init("Resources needed by one task", ["not measured yet, so 9216 MB of memory are assumed"]),
                    .init("Last update", ["completed: update completed"]),
                ])
            // The task itself is no reason against its node.
            for name in ["web.1", "t1"] {
                let task = try await api.get("/cluster/explain/\(name)").decode(PlacementReport.self)
                #expect(task.taskName == "web.1")
                #expect(
                    task.nodes.first { $0.rank == 1 }?.reasons == [
                        "0 tasks of the service", "memory 0 MB + 256 MB of 8192 MB", "0 tasks in all",
                    ])
            }
            let unknown = try await api.get("/cluster/explain/nobody")
            #expect(unknown.status == 404 && unknown.text.contains("no service or task nobody"), "\(unknown.text)")
        }
    }

    @Test func anExplanationSaysWhyTheNumberOfReplicasStays() async throws {
        try await TestAPI.run { api in
            try await api.cluster.addNode("n1")
            try await api.cluster.addService("web")
            try await api.cluster.change(Service.self, "web") { $0.spec.labels = [Label.scaleMax.name: "3"] }
            try await api.cluster.addTask("t1", node: "n1")
            let explanation = try PlacementExplanation(try AccessView(api.cluster.snapshot, tokenID: nil), "web")
            let report = try explanation.report(scalingNotes: ["web": "no metrics for q", "db": "as scheduled"])
            #expect(report.sections.dropFirst() == [.init("Automatic scaling", ["no metrics for q"])])
            #expect(
                report.nodes.first { $0.node == "n1" }?.reasons == [
                    "1 task of the service", "memory 256 MB + 256 MB of 8192 MB", "1 task in all",
                ])
        }
    }

    @Test func movesAreBegunOnceAndStopped() async throws {
        try await TestAPI.run { api in
            for node in ["n1", "n2"] { try await api.cluster.addNode(node) }
            try await api.cluster.addService("web", replicas: 3)
            for number in 1...3 {
                try await api.cluster.addTask("t\(number)", node: "n1")
                try await api.cluster.change(ClusterTask.self, "t\(number)") { $0.slot = number }
            }
            let plan = try await api.get("/cluster/rebalance/plan").text
            #expect(plan.contains("n1 runs 3 tasks of web, n2 0"), "\(plan)")
            #expect(try await api.call(.post, "/cluster/rebalance", "{\"Moves\":\(plan)}").status == 200)
            let again = try await api.call(.post, "/cluster/rebalance", "{\"Moves\":\(plan)}")
            #expect(again.status == 409, "\(again.text)")
            #expect(try await api.call(.delete, "/cluster/rebalance").status == 200)
            #expect(try await api.call(.post, "/cluster/rebalance", #"{"Automatic":true}"#).status == 200)
            let state = try await api.get("/cluster/rebalance").decode(Rebalance.self)
            #expect(state.isAutomatic && state.moves.map(\.message) == ["stopped"])
            let unknown =
                #"{"Moves":[{"TaskID":"x","TaskName":"","ServiceID":"","From":"","To":"n1","Reason":"","State":"done"}]}"#
            #expect(try await api.call(.post, "/cluster/rebalance", unknown).status == 404)
        }
    }

    @Test(arguments: [
        #","Placement":{"Constraints":["node.labels.kernel >= 5.10"]}"#,
        #","Resources":{"Reservations":{"GenericResources":[{"DiscreteResourceSpec":{"Kind":"gpu","Value":1}}]}}"#,
    ]) func comparisonsAndGenericResourcesAreAccepted(field: String) async throws {
        try await TestAPI.run { api in
            let response = try await api.call(.post, "/services/create", TestAPI.service("web", task: field))
            #expect(response.status == 201)
        }
    }

    @Test(arguments: [
        #"{"NamedResourceSpec":{"Kind":"gpu","Value":"GPU-1"}}"#, #"{"DiscreteResourceSpec":{"Kind":"gpu","Value":0}}"#,
        "{}",
    ]) func onlyNumbersOfResourcesAreReserved(resource: String) async throws {
        try await TestAPI.run { api in
            let field = #","Resources":{"Reservations":{"GenericResources":["# + resource + "]}}"
            let answer = try await api.call(.post, "/services/create", TestAPI.service("web", task: field))
            #expect(answer.status == 400 && answer.text.contains("GenericResources"), "\(answer.text)")
        }
    }
}
