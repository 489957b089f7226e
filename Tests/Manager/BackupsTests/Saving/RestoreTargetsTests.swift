import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Backups
@testable import ControlAPI
@testable import DataPlanning
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct RestoreTargetsTests {
    private let shop = BackupScope(stack: "shop")

    /// The service `shop_db` on `node1` has a backup of the volume `old`, and has had other mounts since.
    private func cluster(now mounts: [Mount], change: (inout ServiceSpec) -> Void = { _ in }) async throws
        -> BackedUpCluster
    {
        var cluster = try BackedUpCluster()
        try cluster.world.deploy(
            "shop_db", volumes: ["old"], labels: [StackLabel.name: "shop"], on: "node.hostname==node1", change: change)
        try await cluster.run()
        try cluster.world.updateService("shop_db") { $0.taskTemplate.containerSpec?.mounts = mounts }
        try cluster.world.settle()
        return cluster
    }

    private func rules(_ cluster: BackedUpCluster) -> OperationRules {
        OperationRules(view: AccessView(whole: cluster.world.snapshot), now: cluster.world.now)
    }

    private func oldBackup(_ cluster: BackedUpCluster) throws -> VolumeBackup {
        try #require(cluster.world.snapshot.all(VolumeBackup.self).first { $0.volume.name == "old" })
    }

    private func summaries(_ plan: RestorePlan, _ cluster: BackedUpCluster) -> [OperationSummary] {
        plan.summaries(VolumeOverview(cluster.world.snapshot, nil, at: cluster.world.now))
    }

    @Test func backupOfThePreviousVolumeFillsTheCurrentOne() async throws {
        let cluster = try await cluster(now: FolderWorld.mounts(["new:/v0"]))
        let plans = [
            try RestorePlan(shop, from: nil, OperationRequest(), rules(cluster)),
            try RestorePlan(try oldBackup(cluster), OperationRequest(), rules(cluster)),
        ]
        for plan in plans {
            let summaries = summaries(plan, cluster)
            #expect(summaries.map(\.volumes) == [["new"]])
            #expect(summaries.last?.warnings == ["the backup of old goes to new, which has replaced it"])
        }
    }

    /// `shop_db` has a backup of the volume `old`. It was removed, and `shop_sql` has `new` at the same path.
    private func renamed(copies: Bool?) async throws -> BackedUpCluster {
        var cluster = try await cluster(now: FolderWorld.mounts(["old:/v0"]))
        if let copies {
            let records = try rules(cluster).records(noting: .init(of: "old", by: "new", copies: copies))
            try cluster.world.commit { for record in records { try $0.put(record) } }
        }
        try cluster.world.remove("shop_db")
        cluster.world.elapsed += .seconds(60)
        try cluster.world.deploy(
            "shop_sql", volumes: ["new"], labels: [StackLabel.name: "shop"], on: "node.hostname==node1")
        return cluster
    }

    @Test func backupFollowsTheCopyOfARenamedService() async throws {
        let cluster = try await renamed(copies: true)
        let plans = [
            try RestorePlan(shop, from: nil, OperationRequest(), rules(cluster)),
            try RestorePlan(BackupScope(service: "shop_sql"), from: nil, OperationRequest(), rules(cluster)),
            try RestorePlan(try oldBackup(cluster), OperationRequest(), rules(cluster)),
        ]
        for plan in plans {
            let summaries = summaries(plan, cluster)
            #expect(summaries.map(\.volumes) == [["new"]])
            #expect(summaries.last?.warnings == ["the backup of old goes to new, which has replaced it"])
        }
    }

    @Test(arguments: [false, nil] as [Bool?])
    func newServiceWithoutACopyKeepsItsDataAndTheWarningHasTheCommand(copies: Bool?) async throws {
        let cluster = try await renamed(copies: copies)
        let summaries = summaries(try RestorePlan(shop, from: nil, OperationRequest(), rules(cluster)), cluster)
        #expect(summaries.map(\.volumes) == [["old"]])
        #expect(summaries.last?.warnings?.first?.contains("'clusterctl volume replace --copy old new'") == true)
    }

    @Test func renamedServiceGetsItsOwnBackupOnceItHasOne() async throws {
        var cluster = try await renamed(copies: true)
        try await cluster.run()
        let plan = try RestorePlan(BackupScope(service: "shop_sql"), from: nil, OperationRequest(), rules(cluster))
        let summaries = summaries(plan, cluster)
        #expect(summaries.map(\.volumes) == [["new"]] && summaries.last?.warnings == nil)
    }

    /// Replaces a service of the stack by another one, after `volume replace --copy`.
    private func rename(_ service: (String, String), _ volume: (String, String), in cluster: inout BackedUpCluster)
        throws
    {
        let records = try rules(cluster).records(noting: .init(of: volume.0, by: volume.1, copies: true))
        try cluster.world.commit { for record in records { try $0.put(record) } }
        try cluster.world.remove(service.0)
        cluster.world.elapsed += .seconds(60)
        try cluster.world.deploy(
            service.1, volumes: [volume.1], labels: [StackLabel.name: "shop"], on: "node.hostname==node1")
    }

    /// `PLACE < SAVED VOLUME of NUMBER OF THE BACKUP` for each place that a restore fills.
    private func sources(_ scope: BackupScope, from number: Int? = nil, _ cluster: BackedUpCluster) throws -> [String] {
        let snapshot = cluster.world.snapshot
        let plan = try RestorePlan(
            scope, from: number.map { snapshot.backups[$0 - 1] }, OperationRequest(), rules(cluster))
        return try plan.operations.flatMap(\.backupRows).map { name, id in
            let row = try #require(snapshot.get(VolumeBackup.self, id))
            let index = try #require(snapshot.backups.firstIndex { $0.id == row.backupID })
            return "\(name) < \(row.volume.name) of \(index + 1)"
        }
    }

    @Test(arguments: ["shop", nil] as [String?])
    func backupAfterARenameRestoresOnlyTheCurrentVolume(stack: String?) async throws {
        var cluster = try await renamed(copies: true)
        try await cluster.run(stack: stack)
        for row in cluster.world.snapshot.all(VolumeBackup.self) where ["old", "new"].contains(row.volume.name) {
            try cluster.world.change(VolumeBackup.self, row.id) { $0.volume.labels = [StackLabel.name: "shop"] }
        }
        for scope in [shop, BackupScope(service: "shop_sql")] {
            #expect(try sources(scope, cluster) == ["new < new of 2"])
            #expect(try sources(scope, from: 2, cluster) == ["new < new of 2"])
            #expect(try sources(scope, from: 1, cluster) == ["new < old of 1"])
        }
        let skipped = "old is not restored, because the stack shop no longer used it when the backup was made"
        let warnings = { (cluster: BackedUpCluster) throws -> [String]? in
            summaries(try RestorePlan(shop, from: nil, OperationRequest(), rules(cluster)), cluster).last?.warnings
        }
        #expect(try warnings(cluster) == (stack == nil ? [skipped] : nil))

        try cluster.world.remove("shop_sql")
        #expect(try sources(shop, cluster) == ["new < new of 2"])
        #expect(try warnings(cluster) == [skipped])
    }

    @Test func removedVolumeFromBeforeARenameIsNotCreatedAgain() async throws {
        var cluster = try await renamed(copies: true)
        try await cluster.run(stack: "shop")
        try cluster.world.commit { $0.delete(ClusterVolume.self, ClusterVolume.id("old", on: "node1")) }
        #expect(try sources(shop, cluster) == ["new < new of 2"])
    }

    @Test(arguments: [("shop_pg", "third"), ("shop_db", "old")], ["shop", nil] as [String?])
    func eachBackupKeepsItsDataThroughASecondRename(to next: (String, String), stack: String?) async throws {
        let (service, volume) = next
        var cluster = try await renamed(copies: true)
        try await cluster.run(stack: stack)
        try rename(("shop_sql", service), ("new", volume), in: &cluster)
        #expect(try sources(shop, cluster) == ["\(volume) < new of 2"])
        try await cluster.run(stack: stack)
        #expect(try sources(shop, cluster) == ["\(volume) < \(volume) of 3"])
        #expect(try sources(shop, from: 2, cluster) == ["\(volume) < new of 2"])
        #expect(try sources(shop, from: 1, cluster) == ["\(volume) < old of 1"])
    }

    /// Notes that a database has begun to run on a copy of its volume.
    private func noteCopy(of old: String, to new: String, in cluster: inout BackedUpCluster) throws {
        var choice = VolumeReplacement(of: old, by: new, copies: true)
        choice.usedAt = cluster.world.now
        try cluster.world.change(ClusterVolume.self, ClusterVolume.id(old, on: "node1")) { [choice] in
            $0.replacements = [choice]
        }
    }

    @Test(arguments: ["shop", nil] as [String?])
    func backupFromTheMiddleOfARenameRestoresTheVolumeThatWasInUse(stack: String?) async throws {
        var cluster = try await cluster(now: FolderWorld.mounts(["old:/v0"]))
        try cluster.world.change(Service.self, "shop_db") { $0.spec.isStopped = true }
        cluster.world.elapsed += .seconds(60)
        try cluster.world.deploy(
            "shop_sql", volumes: ["new"], labels: [StackLabel.name: "shop"], on: "node.hostname==node1")
        try noteCopy(of: "old", to: "new", in: &cluster)
        try await cluster.run(stack: stack)
        #expect(try sources(shop, cluster) == ["new < new of 2"])

        cluster.world.elapsed += .seconds(60)
        try cluster.world.remove("shop_sql")
        try cluster.world.change(Service.self, "shop_db") { $0.spec.isStopped = false }
        try cluster.world.settle()
        try noteCopy(of: "new", to: "old", in: &cluster)
        for scope in [shop, BackupScope(service: "shop_db")] {
            #expect(try sources(scope, cluster) == ["old < new of 2"])
        }
        let snapshot = cluster.world.snapshot
        let id = try #require(snapshot.backups.last).id
        let outdated = try #require(snapshot.all(VolumeBackup.self).first { $0.backupID == id && $0.isCalled("old") })
        let warnings = summaries(try RestorePlan(outdated, OperationRequest(), rules(cluster)), cluster).last?.warnings
        #expect(warnings?.contains { $0.contains("'clusterctl backup restore new --backup \(id)'") } == true)
    }

    @Test func backupThatHasBothVolumesRestoresOnlyTheOneInUse() async throws {
        var cluster = try await cluster(now: FolderWorld.mounts(["new:/v0"]))
        try await cluster.run()
        let summaries = summaries(try RestorePlan(shop, from: nil, OperationRequest(), rules(cluster)), cluster)
        #expect(summaries.map(\.volumes) == [["new"]])
        #expect(summaries.last?.warnings?.map { $0.hasPrefix("old is not restored") } == [true])
    }

    @Test func previousVolumeThatGoesToAnotherNodeIsNotCalledUnrestored() async throws {
        var cluster = try await cluster(now: FolderWorld.mounts(["new:/v0"]))
        try await cluster.run()
        try cluster.world.change(Service.self, "shop_db") { $0.spec.taskTemplate.placement = nil }
        try cluster.world.change(Node.self, "node1") { $0.status.state = .unknown }
        let plan = { (cluster: BackedUpCluster) in try RestorePlan(shop, from: nil, OperationRequest(), rules(cluster))
        }
        let refusal = #expect(throws: Refusal.self) { try plan(cluster) }
        #expect(
            refusal?.description.hasPrefix("node1 is not ready. Once 'clusterctl node ls' shows it as down") == true)

        try cluster.world.change(Node.self, "node1") { $0.status.state = .down }
        let summaries = summaries(try plan(cluster), cluster)
        #expect(summaries.map(\.volumes) == [["new", "old"]])
        #expect(summaries.last?.warnings?.contains { $0.contains("is not restored") } != true)
    }

    @Test func backupOfASharedVolumeFollowsEachServiceToItsNode() async throws {
        var cluster = try BackedUpCluster()
        for (name, stack) in [("shop_web", "shop"), ("gallery_viewer", "gallery")] {
            try cluster.world.deploy(
                name, volumes: ["old"], labels: [StackLabel.name: stack], on: "node.hostname==node1")
        }
        try await cluster.run()
        try cluster.world.change(Service.self, "shop_web") { $0.spec.taskTemplate.placement = nil }
        try cluster.world.bind("shop_web.1", to: "node3", allowsEmpty: true)
        try cluster.world.report([NodeVolume(name: "old")], from: "node3")
        try #require(cluster.world.nodes("shop_web") == ["node3"])

        let (backup, rules) = (try oldBackup(cluster), rules(cluster))
        let targets = { (plan: RestorePlan) in plan.operations.map(\.targetID).sorted() }
        #expect(targets(try RestorePlan(shop, from: nil, OperationRequest(), rules)) == ["node3"])
        #expect(targets(try RestorePlan(backup, OperationRequest(), rules)) == ["node1", "node3"])
        #expect(
            targets(try RestorePlan(RestoreTargets(view: rules.view).rows(for: backup), rules)) == ["node1", "node3"])
        var request = OperationRequest()
        request.target = "node3"
        #expect(targets(try RestorePlan(backup, request, rules)) == ["node3"])
    }

    private func mount(_ source: String, subpath: String, at target: String = "/v0") -> Mount {
        var part = Mount(type: .volume, source: source, target: target)
        part.volumeOptions = Mount.VolumeOptions()
        part.volumeOptions?.subpath = subpath
        return part
    }

    @Test func backupFillsOnlyTheSubpathThatIsMountedNow() async throws {
        let cluster = try await cluster(now: [mount("new", subpath: "part")])
        let plan = try RestorePlan(try oldBackup(cluster), OperationRequest(), rules(cluster))
        #expect(plan.operations.map(\.subpaths) == [["new": .init(saved: "", current: "part")]])
        #expect(
            summaries(plan, cluster).last?.warnings == ["the backup of old goes to new/part, which has replaced it"])
    }

    @Test func onlyTheSubpathThatWasMountedFillsTheCurrentVolume() async throws {
        let before = [mount("old", subpath: "part")]
        let cluster = try await cluster(now: FolderWorld.mounts(["new:/v0"])) {
            $0.taskTemplate.containerSpec?.mounts = before
        }
        let plan = try RestorePlan(shop, from: nil, OperationRequest(), rules(cluster))
        #expect(plan.operations.map(\.subpaths) == [["new": .init(saved: "part", current: "")]])
    }

    @Test func backupFollowsASubpathThatHasChangedWithinItsVolume() async throws {
        let before = [mount("old", subpath: "a")]
        let cluster = try await cluster(now: [mount("old", subpath: "b")]) {
            $0.taskTemplate.containerSpec?.mounts = before
        }
        let plan = try RestorePlan(try oldBackup(cluster), OperationRequest(), rules(cluster))
        #expect(plan.operations.map(\.subpaths) == [["old": .init(saved: "a", current: "b")]])
        #expect(summaries(plan, cluster).last?.warnings == ["the backup of old/a goes to old/b, which has replaced it"])
    }

    @Test(arguments: [("a/b", false), ("b", true)])
    func volumeIsRestoredWholeWithAWarningIfItsNewLayoutIsUnclear(subpath: String, hasSecondMount: Bool) async throws {
        let unchanged = hasSecondMount ? [mount("old", subpath: "c", at: "/v1")] : []
        let before = [mount("old", subpath: "a")] + unchanged
        let cluster = try await cluster(now: [mount("old", subpath: subpath)] + unchanged) {
            $0.taskTemplate.containerSpec?.mounts = before
        }
        let plan = try RestorePlan(shop, from: nil, OperationRequest(), rules(cluster))
        #expect(plan.operations.map(\.subpaths) == [nil])
        let warning = try #require(summaries(plan, cluster).last?.warnings?.first)
        #expect(warning.hasPrefix("shop_db now mounts old/\(subpath) at /v0, but the backup has those files in old/a."))
    }

    @Test func twoBackupsForPartsOfOneVolumeStayInTheirPlacesWithACommandForEach() async throws {
        let parts = [mount("new", subpath: "a"), mount("new", subpath: "b", at: "/v1")]
        let cluster = try await cluster(now: parts) {
            $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["old:/v0", "other:/v1"])
        }
        let summaries = summaries(try RestorePlan(shop, from: nil, OperationRequest(), rules(cluster)), cluster)
        #expect(summaries.map(\.volumes) == [["old", "other"]])
        #expect(summaries.last?.warnings?.count { $0.contains("Run 'clusterctl backup restore o") } == 2)
    }

    @Test func backupOfAGlobalServiceFillsTheCurrentVolumeOfItsNode() async throws {
        var cluster = try BackedUpCluster()
        try cluster.world.deploy("agent", volumes: ["old"]) { $0.mode = .global }
        try cluster.world.report([NodeVolume(name: "old")], from: "node3")
        try await cluster.run()
        try cluster.world.updateService("agent") {
            $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["new:/v0"])
        }
        try cluster.world.settle()
        try cluster.world.report([NodeVolume(name: "new")], from: "node1")
        try cluster.world.report([NodeVolume(name: "old"), NodeVolume(name: "new")], from: "node3")
        let plan = try RestorePlan(try oldBackup(cluster), OperationRequest(), rules(cluster))
        #expect(plan.operations.map { [$0.targetID] + $0.volumes.map(\.name) } == [["node3", "new"]])
    }

    @Test func currentVolumeNamesTheBackupOfThePreviousOneAndGetsItAlone() async throws {
        var cluster = try BackedUpCluster()
        for name in ["app", "reader"] { try cluster.world.deploy(name, volumes: ["old"], on: "node.hostname==node1") }
        try await cluster.run()
        try cluster.world.updateService("app") {
            $0.taskTemplate.containerSpec?.mounts = FolderWorld.mounts(["new:/v0"])
        }
        try cluster.world.settle()
        let (old, all) = (try oldBackup(cluster), cluster.world.snapshot.all(VolumeBackup.self))
        #expect(RestoreTargets(view: rules(cluster).view).backups(of: "new", among: all) == [old])
        var request = OperationRequest()
        request.volume = "new"
        #expect(try RestorePlan(old, request, rules(cluster)).operations.flatMap(\.volumes).map(\.name) == ["new"])
    }

    @Test func restoreStopsTheGlobalTaskOfItsNodeAndStartsItOnce() async throws {
        var cluster = try BackedUpCluster()
        try cluster.world.deploy("agent", volumes: ["spool"]) { $0.mode = .global }
        try cluster.world.report([NodeVolume(name: "spool")], from: "node3")
        try await cluster.run()
        let before = cluster.world.snapshot.tasks(ofService: "agent").count
        let backups = cluster.world.snapshot.all(VolumeBackup.self)
        let backup = try #require(backups.first { $0.volume.name == "spool" && $0.hostname == "node3" })
        let operation = try rules(cluster).recovery(of: backup, OperationRequest())
        try cluster.world.commit { try $0.put(operation) }
        try cluster.world.settle()
        var report = VolumeReport(engineID: "folder of node3", volumes: [NodeVolume(name: "spool")])
        for phase in [VolumeOperation.Phase.copying, .finishing] {
            #expect(cluster.world.snapshot.operations.map(\.phase) == [phase])
            #expect(cluster.world.nodes("agent").contains("node3") == (phase == .copying))
            report.steps = [operation.id: .init(phase)]
            try cluster.world.commit { [report] in
                _ = try VolumeInventory(report: report, nodeID: "node3", isFirst: false).write(to: &$0)
            }
            try cluster.world.settle()
        }
        #expect(cluster.world.snapshot.operations.map(\.phase) == [.done])
        #expect(cluster.world.nodes("agent").sorted() == ["node1", "node2", "node3"])
        #expect(cluster.world.snapshot.tasks(ofService: "agent").count == before + 1)
    }

    @Test(arguments: [true, false])
    func operationOnThePreviousVolumeEndsAndRestartsTheServiceOnce(hasRestarts: Bool) async throws {
        var cluster = try await cluster(now: FolderWorld.mounts(["new:/v0"])) {
            if !hasRestarts { $0.taskTemplate.restartPolicy = RestartPolicy(condition: RestartPolicy.Condition.none) }
        }
        let before = cluster.world.snapshot.tasks(ofService: "shop_db").count
        let operation = try rules(cluster).recovery(of: try oldBackup(cluster), OperationRequest())
        try cluster.world.commit { try $0.put(operation) }
        try cluster.world.settle()
        try cluster.finishOperation()
        #expect(cluster.world.snapshot.operations.map(\.phase) == [.done])
        #expect(cluster.world.nodes("shop_db") == ["node1"])
        #expect(cluster.world.snapshot.tasks(ofService: "shop_db").count == before + 1)
    }
}
