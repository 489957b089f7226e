import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Backups
@testable import ControlAPI
@testable import DataPlanning
@testable import ManagerTestSupport
@testable import Planning
@testable import Releases

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct DataRollbackTests {
    private static let labels = [StackLabel.name: "shop"]
    private static let services = ["shop_db", "shop_web", "shop_worker"]

    /// The stack `shop` has two plain volumes on two nodes, one with snapshots, and a service without data. Release 2 has saved all.
    private func cluster(backsUp: Bool = true) async throws -> BackedUpCluster {
        var cluster = try BackedUpCluster()
        try cluster.world.deploy("shop_db", volumes: ["tables"], labels: Self.labels, on: "node.hostname==node1")
        try cluster.world.deploy("shop_web", volumes: ["pages"], labels: Self.labels, on: "node.hostname==node3")
        try cluster.world.deploy("shop_queue", volumes: ["jobs"], labels: Self.labels, on: "node.hostname==node3")
        try cluster.world.deploy("shop_worker", volumes: [], labels: Self.labels)
        var jobs = NodeVolume(name: "jobs")
        jobs.lineage = "0123456789abcdef"
        try cluster.world.report([NodeVolume(name: "tables")], from: "node1")
        try cluster.world.report([NodeVolume(name: "pages"), jobs], from: "node3")
        if backsUp { try cluster.world.commit { try BackupLoop.begin(in: &$0, volumeID: nil, stack: "shop") } }
        await cluster.pass(.zero)
        let snapshot = cluster.world.snapshot
        var data = ReleaseData()
        data.backupID = snapshot.backups.last?.id
        data.savedAt = cluster.world.now
        data.places = StackPlaces(of: "shop", BackupSelection(snapshot)).places(
            savedIn: snapshot.backups.last,
            snapshots: ["0123456789abcdef": .snapshot(id: "saved", lineage: "0123456789abcdef")])
        try cluster.world.addRelease(1)
        try cluster.world.addRelease(2) { $0.data = data }
        return cluster
    }

    private func plan(_ world: World, isPartial: Bool = false, lost: Set<String> = []) throws -> DataRollbackPlan {
        try DataRollbackPlan(
            to: world.snapshot.releases(of: "shop")[0], isPartial: isPartial, lostSnapshots: lost,
            OperationRules(view: AccessView(whole: world.snapshot), now: world.now))
    }

    private func refusal(_ body: () throws -> some Any) -> String {
        do { _ = try body() } catch { return "\(error)" }
        return "accepted"
    }

    @Test(arguments: [true, false])
    func dataOfARemovedServiceIsSavedIfTheReleaseHasTheService(hasService: Bool) async throws {
        var cluster = try await cluster(backsUp: false)
        try cluster.world.remove("shop_db")
        let spec = try ReleaseCluster.spec("services: {\(hasService ? "db" : "web"): {image: bb}}")
        let release = try #require(cluster.world.snapshot.releases(of: "shop").last)
        try cluster.world.commit { try $0.put(ReleaseContent(of: release, spec: try JSON.encode(spec))) }
        let places = StackPlaces(of: "shop", BackupSelection(cluster.world.snapshot))
        #expect(places.backupGroups.joined().contains { $0.volume.name == "tables" } == hasService)
    }

    @Test func backupBeforeAReleaseHasAllDataOfItsStackAndIsKeptWithTheRelease() async throws {
        var cluster = try await cluster()
        let backup = try #require(cluster.world.snapshot.backups.last)
        #expect(
            cluster.world.snapshot.all(VolumeBackup.self).map(\.volume.name).sorted() == ["jobs", "pages", "tables"])
        #expect(cluster.listing.backups.map(\.only) == ["the stack shop"])
        for _ in 0..<10 { await cluster.pass(.seconds(400 * 86_400)) }
        #expect(cluster.world.snapshot.get(ClusterBackup.self, backup.id)?.phase == .done)
        try cluster.world.commit { _ = try $0.forget(stack: "shop") }
        await cluster.pass(.seconds(86_400))
        #expect(cluster.world.snapshot.get(ClusterBackup.self, backup.id) == nil)
    }

    @Test func rollbackIsRefusedUnlessEveryPlaceCanBeRestored() async throws {
        let unsaved = try await cluster(backsUp: false).world
        #expect(
            refusal { try plan(unsaved) }.contains("the volume tables on node1 cannot be restored: it has no snapshots")
        )
        #expect(refusal { try plan(unsaved, isPartial: true) } == "accepted")
        #expect(
            refusal { try plan(unsaved, lost: ["saved"]) }.contains(
                "jobs on node3 cannot be restored: its snapshot was"))
        var world = try await cluster().world
        try world.change(Node.self, "node3") { $0.abilities?.append(.btrfs) }
        var transaction = Transaction(world.snapshot, at: world.now)
        #expect(try plan(world, lost: ["saved"]).begin(in: &transaction).snapshots == [])
        #expect(transaction.snapshot.operations.flatMap(\.volumes).map(\.name).sorted() == ["jobs", "pages", "tables"])
        try world.deploy("other", volumes: ["pages"], on: "node.hostname==node3")
        #expect(
            refusal { try plan(world) }.contains("pages on node3 cannot be restored: the service other writes to it"))
    }

    @Test func snapshotsAreNotRemovedWhileARollbackNeedsThem() async throws {
        var world = try await cluster().world
        let jobs = try #require(world.snapshot.volume("jobs", on: "node3"))
        #expect(refusal { try world.snapshot.refuseWhileRollingBack(jobs) } == "accepted")
        let places = try #require(world.snapshot.releases(of: "shop").last?.data?.places)
        try world.addRelease(3) {
            $0.state = .applying
            $0.dataRollback = DataRollback(operationIDs: [], snapshots: places)
        }
        #expect(
            refusal { try world.snapshot.refuseWhileRollingBack(jobs) }.contains("release 3 of shop is restoring jobs"))
    }

    @Test func rollbackThatFailedWhileReplacingCountsUntilAReleaseWorks() throws {
        var world = try World(seed: 1, nodes: 1)
        func add(_ number: Int, _ state: StackRelease.State, _ phase: DataRollback.Phase) throws -> Int? {
            try world.addRelease(number) { release in
                release.state = state
                release.dataRollback = DataRollback(operationIDs: [], snapshots: [])
                release.dataRollback?.phase = phase
            }
            return world.snapshot.releases(of: "shop").unfinishedDataRollback?.number
        }
        let found = [
            try add(1, .failed, .fetching), try add(2, .failed, .replacing), try add(3, .failed, .fetching),
            try add(4, .done, .done),
        ]
        #expect(found == [nil, 2, 2, nil])
    }

    @Test func stackIsNotRemovedWhileItsDataIsReplacedAndGetsNoWorkAfterAFailure() async throws {
        var world = try await cluster().world
        try world.addRelease(3) { release in
            release.state = .applying
            release.dataRollback = DataRollback(operationIDs: [], snapshots: [])
        }
        let release = world.snapshot.releases(of: "shop")[2]
        try world.stepRollback(release)
        let service = try #require(world.snapshot.get(Service.self, "shop_db"))
        #expect(refusal { try world.commit { try $0.noteRemoval(of: service) } }.contains("Wait until it has finished"))
        #expect(
            refusal { try world.commit { _ = try $0.forget(stack: "shop") } }.contains("Wait until it has finished"))
        try world.commit { try $0.end($0.snapshot.releases(of: "shop")[2], as: .failed, failure: "a disk is full") }
        #expect(refusal { try world.snapshot.refuseMixedData(in: "shop") }.contains("only a part of the data"))
        try world.change(Service.self, "shop_db") { $0.spec.isStopped = false }
        #expect(refusal { try world.snapshot.refuseMixedData(in: "shop") } == "accepted")
    }

    @Test func recoveryFromTheBackupBeforeAReleaseDoesNotRunThatRelease() async throws {
        var cluster = try await cluster()
        try cluster.world.addRelease(3) { release in
            release.state = .applying
            release.data = ReleaseData()
        }
        try await cluster.recover(on: "other")
        #expect(cluster.world.snapshot.releases(of: "shop").map(\.state) == [.done, .done, .failed])
    }

    @Test func dataComesFromTheFirstLaterReleaseThatHasChangedAnything() throws {
        var world = try World(seed: 1, nodes: 1)
        var saved = ReleaseData()
        saved.savedAt = world.now
        try world.addRelease(1)
        try world.addRelease(2) { $0.data = ReleaseData() }
        try world.addRelease(3) { $0.origin = 1 }
        try world.addRelease(4) { $0.data = saved }
        try world.addRelease(5)
        try world.addRelease(6) { $0.data = saved }
        try world.addRelease(7) { $0.origin = 5 }
        let releases = world.snapshot.releases(of: "shop")
        #expect(try DataRollbackPlan.release(after: releases[0], in: world.snapshot).number == 4)
        #expect(refusal { try DataRollbackPlan.release(after: releases[3], in: world.snapshot) }.contains("'--to 5'"))
        #expect(releases.dataRollbackTarget?.number == 5)
        try world.commit { $0.delete(StackRelease.self, releases[1].id) }
        #expect(refusal { try DataRollbackPlan.release(after: releases[0], in: world.snapshot) }.contains("not kept"))
    }

    @Test(arguments: 1...40) func noTaskRunsFromTheFirstChangeOfDataUntilAllOfItIsRestored(seed: UInt64) async throws {
        var world = try await cluster().world
        world.random = SeededRandom(seed: seed)
        let before = Self.services.flatMap { world.running($0).map(\.id) }
        let plan = try plan(world)
        try world.commit { transaction in
            var release = StackRelease(stack: "shop", number: 3, reason: "rollback", at: transaction.now)
            release.dataRollback = try plan.begin(in: &transaction)
            try transaction.put(release)
        }
        var replaced: Set<String> = []
        var release: StackRelease { world.snapshot.releases(of: "shop")[2] }
        for _ in 0..<2_000 where release.isUnderWay && release.dataRollback?.phase != .done {
            switch world.random.below(20) {
            case 0: try world.changeLeader()
            case 1...5: try world.reconcile()
            case 6...10: try world.stepAgents()
            case 11...14: replaced.formUnion(try world.stepOperation(failurePercent: seed % 2 == 0 ? 10 : 0))
            default: try world.stepRollback(release)
            }
            let alive = Self.services.flatMap { world.snapshot.tasks(ofService: $0) }.filter {
                $0.status.state == .running
            }
            try #require(replaced.isEmpty || alive.isEmpty, "seed \(seed)")
            let fetches = world.snapshot.operations.filter { $0.isHeld == true }.compactMap { $0.steps[$0.targetID] }
            try #require(
                fetches.allSatisfy { $0.error == nil } || release.dataRollback?.phase == .fetching, "seed \(seed)")
        }
        try world.settle()
        let after = Self.services.flatMap { world.running($0).map(\.id) }
        #expect(after == (release.dataRollback?.phase == .fetching ? before : []))
        if release.isUnderWay {
            #expect(release.dataRollback?.phase == .done && replaced == ["jobs", "pages", "tables"])
            try world.commit { [release] in try DataRollbackStep.startRest(of: release, in: &$0) }
            try world.settle()
            #expect(Self.services.allSatisfy { world.running($0).count == 1 })
        } else {
            #expect(seed % 2 == 0 && !world.snapshot.operations.contains { $0.isHeld == true && !$0.phase.isOver })
        }
    }
}

