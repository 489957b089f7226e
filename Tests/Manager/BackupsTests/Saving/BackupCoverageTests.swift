import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Backups
@testable import DataPlanning
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct BackupCoverageTests {
    private static let folder = "/srv/films, shows "
    private static let large = BackupSelection.folderSizeLimit + 1

    /// Adds the global service `app`, which runs only on `node1` and has one mount there.
    private func cluster(mounting mount: Mount, _ volume: NodeVolume) throws -> BackedUpCluster {
        var cluster = try BackedUpCluster()
        try cluster.world.deploy("app", volumes: [], on: "node.hostname==node1") {
            $0.mode = .global
            $0.taskTemplate.containerSpec?.mounts = [mount]
        }
        try cluster.world.report([volume], from: "node1")
        return cluster
    }

    private func clusterWithFolder(_ kind: FolderKind = .directory, size: Int64? = nil) throws -> BackedUpCluster {
        var volume = NodeVolume(folder: Self.folder, kind)
        volume.size = size
        return try cluster(mounting: Mount(type: .bind, source: Self.folder + "/", target: "/media"), volume)
    }

    // MARK: Folders

    @Test func newFolderIsSavedBeforeItsSizeIsKnown() async throws {
        var cluster = try clusterWithFolder()
        try await cluster.run()
        #expect(cluster.last?.isComplete == true && cluster.savedNames == [Self.folder, "data"])
    }

    @Test(arguments: [nil, 1, large] as [Int64?])
    func largeFolderWaitsForALabelWhateverItsRecordSays(size: Int64?) async throws {
        var cluster = try clusterWithFolder(size: size)
        cluster.storage.state.withLock { $0.sizes = [Self.folder: Self.large] }
        try await cluster.run()
        let message =
            "the directory \(Self.folder) on node1 is left out of backups: it has more than 20 GB. Give the service app the label "
            + "martlet.backup=true to save it, or martlet.backup.exclude=/media"
        #expect(cluster.savedNames == ["data"] && cluster.last?.isComplete == false && cluster.last?.failures == [])
        #expect(cluster.last?.leftOut == [message] && cluster.listing.warnings == [message])
        try cluster.label("app", [Label.backupExclude.name: "/other, /media/"])
        #expect(cluster.coverage(Self.folder) == .excluded && cluster.listing.warnings == [])
        try cluster.label("app", [Label.backup.name: "true"])
        try await cluster.run()
        #expect(cluster.last?.isComplete == true && cluster.savedNames == [Self.folder, "data"])
    }

    @Test func archivedFolderIsLeftOutOnlyIfItsServiceReports() throws {
        var cluster = try clusterWithFolder()
        try cluster.label("app", [Label.backupArchived.name: "/media/"])
        #expect(cluster.coverage(Self.folder) == .saved)
        try cluster.label("app", [Label.backupArchived.name: "/media/", Label.report.name: "state"])
        #expect(cluster.coverage(Self.folder) == .excluded && cluster.listing.warnings == [])
    }

    @Test func folderThatGrowsAfterItsFirstBackupIsStillSaved() async throws {
        var cluster = try clusterWithFolder()
        try await cluster.run()
        cluster.storage.state.withLock { $0.sizes = [Self.folder: Self.large] }
        try cluster.world.change(ClusterVolume.self, "node1/\(Self.folder)") { $0.volume.size = Self.large }
        try await cluster.run()
        #expect(cluster.last?.isComplete == true && cluster.savedNames == [Self.folder, "data"])
    }

    @Test func socketsAndUnusedFoldersAreNeitherSavedNorNamed() async throws {
        var unused = try clusterWithFolder()
        try unused.world.remove("app")
        for var cluster in [unused, try clusterWithFolder(.system)] {
            try await cluster.run()
            #expect(
                cluster.last?.isComplete == true && cluster.savedNames == ["data"] && cluster.listing.warnings == [])
        }
    }

    @Test func folderOfAGlobalServiceIsNamedWhileItsNodeIsDown() async throws {
        var cluster = try clusterWithFolder()
        try cluster.world.change(Node.self, "node1") { $0.status = NodeStatus(state: .down) }
        for task in cluster.world.running("app") { try cluster.world.commit { $0.delete(ClusterTask.self, task.id) } }
        try await cluster.run()
        #expect(cluster.last?.failures == ["\(Self.folder) on node1: the node is down"])
    }

    // MARK: Other drivers

    @Test(arguments: [("local", .share), ("plugin", .driver("plugin"))] as [(String, BackupCoverage.Reason)])
    func volumeOfAnotherDriverIsNamedUntilALabelExcludesIt(driver: String, reason: BackupCoverage.Reason) async throws {
        let volume = NodeVolume(name: "media", mounting: NodeVolume.mounting(driver: driver, options: ["type": "nfs"]))
        var cluster = try cluster(mounting: Mount(type: .volume, source: "media", target: "/a,b"), volume)
        try cluster.world.report([volume], from: "node3")
        await cluster.pass(.seconds(86_400))
        await cluster.pass(BackupTimetable.Limits.retry)
        #expect(cluster.coverage("media") == .leftOut(reason) && cluster.listing.backups.map(\.isComplete) == [false])
        #expect(cluster.listing.warnings == cluster.last?.leftOut && cluster.listing.warnings.count == 1)
        #expect(cluster.listing.warnings.first?.hasSuffix("the label martlet.backup.exclude=/a,b") == true)
        try cluster.label("app", [Label.backupExclude.name: "/a,b"])
        try await cluster.run()
        #expect(cluster.last?.isComplete == true && cluster.listing.warnings == [])
    }

    @Test func shareThatServicesOnlyReadIsNoData() throws {
        let cluster = try cluster(
            mounting: Mount(type: .volume, source: "media", target: "/media", readOnly: true),
            NodeVolume(name: "media", mounting: "local 00"))
        #expect(cluster.coverage("media") == .noData)
    }

    @Test func csiVolumeIsNamed() throws {
        var cluster = try BackedUpCluster()
        let request = CSIVolumeRequest(name: "disk", driver: "cloud", spec: nil)
        var volume = CSIVolume(id: "disk1", request, at: cluster.world.now)
        volume.info = CSIVolume.Info()
        try cluster.world.commit { try $0.put(volume) }
        #expect(cluster.listing.warnings == [])
        try cluster.world.updateService("db") {
            $0.taskTemplate.containerSpec?.mounts = [Mount(type: .cluster, source: "disk", target: "/disk")]
        }
        #expect(
            cluster.listing.warnings.first?.hasPrefix("the volume disk is left out of backups: the driver cloud")
                == true)
    }

    @Test func volumeThatWasSetAsideIsSavedOnceAServiceUsesIt() throws {
        var cluster = try BackedUpCluster()
        var volumes = [NodeVolume(name: "data"), NodeVolume(name: "unused")]
        for place in volumes.indices { volumes[place].setAside = .replaced }
        try cluster.world.report(volumes, from: "node2")
        #expect(cluster.coverage("data", on: "node2") == .saved && cluster.coverage("unused", on: "node2") == .noData)
    }

    // MARK: Commands

    @Test func volumesAreNotSavedWhileTheTaskOfTheirCommandIsDown() async throws {
        var cluster = try BackedUpCluster(labels: [Label.backupCommand.name: "dump"])
        try cluster.world.nameContainers()
        try await cluster.run()
        try cluster.world.updateService("db") { $0.mode?.replicated?.replicas = 0 }
        try cluster.world.settle()
        try await cluster.run()
        #expect(cluster.listing.backups.map(\.volumes) == [1, 0])
        #expect(
            cluster.listing.warnings.first?.contains("data on node2: martlet.backup.command of db cannot run") == true)
    }

    @Test func commandReplacesThePauseOnlyForVolumesThatNoOtherServiceWrites() async throws {
        var cluster = try BackedUpCluster(labels: [Label.backup.name: "false"])
        let node = "node.hostname==node1"
        try cluster.world.deploy(
            "sql", volumes: ["tables", "shared"], labels: [Label.backupCommand.name: "dump"], on: node)
        try cluster.world.deploy("app", volumes: ["shared", "uploads"], on: node)
        try cluster.world.nameContainers()
        try await cluster.run()
        let request = try #require(cluster.storage.state.withLock { $0.requests.first })
        #expect(request.items.map(\.name) == ["shared", "tables", "uploads"] && request.commands == ["sql.1": "dump"])
        #expect(request.items.map(\.mayPause) == [true, false, true])
    }

    // MARK: Moves

    @Test(arguments: [false, true])
    func backupOfOneVolumeFollowsItsMoveOrFails(isMoved: Bool) async throws {
        var cluster = try BackedUpCluster()
        try cluster.world.commit { try BackupLoop.begin(in: &$0, volumeID: "node2/data") }
        if isMoved { try cluster.moveData(to: "node3") } else { try cluster.world.report([], from: "node2") }
        await cluster.pass(.zero)
        #expect(cluster.last?.failures == (isMoved ? [] : ["data: it was removed during the backup"]))
        #expect(cluster.savedNames == (isMoved ? ["data"] : []))
    }

    @Test func warningAboutAVolumeOutlivesItsMove() async throws {
        var cluster = try BackedUpCluster()
        try cluster.world.change(Node.self, "node2") { $0.status = NodeStatus(state: .down) }
        try await cluster.run()
        try cluster.world.change(Node.self, "node2") { $0.status = NodeStatus(state: .ready) }
        try cluster.moveData(to: "node3")
        try cluster.world.report([], from: "node2")
        #expect(cluster.listing.warnings.count == 1)
    }
}

extension BackedUpCluster {
    var last: BackupListing.Entry? { listing.backups.last }

    /// The volumes that the last backup has saved itself, sorted.
    var savedNames: [String] {
        let id = last?.id
        return world.snapshot.all(VolumeBackup.self) { $0.backupID == id }.map(\.volume.name).sorted()
    }

    func coverage(_ name: String, on node: String = "node1") -> BackupCoverage? {
        world.snapshot.volume(name, on: node).map { BackupSelection(world.snapshot).coverage(of: $0) }
    }

    mutating func label(_ service: String, _ labels: [String: String]) throws {
        try world.change(Service.self, service) { $0.spec.labels = labels }
    }

    mutating func moveData(to node: String) throws {
        let rules = OperationRules(view: AccessView(whole: world.snapshot), now: world.now)
        let move = try rules.move(try rules.record(named: "data", on: nil, for: .write), OperationRequest(target: node))
        try world.commit { try $0.put(move) }
        try world.settle()
        try finishOperation()
    }
}
