import Model
import Platform
import Store
import TestSupport
import Testing

@testable import DataPlanning
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct RecoveryTests {
    @Test func recoveryNamesReadOnlyPathsThatNoBackupHas() async throws {
        var cluster = try BackedUpCluster()
        try cluster.world.deploy("web", volumes: []) {
            $0.taskTemplate.containerSpec?.mounts = ["/srv/site.conf", "/etc/localtime", "/run/docker.sock"].map {
                Mount(type: .bind, source: $0, target: $0, readOnly: true)
            }
        }
        try await cluster.recover(on: "other")
        let warnings = try #require(cluster.world.snapshot.backupConfiguration?.recoveryWarnings)
        #expect(warnings.count == 1 && warnings[0].hasPrefix("the service web reads /srv/site.conf"))
    }

    @Test func noDirectoryIsCreatedInThePlaceOfAFileThatNoBackupHas() async throws {
        var cluster = try BackedUpCluster()
        try cluster.world.deploy("web", volumes: [], labels: [StackLabel.name: "shop"]) {
            $0.taskTemplate.containerSpec?.mounts = [Mount(type: .bind, source: "/srv/site.conf", target: "/conf")]
        }
        let file = NodeVolume(folder: "/srv/site.conf", .unchangedFile)
        let node = try #require(cluster.world.snapshot.get(Node.self, "node1"))
        try cluster.world.commit { try $0.put(ClusterVolume(file, on: node, state: .present, at: $0.now)) }
        try await cluster.recover(on: "other")
        var task = try #require(cluster.world.snapshot.tasks(ofService: "web").first { $0.desiredState <= .running })
        task.prepareData(on: "new-other", cluster.world.snapshot)
        #expect(task.labels?[StackLabel.name] == "shop" && task.data?.createdMounts == nil)
        #expect(cluster.listing.warnings.contains { $0.hasPrefix("the service web reads /srv/site.conf") })
    }

    @Test(arguments: [nil, [Label.lostNode.name: "replace"]])
    func taskOfARestoredClusterWaitsForItsVolume(labels: [String: String]?) async throws {
        var cluster = try BackedUpCluster(labels: labels)
        try await cluster.recover(on: "other")
        #expect(
            cluster.world.waits("db") == ["waiting for volume data: it is not restored yet"]
                && cluster.listing.restoring == 1)
        #expect(cluster.world.snapshot.volumeOrders(for: "new-other").backups?.key.password == "node")
        try cluster.finishOperation()
        #expect(
            cluster.world.nodes("db") == ["new-other"]
                && cluster.world.snapshot.volumeOrders(for: "new-other").backups == nil)
        await cluster.pass(.seconds(2 * 86_400))
        #expect(cluster.listing.backups.count == 1 && cluster.listing.nextAt == nil)
    }

    @Test func failedRestoreIsTriedAgainOnAnotherNode() async throws {
        var cluster = try BackedUpCluster()
        try await cluster.recover(on: "node2")
        try cluster.finishOperation(error: "the disk is full")
        #expect(
            cluster.listing.warnings.last?.hasSuffix("node2: the disk is full. It is retried in a minute") == true)
        try cluster.join("other")
        cluster.world.elapsed += RecoveryPlanner.Limits.retry
        try cluster.world.settle()
        try cluster.finishOperation()
        #expect(cluster.world.nodes("db") == ["new-other"])
    }

    @Test func directoryIsNotRestoredBesideOneThatItOverlaps() throws {
        var cluster = try BackedUpCluster()
        let operation = VolumeOperation(
            id: "first", .recovery(backups: [:]), [NodeVolume(folder: "/srv/media", .directory)], from: "node1",
            to: "node3", at: cluster.world.now)
        try cluster.world.commit { try $0.put(operation) }
        let rules = OperationRules(view: AccessView(whole: cluster.world.snapshot), now: cluster.world.now)
        for path in ["/srv", "/srv/media", "/srv/media/albums"] {
            #expect(throws: Refusal.self) { try rules.refuseBusy([path], on: "node3") }
        }
        try rules.refuseBusy(["/srv/media2", "srv"], on: "node3")
    }

    @Test func volumeWaitsForItsHostNameIfAsked() async throws {
        var cluster = try BackedUpCluster()
        try await cluster.recover(on: "node1", sameHosts: true)
        #expect(cluster.listing.restoring == 0 && cluster.world.snapshot.operations.isEmpty)
        try cluster.join("node2")
        try cluster.finishOperation()
        #expect(cluster.world.nodes("db") == ["new-node2"])
    }

    @Test func anonymousVolumeThatItsSlotHasLeftWaitsForItsHost() async throws {
        var cluster = try BackedUpCluster()
        var former = NodeVolume(name: "former")
        former.owner = "db.1"
        try cluster.world.report([former], from: "node3")
        try await cluster.recover(on: "other")
        #expect(cluster.world.snapshot.operations.flatMap(\.volumes).map(\.name) == ["data"])
        #expect(cluster.listing.warnings.contains { $0.contains("it waits for a node node3 to join") })
        try cluster.finishOperation()
        #expect(cluster.world.nodes("db") == ["new-other"])
    }

    @Test func volumeWithoutSlotsIsListedAfterItsRestoreOnAnotherHost() async throws {
        var cluster = try BackedUpCluster()
        try cluster.world.report([NodeVolume(name: "notes")], from: "node3")
        try await cluster.recover(on: "other")
        try cluster.finishOperation()
        #expect(cluster.listing.places?.map(\.state) == [.restored, .waiting])
        let backup = try #require(cluster.world.snapshot.all(VolumeBackup.self).first { $0.volume.name == "notes" })
        let rules = OperationRules(view: AccessView(whole: cluster.world.snapshot), now: cluster.world.now)
        let operation = try rules.recovery(of: backup, OperationRequest(target: "new-other"))
        try cluster.world.commit { try $0.put(operation) }
        try cluster.world.settle()
        try cluster.finishOperation()
        #expect(cluster.listing.places?.last == RecoveredPlace(backup.volume, of: "node3", .restored, note: "on other"))
    }

    @Test func aVolumeOnADeviceIsListedAsExcludedWithTheReason() async throws {
        var cluster = try BackedUpCluster()
        let options = ["device": "/dev/sdb", "type": "ext4"]
        try cluster.world.deploy("app", volumes: ["disk"], on: "node.hostname==node3")
        var disk = NodeVolume(name: "disk")
        disk.mounting = NodeVolume.mounting(driver: "local", options: options)
        try cluster.world.report([disk], from: "node3")
        try await cluster.recover(on: "other")
        let place = try #require(cluster.listing.places?.first { $0.name == "disk" })
        #expect(place.state == .excluded && place.note?.hasPrefix("the backup has left it out") == true)
    }

    @Test func volumeThatNoNodeCanTakeNamesTheHostItWaitsFor() async throws {
        var cluster = try BackedUpCluster()
        try cluster.world.deploy("app", volumes: ["files"], on: "node.hostname==node3")
        try cluster.world.report([NodeVolume(name: "files")], from: "node3")
        try await cluster.recover(on: "node2")
        try cluster.finishOperation()
        let warning = try #require(cluster.listing.warnings.last)
        #expect(warning.contains("app.1 cannot run on node2") && warning.hasSuffix("It waits for a node node3 to join"))
        try cluster.join("node3")
        try cluster.finishOperation()
        #expect(cluster.world.nodes("app") == ["new-node3"])
    }

    @Test func taskOfAGlobalServiceWaitsForTheVolumeOfItsHost() async throws {
        var cluster = try BackedUpCluster(labels: [Label.backup.name: "false"])
        try cluster.world.deploy("agent", volumes: ["spool"]) { $0.mode = .global }
        try cluster.world.report([NodeVolume(name: "spool")], from: "node3")
        try await cluster.recover(on: "node1")
        try cluster.join("node3")
        #expect(cluster.world.nodes("agent") == ["new-node1"] && cluster.world.nodes("db") == ["new-node1"])
        try cluster.finishOperation()
        #expect(cluster.world.nodes("agent").sorted() == ["new-node1", "new-node3"])
    }

    @Test func taskWhoseVolumeHasNoBackupDoesNotStartEmpty() async throws {
        var cluster = try BackedUpCluster()
        try cluster.world.change(Node.self, "node2") { $0.status = NodeStatus(state: .down) }
        try await cluster.recover(on: "node2")
        #expect(
            cluster.world.nodes("db") == []
                && cluster.world.waits("db").first?.hasSuffix("volume release db.1'") == true)
    }

    @Test func volumeFromAnEarlierBackupIsAWarningAfterItsRestore() async throws {
        var cluster = try BackedUpCluster()
        try await cluster.run()
        try cluster.world.report([NodeVolume(name: "data"), NodeVolume(name: "notes")], from: "node2")
        try cluster.world.change(Node.self, "node2") { $0.status = NodeStatus(state: .down) }
        try await cluster.recover(on: "node2")
        try cluster.finishOperation()
        let backups = cluster.listing.backups
        #expect(
            Array(cluster.listing.warnings.dropFirst()) == [
                "data of node2 gets its data of \(Timestamp(seconds: backups[0].createdAt.seconds)) from the earlier backup "
                    + "\(backups[0].id), because the backup \(backups[1].id) has not saved it",
                "the recovered backup \(backups[1].id) has not saved notes of node2",
            ])
    }

    @Test func teamRestoresOnlyOverItsOwnVolumes() async throws {
        var cluster = try BackedUpCluster()
        await cluster.pass(.seconds(86_400))
        let policy = AccessPolicy(rules: [.init(kind: .any, access: .write, labels: ["team=red"])])
        let token = AccessToken(id: "red", createdAt: cluster.world.now, name: "red", hash: "red", policy: policy)
        try cluster.world.commit { try $0.put(token) }
        var backup = try #require(cluster.world.snapshot.all(VolumeBackup.self).first)
        let view = try AccessView(cluster.world.snapshot, tokenID: "red")
        #expect(!view.shows(backup))
        backup.volume.labels = ["team": "red"]
        let rules = OperationRules(view: view, now: cluster.world.now)
        #expect(throws: Refusal.self) { try rules.recovery(of: backup, OperationRequest()) }
        var request = OperationRequest()
        request.name = "own"
        #expect(try rules.recovery(of: backup, request).volumes.map(\.labels) == [["team": "red"]])
    }
}