extension World {
    fileprivate mutating func addRelease(_ number: Int, _ change: (inout StackRelease) -> Void = { _ in }) throws {
        var release = StackRelease(stack: "shop", number: number, reason: "deploy", at: now)
        release.state = .done
        change(&release)
        try commit { try $0.put(release) }
    }

    /// Does what `ReleaseLoop` does in one round.
    fileprivate mutating func stepRollback(_ present: StackRelease) throws {
        var release = present
        do {
            try commit { transaction in
                _ = try DataRollbackStep(timeout: .seconds(3_600)).run(&release, in: &transaction)
                try transaction.put(release)
            }
        } catch let refusal as Refusal {
            try commit { try $0.end(present, as: .failed, failure: refusal.description) }
        }
    }

    /// The target of an operation does its part of the present phase, or fails at it.
    ///
    /// - Returns: the names of the volumes whose data it may have replaced.
    fileprivate mutating func stepOperation(failurePercent: Int) throws -> [String] {
        let open = snapshot.operations.filter {
            ![.waiting, .stopping, $0.steps[$0.targetID]?.phase].contains($0.phase)
        }
        guard !open.isEmpty else { return [] }
        let operation = open[random.below(open.count)]
        let error = !operation.phase.isOver && random.chance(failurePercent) ? "the disk is full" : nil
        try change(VolumeOperation.self, operation.id) { $0.steps[$0.targetID] = .init($0.phase, error: error) }
        return operation.phase == .finishing ? operation.volumes.map(\.name) : []
    }
}
