import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning
@testable import Releases

/// Three nodes, of which node3 is an arm64 machine.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct ArchitectureTests {
    private var world: World

    init() throws {
        world = try World(seed: 5, nodes: 3)
        try world.change(Node.self, "node3") { $0.description.platform.architecture = "aarch64" }
    }

    private mutating func deploy(
        _ name: String = "web", _ mode: ServiceMode, madeFor architectures: [String]?, labels: [String: String]? = nil
    ) throws {
        var spec = ServiceSpec(
            name: name, taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "web@one")), mode: mode)
        spec.labels = labels
        let now = world.now
        try world.commit { transaction in
            let rules = ServiceRules(view: AccessView(whole: transaction.snapshot))
            try transaction.put(try rules.create(spec, id: name, at: now).noting(architectures, transaction.snapshot))
        }
    }

    private var nodes: Set<String?> { Set(world.running("web").map(\.nodeID)) }

    @Test(arguments: [ServiceMode.replicated(6), .global], [["amd64"], ["arm64"], ["amd64", "arm64"]])
    mutating func tasksRunWhereTheImageFits(mode: ServiceMode, architectures: [String]) throws {
        try deploy("web", mode, madeFor: architectures)
        try world.settle()
        #expect(nodes == Set(architectures.flatMap { $0 == "amd64" ? ["node1", "node2"] : ["node3"] }))
    }

    @Test mutating func updateToAnImageOfOneArchitectureReplacesOneTaskAtATime() throws {
        try deploy("web", .replicated(6), madeFor: ["amd64", "arm64"])
        try world.settle()
        try world.updateService("web") { $0.taskTemplate.containerSpec?.image = "web@two" }
        let snapshot = world.snapshot
        try world.change(Service.self, "web") { $0 = $0.noting(["arm64"], snapshot) }
        for _ in 0..<200 {
            try world.reconcile()
            try world.stepAgents()
            #expect(world.running("web").count >= 5)
        }
        #expect(nodes == ["node3"])
    }

    @Test mutating func platformOfTheUserOverridesTheImage() throws {
        try deploy("web", .replicated(2), madeFor: ["amd64"])
        try world.updateService("web") {
            $0.taskTemplate.placement = Placement(platforms: [.init(architecture: "arm64", os: "linux")])
        }
        try world.settle()
        #expect(nodes == ["node3"])
    }

    @Test(arguments: [false, true]) mutating func mainTaskGoesWhereTheImageOfItsMemberFits(runsBefore: Bool) throws {
        try deploy("web", .replicated(3), madeFor: ["amd64", "arm64"])
        if runsBefore { try world.settle() }
        try deploy("helper", .replicated(1), madeFor: ["arm64"], labels: [Label.group.name: "web"])
        try world.settle()
        #expect(nodes == ["node3"] && world.running("helper").count == 3)
    }

    @Test(arguments: [(10, ["amd64"]), (120, ["amd64", "arm64"])])
    mutating func earlierServiceKeepsOnlyTasksThatHaveProvedToRun(seconds: Int, expected: [String]) async throws {
        try deploy("web", .global, madeFor: nil)
        try world.settle()
        let begin = HandClock().wall + .seconds(-seconds)
        for task in world.running("web") { try world.change(ClusterTask.self, task.id) { $0.status.timestamp = begin } }
        let loop = ImageArchitectures(
            store: world.store, proposer: LocalProposer(world.store), clock: HandClock()
        ) { _, _, _ in ["amd64"] }
        #expect(try await loop.round())
        #expect(world.snapshot.get(Service.self, "web")?.imageArchitectures == ["one": expected])
    }

    @Test mutating func eachArchitectureThatMayRunAServiceGetsABuilder() throws {
        let builders = { (world: World, placement: Placement) in
            BuilderRoutes.builders(in: world.snapshot, for: "shop", placements: [placement])
                .map { "\($0.architecture ?? "") \($0.isUnavailable == true ? "none" : $0.name)" }
        }
        try world.change(Node.self, "node1") { $0.spec.role = .worker }
        for (lost, other) in [("node1", "node2"), ("node2", "node1")] {
            let found = BuilderRoutes.builders(
                in: world.snapshot, for: "shop", placements: [Placement()], avoiding: lost)
            #expect(found.first?.id == other)
        }
        try world.change(Node.self, "node1") { $0.spec.role = .manager }
        #expect(builders(world, Placement()) == ["amd64 node2", "arm64 node3"])
        #expect(builders(world, Placement(constraints: ["node.role==manager"])) == ["amd64 node2"])
        #expect(builders(world, Placement(platforms: [.init(architecture: "arm64", os: "linux")])) == ["arm64 node3"])
        for node in ["node1", "node3"] { try world.change(Node.self, node) { $0.spec.availability = .drain } }
        #expect(builders(world, Placement()) == ["amd64 node2", "arm64 node3"])
        for node in ["node2", "node3"] { try world.change(Node.self, node) { $0.status.state = .down } }
        #expect(builders(world, Placement()) == ["amd64 node1", "arm64 none"])
        try world.change(Node.self, "node2") { $0.description.platform.architecture = "aarch64" }
        #expect(builders(world, Placement()) == ["arm64 none"], "a drained manager is meant to run nothing")
    }
}
