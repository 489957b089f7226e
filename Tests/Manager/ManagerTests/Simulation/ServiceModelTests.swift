import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// Random updates of all kinds, promotions, scaling, pauses and rollbacks of one service, held against what its user expects of it.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct ServiceModelTests {
    /// What the user knows: the version and the number that were asked for last, and which versions ever ran.
    private struct Expectation {
        var image = "bb:1"
        var replicas: UInt64 = 2
        var worked: Set<String> = []
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func theServiceIsWhatItsUserExpects(seed: UInt64) async throws {
        var world = try World(seed: seed, nodes: 3)
        var expected = Expectation()
        let (now, first) = (world.now, expected)
        var spec = ServiceSpec(
            name: "web", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: first.image)),
            mode: .replicated(first.replicas))
        spec.taskTemplate.restartPolicy = RestartPolicy(condition: .any, delay: 1_000_000_000)
        let initial = spec
        try world.commit { try $0.put(Service(id: "web", createdAt: now, spec: initial)) }
        try world.settle()
        expected.worked.insert(expected.image)
        var version = 1
        for step in 0..<25 {
            await Task.yield()
            let service = try #require(world.snapshot.get(Service.self, "web"))
            switch world.random.below(8) {
            case 0, 1:
                version += 1
                expected.image = "bb:\(version)"
                if world.random.chance(35) { world.broken.insert(expected.image) }
                let (image, parallelism) = (expected.image, UInt64(world.random.below(3)))
                let order = world.random.chance(30) ? "start-first" : "stop-first"
                let action = world.random.chance(30) ? "rollback" : "pause"
                let labels = world.random.pick(Self.strategies) ?? [:]
                try world.apply("web") { rules, service in
                    var spec = service.spec
                    spec.taskTemplate.containerSpec?.image = image
                    spec.labels = labels
                    spec.updateConfig = UpdateConfig(parallelism: parallelism, failureAction: action, order: order)
                    return try rules.change(service, to: spec)
                }
            case 2:
                expected.replicas = UInt64(1 + world.random.below(5))
                let replicas = expected.replicas
                try world.apply("web") { rules, service in
                    var spec = service.spec
                    spec.mode = .replicated(replicas)
                    return try rules.change(service, to: spec)
                }
            case 3, 4:
                let versions = world.snapshot.versions(ofService: "web").dropLast().filter { $0.worked == true }
                let number = world.random.chance(50) ? world.random.pick(versions.map(\.number)) : nil
                guard service.previousSpec != nil || number != nil else { continue }
                let now = world.now
                try world.apply("web") { rules, service in
                    try number.map { try rules.rollBack(service, to: $0, at: now) } ?? rules.rollBack(service, at: now)
                }
                let result = try #require(world.snapshot.get(Service.self, "web")).spec
                let image = result.taskTemplate.containerSpec?.image ?? ""
                #expect(
                    expected.worked.contains(image), "seed \(seed), step \(step): back to \(image), which never ran")
                if image != expected.image {
                    #expect(result.replicas == expected.replicas, "seed \(seed), step \(step): the number changed")
                }
                (expected.image, expected.replicas) = (image, result.replicas ?? 0)
            case 5, 6:
                try promote(&world)
            default:
                // The operator pauses a node, or takes that back.
                let id = "node\(1 + world.random.below(3))"
                try world.change(Node.self, id) {
                    $0.spec.availability = $0.spec.availability == .pause ? .active : .pause
                }
            }
            // Sometimes the next wish comes before anybody has looked at this one, or in the middle of it.
            if world.random.chance(60) { try world.settle(limit: world.random.chance(50) ? 400 : 8) }
            try look(world, &expected, "seed \(seed), step \(step)")
        }
        for number in 1...3 { try world.change(Node.self, "node\(number)") { $0.spec.availability = .active } }
        try world.settle()
        // The last version may be one that waits for its canaries.
        try promote(&world)
        try world.settle()
        try look(world, &expected, "seed \(seed), at the end")
        guard !world.broken.contains(expected.image) else { return }
        let service = try #require(world.snapshot.get(Service.self, "web"))
        let running = world.running("web").filter(service.serves)
        #expect(running.count == Int(expected.replicas), "seed \(seed)")
        #expect(running.allSatisfy { $0.spec.containerSpec?.image == expected.image }, "seed \(seed)")
    }

    private static let strategies = [
        [:], [:], [Label.canary.name: "1"], [Label.canary.name: "2"], [Label.updateStrategy.name: "blue-green"],
    ]

    /// Where there is something to promote.
    private func promote(_ world: inout World) throws {
        let now = world.now
        do { try world.apply("web") { rules, service in try rules.promote(service, at: now) } } catch is Refusal {}
    }

    /// Takes up what the managers did by themselves: an update that failed may have been rolled back.
    private func look(_ world: World, _ expected: inout Expectation, _ place: String) throws {
        let service = try #require(world.snapshot.get(Service.self, "web"))
        let image = service.spec.taskTemplate.containerSpec?.image ?? ""
        if image != expected.image {
            #expect(service.updateStatus?.state.hasPrefix("rollback") == true, "\(place): \(image) by itself")
            #expect(world.broken.contains(expected.image) && expected.worked.contains(image), "\(place)")
            expected.image = image
        }
        #expect(service.spec.replicas == expected.replicas, "\(place)")
        let isUpToDate = world.running("web").filter(service.serves).contains { $0.spec.containerSpec?.image == image }
        if isUpToDate { expected.worked.insert(image) }
    }
}
