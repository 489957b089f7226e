import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Backups
@testable import ControlAPI
@testable import DataPlanning
@testable import Dispatcher
@testable import Manager
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct DumpRestoreTests {
    private static let dump = [Label.backupCommand.name: "dump"]
    private static let excluded = dump.merging([Label.backupExclude.name: "/v0"]) { $1 }
    private static let loading = excluded.merging([Label.backupLoad.name: "load"]) { $1 }

    /// The service `sql` on `node1`, and a backup that has read its volumes while it ran.
    private func cluster(_ labels: [String: String], volumes: [String] = ["tables", "dumps"]) async throws
        -> BackedUpCluster
    {
        var cluster = try BackedUpCluster()
        for node in ["node2", "node3"] { try cluster.world.set(node, .pause) }
        try cluster.world.deploy("sql", volumes: volumes, labels: labels)
        try cluster.world.report(volumes.map { NodeVolume(name: $0) }, from: "node1")
        try cluster.world.nameContainers()
        try await cluster.run()
        for row in cluster.world.snapshot.all(VolumeBackup.self) where volumes.contains(row.volume.name) {
            try cluster.world.change(VolumeBackup.self, row.id) { $0.method = .command }
        }
        return cluster
    }

    @discardableResult
    private func restore(_ cluster: inout BackedUpCluster, asIs: Bool = false) throws -> RestoreLoads {
        let rules = OperationRules(view: AccessView(whole: cluster.world.snapshot), now: cluster.world.now)
        var request = OperationRequest()
        request.startsAsIs = asIs
        let scope = BackupScope(service: "sql")
        let operations = try RestorePlan(scope, from: nil, request, rules).operations
        let loads = try RestoreLoads(operations, request, scope: scope, rules)
        try cluster.world.commit { for operation in loads.operations { try $0.put(operation) } }
        try cluster.world.settle()
        return loads
    }

    @Test(arguments: [true, false])
    func excludedVolumeCountsAsDumpedOnlyWithALoadCommand(hasLoad: Bool) async throws {
        let snapshot = try await cluster(hasLoad ? Self.loading : Self.excluded).world.snapshot
        let dumped = StackPlaces(of: "shop", BackupSelection(snapshot)).dumped(in: snapshot.backups.last)
        #expect(dumped == (hasLoad ? ["tables"] : []))
    }

    /// The target does the open operation, and cleans up after it.
    ///
    /// - Parameter settles: false stops after the planners have seen the last step, before any task starts.
    private func finish(_ cluster: inout BackedUpCluster, settles: Bool = true) throws {
        let id = try #require(cluster.world.snapshot.operations.first { !$0.phase.isOver }).id
        for phase in [VolumeOperation.Phase.copying, .finishing, .done] {
            let operation = try #require(cluster.world.snapshot.get(VolumeOperation.self, id))
            try #require(operation.phase == phase)
            let own = cluster.world.snapshot.volumes(onNode: operation.targetID).filter { $0.state == .present }
            var report = VolumeReport(
                engineID: operation.targetID,
                volumes: own.map(\.volume) + (phase == .finishing ? operation.volumes : []))
            report.steps = [id: .init(phase)]
            let inventory = VolumeInventory(report: report, nodeID: operation.targetID, isFirst: false)
            try cluster.world.commit { _ = try inventory.write(to: &$0) }
            if settles || phase == .copying { try cluster.world.settle() } else { try cluster.world.reconcile() }
        }
    }

    /// - Parameter survivors: the volumes that the new node has kept from `node1`.
    private func recover(_ cluster: inout BackedUpCluster, isChosen: Bool = false, survivors: [String]? = nil)
        async throws
    {
        let id = try #require(cluster.world.snapshot.backups.last).id
        var request = RecoveryRequest(BackupTarget(url: "/backups"), passphrase: "correct horse battery")
        request.backupID = isChosen ? id : nil
        request.restoresToSameHosts = true
        let store = cluster.world.store
        try await ClusterRecovery.write(
            ClusterRecovery(of: id, request), to: store, through: LocalProposer(store), at: cluster.world.now)
        cluster.world.machines = [:]
        try cluster.world.addNode("new")
        try cluster.world.change(Node.self, "new") {
            $0.description.hostname = "node1"
        }
        if let survivors {
            try cluster.world.report(survivors.map { NodeVolume(name: $0) }, from: "new", folder: "folder of node1")
        }
        try cluster.world.settle()
    }

    private func places(_ cluster: BackedUpCluster) -> [String] {
        (cluster.listing.places ?? []).map { "\($0.name) \($0.state.rawValue)" }
    }

    private func loadingTask(_ cluster: BackedUpCluster) -> ClusterTask? {
        cluster.world.snapshot.tasks(ofService: "sql").first { $0.data?.load == "load" }
    }

    /// Fails the task that is about to load the dump.
    private func failLoad(_ cluster: inout BackedUpCluster, reason: TaskReason? = nil) throws {
        var status = TaskStatus(timestamp: cluster.world.now, state: .failed, error: "no such table")
        status.reason = reason
        try cluster.world.change(ClusterTask.self, try #require(loadingTask(cluster)).id) { $0.status = status }
        try cluster.world.settle()
    }

    /// Restores `sql` a minute later, up to the start of the task that loads the dump.
    private func beginLoad(_ cluster: inout BackedUpCluster) throws {
        cluster.world.elapsed += .seconds(60)
        try restore(&cluster)
        try finish(&cluster)
        try finish(&cluster, settles: false)
    }

    /// The operation whose previous data an undo brings back, by the name of each volume.
    private func undone(_ cluster: BackedUpCluster, only name: String? = nil) throws -> [String: String] {
        let snapshot = cluster.world.snapshot
        let rules = OperationRules(view: AccessView(whole: snapshot), now: cluster.world.now)
        let plan = try UndoPlan(name.flatMap { snapshot.volumes(named: $0).first }, BackupScope(), rules)
        guard case .undo(let restores)? = plan.operations.first?.kind else { return [:] }
        return restores.mapValues(\.operationID)
    }

    @Test func undoAfterARepeatedRestoreGoesBackToBeforeTheFirstOne() async throws {
        var cluster = try await cluster(Self.loading)
        try beginLoad(&cluster)
        let first = Dictionary(cluster.world.snapshot.operations.map { ($0.volumes[0].name, $0.id) }) { $1 }
        try #require(first.keys.sorted() == ["dumps", "tables"])
        try failLoad(&cluster)
        #expect(try undone(cluster, only: "dumps") == first)
        try beginLoad(&cluster)
        try failLoad(&cluster)
        try beginLoad(&cluster)
        try cluster.world.settle()
        #expect(try undone(cluster) == first && cluster.listing.loads == nil)

        // The load has succeeded, so the next restore replaces real data.
        try beginLoad(&cluster)
        try cluster.world.settle()
        let later = try undone(cluster)
        #expect(later.count == 2 && Set(later.values).isDisjoint(with: first.values))
    }

    @Test func renamedServiceLoadsTheDumpOfItsPreviousName() async throws {
        let labels = Self.loading.merging([StackLabel.name: "shop"]) { $1 }
        var cluster = try await cluster(labels)
        let former = cluster.world.snapshot
        try cluster.world.remove("sql")
        try cluster.world.deploy("renamed", volumes: ["tables", "dumps"], labels: labels)
        let rules = OperationRules(view: AccessView(whole: cluster.world.snapshot), now: cluster.world.now)
        let scope = BackupScope(stack: "shop")
        var plan = try RestorePlan(scope, from: nil, OperationRequest(), rules)
        try plan.addLoads(OperationRequest(), scope: scope, former: former, rules)
        #expect(plan.operations.flatMap { $0.loads ?? [] }.map(\.slot) == ["renamed.1"])
    }

    @Test func loadOfARemovedServiceIsUnderWayUntilItsTaskHasExited() async throws {
        var cluster = try await cluster(Self.loading)
        try beginLoad(&cluster)
        try cluster.world.change(ClusterTask.self, try #require(loadingTask(cluster)).id) {
            $0.status.state = .starting
        }
        try cluster.world.commit { $0.delete(Service.self, "sql") }
        #expect(cluster.listing.loads?.map(\.isUnderWay) == [true])
    }

    @Test func filesOfAFailedLoadAreNoPreviousData() async throws {
        var cluster = try await cluster(Self.loading)
        try beginLoad(&cluster)
        try failLoad(&cluster)
        // As after a restore on another node.
        for record in cluster.world.snapshot.volumes(onNode: "node1") {
            try cluster.world.change(ClusterVolume.self, record.id) { $0.lastRestore = nil }
        }
        try beginLoad(&cluster)
        try cluster.world.settle()
        #expect(#expect(throws: Refusal.self) { try undone(cluster) }?.code == .notFound)
    }

    @Test func loadWhoseContainerIsLostIsCalledInterrupted() async throws {
        var cluster = try await cluster(Self.loading)
        try beginLoad(&cluster)
        try failLoad(&cluster, reason: .lost)
        #expect(cluster.listing.loads?.first?.obstacle?.hasPrefix("the load of its dump was interrupted") == true)
    }

    @Test func volumeThatIsRebuiltFromADumpIsNotCalledUnrestored() async throws {
        let world = try await cluster(Self.loading).world
        let rules = OperationRules(view: AccessView(whole: world.snapshot), now: world.now)
        let scope = BackupScope(service: "sql")
        var plan = try RestorePlan(scope, from: nil, OperationRequest(), rules)
        try plan.addLoads(OperationRequest(), scope: scope, former: nil, rules)
        let warnings = plan.summaries(VolumeOverview(world.snapshot, nil, at: world.now)).last?.warnings
        #expect(warnings == ["sql rebuilds tables from its dump. The current files are set aside"])
    }

    @Test func filesThatWereReadWhileTheyChangedAreRestoredOnlyAsIs() async throws {
        var cluster = try await cluster(Self.dump)
        let refusal = #expect(throws: Refusal.self) { try restore(&cluster) }
        #expect(refusal?.description.hasPrefix("sql would start on tables, dumps") == true)
        #expect(try restore(&cluster, asIs: true).warnings.count == 1)
    }

    @Test(arguments: [(["tables"], "true"), (["tables", "dumps"], "false")])
    func singleVolumeOrNoPauseIsAChoiceWithAWarning(volumes: [String], pause: String) async throws {
        var cluster = try await cluster(Self.dump.merging([Label.backupPause.name: pause]) { $1 }, volumes: volumes)
        #expect(try restore(&cluster).warnings.first?.hasPrefix("sql starts on tables") == true)
    }

    @Test func labelsThatAreAddedAfterTheBackupEmptyTheFilesAndLoadTheDumpOnce() async throws {
        var cluster = try await cluster(Self.dump)
        try cluster.world.change(Service.self, "sql") { $0.spec.labels = Self.loading }
        #expect(try restore(&cluster).operations.flatMap(\.volumes).map(\.name) == ["dumps"])
        try finish(&cluster)
        let emptying = try #require(cluster.world.snapshot.operations.first { !$0.phase.isOver })
        #expect(emptying.kind == .recovery(backups: [:]) && emptying.volumes.map(\.name) == ["tables"])
        #expect(cluster.world.nodes("sql") == [])
        try finish(&cluster, settles: false)
        #expect(loadingTask(cluster) != nil)
        try cluster.world.settle()
        #expect(cluster.world.nodes("sql") == ["node1"] && cluster.listing.loads == nil && loadingTask(cluster) == nil)
    }

    @Test func failedLoadHoldsTheSlotUntilTheNextRestore() async throws {
        var cluster = try await cluster(Self.loading)
        try restore(&cluster)
        try finish(&cluster)
        try finish(&cluster, settles: false)
        try failLoad(&cluster)
        #expect(cluster.world.nodes("sql") == [] && cluster.world.waits("sql").first?.contains("no such table") == true)
        try restore(&cluster, asIs: true)
        try finish(&cluster)
        #expect(cluster.world.nodes("sql") == ["node1"] && cluster.listing.loads == nil)
    }

    @Test func recoveredDatabaseWaitsInsteadOfStartingEmptyBesideItsDump() async throws {
        var cluster = try await cluster(Self.excluded)
        #expect(cluster.listing.backups.last?.warnings?.first?.contains(Label.backupLoad.name) == true)
        try await recover(&cluster)
        try finish(&cluster)
        #expect(places(cluster) == ["data waiting", "dumps restored", "tables missing"])
        #expect(
            cluster.world.nodes("sql") == [] && cluster.world.waits("sql").first?.contains("an empty tables") == true)
    }

    @Test func recoveryLoadsTheDump() async throws {
        var cluster = try await cluster(Self.loading)
        try await recover(&cluster)
        try finish(&cluster, settles: false)
        #expect(loadingTask(cluster) != nil && places(cluster).last == "tables restoring")
        try cluster.world.settle()
        #expect(cluster.world.nodes("sql") == ["new"] && places(cluster).last == "tables restored")
    }

    @Test func volumesThatHaveSurvivedAreListedAsKeptAndLoadNothing() async throws {
        var cluster = try await cluster(Self.loading)
        try await recover(&cluster, survivors: ["tables", "dumps"])
        #expect(places(cluster) == ["data waiting", "dumps kept", "tables kept"])
        #expect(cluster.world.nodes("sql") == ["new"] && cluster.world.snapshot.operations.isEmpty)
    }

    @Test func chosenBackupReplacesVolumesThatHaveSurvived() async throws {
        var cluster = try await cluster(Self.dump, volumes: ["tables"])
        try await recover(&cluster, isChosen: true, survivors: ["tables"])
        #expect(cluster.world.nodes("sql") == [] && places(cluster).last == "tables restoring")
        try finish(&cluster)
        #expect(cluster.world.nodes("sql") == ["new"] && places(cluster).last == "tables restored")
    }

    @Test(arguments: [
        ([String: String](), Drill.Result.partial, "is only restored"),
        ([Label.backupCheck.name: "query"], .ok, "would start with an empty shop_data"),
        ([Label.backupLoad.name: "load"], .ok, "starts from its dump"),
    ])
    func drillNeedsALoadOrACheckToStartADatabaseWithoutItsFiles(
        labels: [String: String], result: Drill.Result, note: String
    )
        throws
    {
        var cluster = try DrilledCluster()
        let mounts = [DrilledCluster.volume("shop_data", at: "/v0"), DrilledCluster.volume("shop_dumps", at: "/v1")]
        try cluster.deploy("shop_db", mounts, labels: Self.excluded.merging(labels) { $1 })
        try cluster.backUp()
        let drill = try cluster.drill()
        #expect(drill.result == result && drill.notes.contains { $0.contains(note) })
    }
}
