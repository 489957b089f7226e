import Model
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// What the history of a job says of a run.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct JobResultTests {
    @Test func aFailureInASlotThatWasGivenUpDoesNotFailTheRun() throws {
        var world = try World(seed: 11, nodes: 2)
        var spec = ServiceSpec(
            name: "job", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1")),
            mode: .replicatedJob(total: 2, atOnce: 2))
        try world.commit { transaction in
            let rules = ServiceRules(view: try AccessView(transaction.snapshot, tokenID: nil))
            try transaction.put(try rules.create(spec, id: "job", at: transaction.now))
        }
        try world.settle()
        let second = try #require(world.running("job").first { $0.slot == 2 })
        try world.change(ClusterTask.self, second.id) { $0.status.state = .failed }
        try world.settle()
        spec.mode = .replicatedJob(total: 1, atOnce: 2)
        try world.apply("job") { try $0.change($1, to: spec) }
        world.finite = ["bb:1"]
        try world.settle()
        #expect(world.snapshot.get(Service.self, "job")?.jobRuns?.map(\.state) == [.complete])
    }
}
