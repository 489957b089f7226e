import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Planning

struct CopyGateTests {
    /// The services `web` and `worker` write to `/srv/data` on `node2`.
    private func sharedDirectory(seed: UInt64 = 3, workers: UInt64 = 1) throws -> FolderWorld {
        var test = try FolderWorld(seed: seed)
        test.disks["node2"]?["/srv/data"] = .init(rows: 1)
        try test.step()
        try test.add("web", ["/srv/data:/data"], on: "node2")
        try test.add("worker", ["/srv/data:/data"], replicas: workers, on: "node2")
        try test.settle()
        try #require(sources(.running, test).count == 1 + Int(workers))
        return test
    }

    private func mountVolume(in service: String, _ test: inout FolderWorld) throws {
        try test.world.updateService(service) {
            $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["data:/data"])
            $0.taskTemplate.placement = nil
        }
    }

    /// The sources that the tasks in a state mount, sorted.
    private func sources(_ state: TaskState, _ test: FolderWorld) -> [String] {
        let tasks = test.world.snapshot.all(ClusterTask.self) { $0.status.state == state }
        return tasks.compactMap { $0.spec.containerSpec?.mounts?.first?.source }.sorted()
    }

    @Test(arguments: 1...5, [0, 3])
    func nothingWritesToThePreviousPlaceOnceTheCopyHasBegun(seed: UInt64, stepsBetweenUpdates: Int) throws {
        var test = try sharedDirectory(seed: seed, workers: 2)
        try mountVolume(in: "web", &test)
        for _ in 0..<stepsBetweenUpdates { try test.step() }
        try mountVolume(in: "worker", &test)
        for _ in 0..<60 {
            try test.step()
            #expect(Set(sources(.starting, test) + sources(.running, test)).count <= 1)
        }
        #expect(sources(.running, test) == ["data", "data", "data"])
        #expect(test.world.nodes("web") + test.world.nodes("worker") == ["node2", "node2", "node2"])
    }

    @Test(arguments: [true, false])
    func writerThatKeepsItsMountStopsOnceForTheCopy(hasRestarts: Bool) throws {
        var test = try sharedDirectory()
        if !hasRestarts {
            try test.world.updateService("worker") {
                $0.taskTemplate.restartPolicy = RestartPolicy(condition: RestartPolicy.Condition.none)
            }
            try test.settle()
        }
        let before = test.world.snapshot.tasks(ofService: "worker").count
        try mountVolume(in: "web", &test)
        for _ in 0..<60 {
            try test.step()
            guard sources(.starting, test).contains("data") else { continue }
            #expect(sources(.starting, test) + sources(.running, test) == ["data"])
        }
        #expect(sources(.running, test) == ["/srv/data", "data"])
        #expect(test.world.snapshot.tasks(ofService: "worker").count == before + 1)
    }

    @Test func writerThatChangesAfterTheCopyIsRefused() throws {
        var test = try sharedDirectory()
        try mountVolume(in: "web", &test)
        try test.settle()
        var worker = try #require(test.world.snapshot.get(Service.self, "worker"))
        worker.spec.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["data:/data"])
        let change = try #require(DataChange.all(of: worker.example(slot: 1), test.world.snapshot).first)
        #expect(change.outcome == .undecided)
        #expect(change.refusal.contains("worker.1 has continued to write to the previous location"))
    }

    @Test func taskThatItsNodeRejectsStopsNoWriter() throws {
        var test = try sharedDirectory()
        let before = (test.world.running("web") + test.world.running("worker")).map(\.id)
        test.world.missing = ["missing:1"]
        try test.world.updateService("web") {
            $0.taskTemplate.containerSpec?.image = "missing:1"
            $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["data:/data"])
        }
        try test.settle()
        #expect(test.world.snapshot.tasks(ofService: "web").contains { $0.status.state == .rejected })
        #expect(test.world.running("worker").map(\.id) == [before[1]])
    }

    @Test func failedCopyIsRepeatedLessAndLessOftenDespiteAShortRestartDelay() throws {
        var test = try sharedDirectory()
        test.world.broken = ["broken:1"]
        try test.world.updateService("web") {
            $0.taskTemplate.containerSpec?.image = "broken:1"
            $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["data:/data"])
        }
        var delays: [Int: Duration] = [:]
        for _ in 0..<300 {
            try test.step()
            for task in test.world.snapshot.tasks(ofService: "web") {
                guard let failures = task.quickEnds, let due = task.notBefore else { continue }
                delays[failures] = due - task.createdAt
                #expect(task.desiredState != .running || due <= test.world.now)
            }
        }
        #expect([1, 6, 7].map { delays[$0] } == [.seconds(5), .seconds(10), .seconds(20)])
    }

    @Test func replicaThatReturnsAfterTheCopyJoinsItWithoutAnotherCopy() throws {
        var test = try sharedDirectory(workers: 2)
        try test.world.change(Service.self, "worker") { $0.spec.mode?.replicated?.replicas = 1 }
        try test.settle()
        for service in ["web", "worker"] { try mountVolume(in: service, &test) }
        try test.settle()
        try test.world.change(Service.self, "worker") { $0.spec.mode?.replicated?.replicas = 2 }
        try test.settle()
        let task = try #require(test.world.running("worker").first { $0.slot == 2 })
        #expect(task.nodeID == "node2" && task.data?.copies == nil)
    }
}
