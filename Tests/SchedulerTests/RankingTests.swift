import Model
import Platform
import Testing

@testable import Scheduler

struct RankingTests {
    private static func megabytes(_ count: Int64) -> ComputeSize { ComputeSize(memoryBytes: count << 20, milliCPUs: 0) }

    private func tasks(_ count: Int = 1, of service: String = "web", needing peak: ComputeSize? = nil) -> [PendingTask]
    {
        SchedulerTests.tasks(count, of: service).map { task in
            var task = task
            task.need = Need(nil, peak: peak)
            return task
        }
    }

    private func node(_ id: String, memory: Int64 = 8, holding peaks: [ComputeSize] = [], site: String? = nil)
        -> NodeLoad
    {
        var load = SchedulerTests.node(id, memory: memory)
        load.traits.site = site
        for peak in peaks { load.add(SchedulerTests.running("other", of: "other", on: id), peak: peak) }
        return load
    }

    private func tally(_ tasks: [PendingTask], _ nodes: [NodeLoad]) -> [String: Int] {
        SchedulerTests.tally(Scheduler.place(tasks, on: nodes))
    }

    @Test func servicesThatWereNotMeasuredAreSpreadByTheSizeOfNodes() {
        let services = (0..<18).flatMap { tasks(of: "s\($0)") }
        #expect(tally(services, [node("small", memory: 2), node("large", memory: 16)]) == ["small": 2, "large": 16])
    }

    @Test func oneLargeTaskWeighsMoreThanManySmallOnes() {
        let nodes = [
            node("a", holding: [Self.megabytes(4_000)]),
            node("b", holding: Array(repeating: Self.megabytes(20), count: 9)),
        ]
        #expect(tally(tasks(), nodes) == ["b": 1])
    }

    @Test func replicasShareANodeOnlyIfAnotherWouldBeOverloaded() {
        let nodes = [node("small", memory: 1), node("large", memory: 16)]
        #expect(tally(tasks(2, needing: Self.megabytes(800)), nodes) == ["small": 1, "large": 1])
        #expect(tally(tasks(2, needing: Self.megabytes(900)), nodes) == ["large": 2])
        let busy = ComputeSize(memoryBytes: 0, milliCPUs: 3_300)
        let small = ComputeSize(memoryBytes: 0, milliCPUs: 500)
        #expect(tally(tasks(2, needing: small), [node("busy", holding: [busy]), node("idle")]) == ["idle": 2])
    }

    @Test func aGuessDoesNotPutReplicasOnOneNode() {
        let crowded = SchedulerTests.node("crowded", memory: 1, tasks: ["other": 10])
        #expect(tally(tasks(2), [crowded, node("large")]) == ["crowded": 1, "large": 1])
    }

    @Test func aLearnedNeedLeavesNoTaskWaiting() {
        #expect(tally(tasks(3, needing: Self.megabytes(50_000)), [node("a")]) == ["a": 3])
    }

    @Test func otherProgramsRankANodeLowerAndDoNotCountAgainstReservations() {
        var shared = node("shared")
        shared.others = Self.megabytes(7_500)
        #expect(tally(tasks(), [shared, node("small", memory: 2)]) == ["small": 1])
        let reserving = SchedulerTests.tasks(1, reservation: Reservation(nanoCPUs: 0, memoryBytes: 7 << 30))
        #expect(tally(reserving, [shared]) == ["shared": 1])
    }

    @Test func aTaskWithDataGetsTheNodeWithMuchRoom() {
        let nodes = [node("empty", memory: 2), node("large", memory: 32, holding: [Self.megabytes(10_000)])]
        var task = tasks()[0]
        #expect(tally([task], nodes) == ["empty": 1])
        task.keepsData = true
        #expect(tally([task], nodes) == ["large": 1])
    }

    @Test func replicasGoToDifferentNodesFirstAndThenToDifferentSites() {
        let nodes = [node("far", memory: 4, site: "b")] + ["x", "y", "z"].map { node($0, memory: 32) }
        #expect(tally(tasks(2), nodes)["far"] == 1)
        #expect(tally(tasks(4), nodes) == ["far": 1, "x": 1, "y": 1, "z": 1])
        #expect(tally(tasks(), nodes)["far"] == nil)
        #expect(tally(tasks(2, needing: Self.megabytes(3_900)), nodes)["far"] == nil)
    }

    @Test func aNodeWithAConditionGetsOnlyWhatNoOtherCanTake() {
        var faulty = node("faulty")
        faulty.traits.conditions = ["the disk is full"]
        let two = SchedulerTests.tasks(3, reservation: Reservation(nanoCPUs: 0, memoryBytes: 4 << 30))
        #expect(tally(tasks(5), [faulty, node("well")]) == ["well": 5])
        #expect(tally(two, [faulty, node("well")]) == ["well": 2, "faulty": 1])
    }

    @Test func aTaskThatKeepsFailingTriesTheNodesInTurn() {
        let nodes = [node("a", memory: 64), node("b"), node("c", memory: 1)]
        var task = tasks()[0]
        task.failures.nodeIDs = ["a", "a"]
        for _ in 0..<4 { task.failures.nodeIDs += Scheduler.place([task], on: nodes).compactMap(\.nodeID) }
        #expect(task.failures.nodeIDs == ["a", "a", "b", "c", "a", "b"])
        var faulty = node("faulty")
        faulty.traits.conditions = ["the disk is full"]
        #expect(tally([task], nodes + [faulty]) == ["faulty": 1])
    }

    @Test func aLimitCapsTheNeedAndAReservationRaisesIt() {
        let resources = ResourceRequirements(
            limits: Resources(memoryBytes: 300 << 20), reservations: Resources(memoryBytes: 200 << 20))
        #expect(Need(resources, peak: Self.megabytes(900)).learned == Self.megabytes(300))
        #expect(Need(resources, peak: Self.megabytes(50)).expected == Self.megabytes(200))
        #expect(Need(resources, peak: nil).learned == .zero)
    }

    @Test func theVerdictNamesTheSizesThatDecided() throws {
        let nodes = [node("a", memory: 1, holding: [Self.megabytes(700)]), node("b")]
        let verdicts = try Scheduler.examine(tasks(needing: Self.megabytes(200))[0], on: nodes)
        #expect(verdicts.map(\.rank) == [2, 1])
        #expect(
            verdicts[0].merits == [
                "its memory would be overloaded", "0 tasks of the service", "memory 700 MB + 200 MB of 1024 MB",
                "1 task in all",
            ])
    }
}
