import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning

/// Updates of tasks that have never served. New tasks do not become ready here, as if they needed each other.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct StuckTasksTests {
    private var web: UpdatedService

    init() throws {
        web = try UpdatedService(labels: ["martlet.ready": "tcp:80"], update: UpdateConfig(parallelism: 1))
        try web.world.settle()
        web.world.unhealthy = ["bb:2", "bb:3"]
    }

    private func count(_ image: String) -> Int {
        web.world.snapshot.tasks(ofService: "web").count {
            $0.desiredState <= .running && $0.spec.containerSpec?.image == image
        }
    }

    private mutating func run(for time: Duration) throws {
        let end = web.world.elapsed + time
        while web.world.elapsed < end {
            try web.world.reconcile()
            try web.world.stepAgents()
        }
    }

    private mutating func startAgain(_ change: (inout ServiceSpec) -> Void) throws {
        try web.scale(to: 0)
        try web.world.settle()
        try web.update {
            $0.mode = .replicated(3)
            $0.taskTemplate.containerSpec?.image = "bb:2"
            change(&$0)
        }
        try run(for: .seconds(10))
    }

    @Test mutating func tasksWithoutANodeAreReplacedTogether() throws {
        try startAgain { $0.taskTemplate.placement = Placement(constraints: ["node.labels.absent==true"]) }
        try web.update {
            $0.taskTemplate.placement = nil
            $0.taskTemplate.containerSpec?.image = "bb:3"
        }
        try run(for: .seconds(5))
        #expect(count("bb:3") == 3)
    }

    @Test mutating func tasksThatWereNeverReadyAreReplacedTogetherAfterTheirWarmUp() throws {
        try startAgain { _ in }
        try web.deploy("bb:3")
        try run(for: .seconds(5))
        #expect(count("bb:3") == 1)
        try run(for: UpdateSupervisor.warmUp)
        #expect(count("bb:3") == 3)
    }

    @Test mutating func aVersionThatIsNeverReadyStopsOnlyOneServingTask() throws {
        try web.deploy("bb:2")
        try run(for: .seconds(60))
        try web.deploy("bb:3")
        try run(for: .seconds(60))
        #expect(web.images == ["bb:1", "bb:1"])
    }
}
