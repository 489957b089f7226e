import Model
import Platform
import Synchronization
import TestSupport
import Testing

struct StopSequenceTests {
    private func step(_ name: String, needs: Set<String> = [], isGlobal: Bool = false, seconds: Int = 10)
        -> StopSequence.Step
    {
        StopSequence.Step(name, dependencies: needs, isGlobal: isGlobal, limit: .seconds(seconds))
    }

    @Test func dependentsStopFirstAndGlobalServicesLast() {
        let sequence = StopSequence([
            step("logs", isGlobal: true), step("db", seconds: 80), step("web", needs: ["db", "elsewhere"]),
            step("proxy", needs: ["web", "db"], isGlobal: true), step("web", seconds: 30), step("batch", seconds: 60),
        ])
        #expect(sequence.steps.map(\.name) == ["proxy", "batch", "web", "db", "logs"])
        #expect(sequence.duration == .seconds(10 + 30 + 80 + 10))
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>) func everyStepComesOnceAlsoWithCycles(seed: UInt64) {
        var random = Seeded(seed)
        let names = (0..<8).map { "s\($0)" }
        let given = names.map { name in
            let needs = Set(names.filter { _ in Int.random(in: 0..<5, using: &random) == 0 })
            return step(name, needs: needs, isGlobal: Bool.random(using: &random))
        }
        var placed: Set<String> = []
        for step in StopSequence(given).steps {
            #expect(step.predecessors.isSubset(of: placed) && placed.insert(step.name).inserted)
        }
        #expect(placed == Set(names))
    }

    @Test func aSlowServiceDelaysOnlyItsDependenciesAndNotForEver() async throws {
        let sequence = StopSequence([
            step("slow", needs: ["db"]), step("db"), step("web", needs: ["cache"]), step("cache"),
        ])
        let begun = Mutex<Set<String>>([])
        let clock = HandClock()
        let end = AsyncStream.makeStream(of: Void.self)
        async let run: Void = sequence.run(inOrderFor: .seconds(60), on: clock) { step in
            begun.withLock { _ = $0.insert(step.name) }
            if step.name == "slow" { for await _ in end.stream {} }
        }
        try await eventually { begun.withLock { $0 } == ["slow", "web", "cache"] }
        try await eventually {
            clock.advance(by: .seconds(60))
            return begun.withLock { $0.contains("db") }
        }
        end.continuation.finish()
        await run
    }

    @Test func aTaskFollowsTheCurrentLabelOfItsService() {
        var task = ClusterTask(
            id: "t", createdAt: .zero, spec: TaskSpec(containerSpec: ContainerSpec(image: "a")), serviceID: "s",
            serviceName: "shop_web", slot: 1)
        task.labels = [StackLabel.name: "shop", Label.dependsOn.name: "cache,db"]
        #expect(task.dependencies == ["shop_cache", "shop_db"])
        task.serviceLabels = [Label.dependsOn.name: "db"]
        #expect(task.dependencies == ["shop_db"])
    }
}
