import DockerAPI
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Backups
@testable import DataPlanning
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct DrillTests {
    private let data = DrilledCluster.volume("shop_data")
    private let check = [Label.backupCheck.name: "query"]

    private func shop(labels: [String: String] = [:], memory: Int64? = nil, isWeekly: Bool? = nil) throws
        -> DrilledCluster
    {
        var cluster = try DrilledCluster(hasWeeklyDrills: isWeekly)
        try cluster.deploy("shop_db", [data], labels: labels, memory: memory)
        try cluster.backUp()
        return cluster
    }

    @Test func serviceWithoutHealthCheckMustRunForThirtySeconds() throws {
        var cluster = try shop()
        let id = try cluster.drill(until: .starting).id
        try cluster.run(id, until: .checking)
        let copy = try #require(cluster.copy(of: "shop_db"))
        let task = try #require(cluster.world.running(copy.id).first)
        #expect((.seconds(30) ... .seconds(32)).contains(cluster.world.now - task.status.timestamp))
        let drill = try cluster.run(id)
        #expect(drill.result == .ok && drill.restoreSeconds ?? 0 > 0 && drill.size == 100)
        #expect(cluster.snapshot.lastDrill(of: "shop") == drill && cluster.leftovers == [] && cluster.alerts == [])
    }

    @Test func copyHasTheHostNameOfTheOriginalButIsNotFoundByIt() throws {
        var cluster = try shop()
        let name = try #require(cluster.world.running("shop_db").first?.data?.hostname)
        let id = try cluster.drill(until: .checking).id
        let copy = try #require(cluster.copy(of: "shop_db"))
        let task = try #require(cluster.world.running(copy.id).first)
        #expect(task.givenHostname == name && task.containerAlias == nil)
        try cluster.run(id)
        try cluster.world.reconcile()
        #expect(cluster.snapshot.all(SlotHostname.self).map(\.id) == ["shop_db.1"])
    }

    @Test func copyUsesTheStoreWithItsOwnPrefixAndWithoutGrants() throws {
        let (limit, grant) = (Label.maxKeys.name, Label.writeKeys.name)
        var cluster = try shop(labels: [Label.discovery.name: "true", limit: "5", grant: "martlet/stacks/shop/"])
        let id = try cluster.drill(until: .restoring).id
        #expect(cluster.snapshot.get(Drill.self, id)?.awaitsKeys == true)
        let copy = try #require(cluster.copy(of: "shop_db")).spec
        #expect(copy.usesDiscovery && copy.keyOwner == .stack(DrillName.prefix + id))
        #expect(copy.labels?[limit] == "5" && copy.labels?[grant] == nil)
        #expect(try cluster.run(id).result == .ok)
    }

    @Test func drainDuringDrillMovesOnlyTheVolumesOfUsers() throws {
        var cluster = try shop()
        try cluster.drill(until: .checking)
        let record = try #require(cluster.snapshot.all(ClusterVolume.self) { $0.volume.drillID != nil }.first)
        let node = try #require(cluster.snapshot.get(Node.self, record.nodeID))
        let rules = OperationRules(view: AccessView(whole: cluster.snapshot), now: cluster.world.now)
        #expect(throws: Refusal.self) { try rules.unnamedMove(record, OperationRequest()) }
        #expect(rules.groupsKeeping(tasksOn: node).map(\.volume.name) == ["shop_data"])
    }

    @Test func healthyServiceIsNotWatchedLonger() throws {
        var cluster = try DrilledCluster()
        try cluster.deploy("shop_db", [data]) {
            $0.taskTemplate.containerSpec?.healthcheck = HealthCheck(test: ["CMD", "true"])
        }
        try cluster.backUp()
        let begin = cluster.world.now
        #expect(try cluster.drill().result == .ok)
        #expect(cluster.world.now - begin < .seconds(30))
    }

    @Test func failedCheckIsAnAlertUntilADrillPasses() throws {
        var cluster = try shop(labels: check)
        cluster.checkFailure = "exited with code 1: no such table"
        #expect(try cluster.drill().reason == "martlet.backup.check of shop_db exited with code 1: no such table")
        #expect(cluster.alerts.map(\.kind) == ["drill-failed"] && cluster.leftovers == [])
        let cancelled = try cluster.drill(until: .starting).id
        try cluster.world.commit { try DrillRules.cancel(cancelled, in: &$0) }
        #expect(try cluster.run(cancelled).result == .cancelled)
        #expect(cluster.alerts.map(\.kind) == ["drill-failed"] && cluster.leftovers == [])
        cluster.checkFailure = nil
        #expect(try cluster.drill().result == .ok)
        #expect(cluster.alerts == [])
    }

    @Test func serviceThatKeepsEndingFailsTheDrill() throws {
        var cluster = try shop()
        cluster.world.broken = ["bb:1"]
        #expect(try cluster.drill().reason?.hasPrefix("shop_db does not start on the restored data") == true)
        #expect(cluster.leftovers == [])
    }

    @Test func restoreThatFailsIsTriedOnOtherNodes() throws {
        var cluster = try shop()
        cluster.nodesWithFullDisks = Set(cluster.world.nodes("shop_db"))
        #expect(try cluster.drill().result == .ok)
        cluster.nodesWithFullDisks = ["node1", "node2", "node3"]
        let drill = try cluster.drill()
        #expect(drill.result == .failed && drill.reason?.hasSuffix("the disk is full") == true)
        #expect(drill.restoreSeconds == nil && cluster.leftovers == [])
    }

    @Test func drillWithoutFreeRoomDisplacesNothing() throws {
        var cluster = try shop(labels: [Label.priority.name: "100"], memory: 6)
        try cluster.world.add("batch", replicas: 2, labels: [Label.priority.name: "1"], memory: 6)
        try cluster.world.settle()
        let tasks = cluster.world.running("batch")
        #expect(try cluster.drill().reason?.hasPrefix("no node has enough capacity for the copy of shop_db") == true)
        #expect(tasks.count == 2 && cluster.world.running("batch") == tasks)
    }

    @Test func backupThatLacksAVolumeFailsTheDrill() throws {
        var cluster = try shop()
        try cluster.deploy("shop_web", [DrilledCluster.volume("shop_uploads")])
        #expect(try cluster.drill().result == .partial)
        try cluster.backUp(without: "shop_uploads")
        #expect(try cluster.drill().reason?.contains("does not have shop_uploads") == true)
    }

    @Test func copyHasNoRoutesPortsJobsOrWayOut() throws {
        var cluster = try DrilledCluster()
        let secret = Secret(id: "key", createdAt: cluster.world.now, spec: FileSpec(name: "shop_key", data: [1]))
        try cluster.world.commit { try $0.put(secret) }
        let labels = [
            "martlet.route": "shop.test:80", "traefik.enable": "true", "martlet.allow.from": "shop_db:80, proxy",
        ]
        try cluster.deploy("shop_db", [data], labels: labels) {
            $0.endpointSpec = EndpointSpec(ports: [PortConfig(targetPort: 80, publishedPort: 8080)])
            $0.taskTemplate.logDriver = LogDriver(name: "syslog", options: ["syslog-address": "udp://192.0.2.9:514"])
            $0.taskTemplate.containerSpec?.secrets = [
                .init(secretID: "key", secretName: "shop_key", file: .init(name: "key"))
            ]
        }
        try cluster.deploy("shop_alone", [DrilledCluster.volume("shop_more")]) { $0.taskTemplate.networks = nil }
        try cluster.deploy("shop_side", [data], labels: [Label.group.name: "db"])
        try cluster.deploy("shop_report", [data]) { $0.mode = .replicatedJob(total: 1, atOnce: 1) }
        try cluster.deploy("shop_web", [])
        try cluster.backUp()
        let drill = try cluster.drill(until: .checking)
        let (name, spec) = (DrillName.prefix + drill.id, try #require(cluster.copy(of: "shop_db")).spec)
        #expect(spec.endpointSpec?.ports == nil && spec.taskTemplate.logDriver == nil && spec.stack == name)
        #expect(spec.labels?["martlet.route"] == nil && spec.labels?["traefik.enable"] == nil)
        #expect(spec.labels?["martlet.allow.from"] == "\(name)_db:80, proxy")
        #expect(spec.taskTemplate.containerSpec?.secrets?.map(\.secretName) == ["\(name)_key"])
        #expect(spec.taskTemplate.containerSpec?.dnsConfig?.nameservers == ["127.0.0.11"])
        #expect(spec.attachedNetworks.map(\.aliases) == [["short", "shop_db"]])
        #expect(cluster.snapshot.get(Network.self, spec.attachedNetworks[0].target)?.isInternal == true)
        #expect(cluster.copy(of: "shop_alone")?.spec.hasNoNetwork == true)
        #expect(cluster.copy(of: "shop_side")?.spec.group?.service == "\(name)_db")
        #expect(cluster.copy(of: "shop_report") == nil && cluster.copy(of: "shop_web") == nil)
        #expect(try cluster.run(drill.id).result == .ok)
        #expect(cluster.leftovers == [] && cluster.snapshot.has(Secret.self, "key"))
    }

    @Test func everyWritablePlaceBecomesANewVolume() throws {
        var cluster = try DrilledCluster()
        var share = DrilledCluster.volume("media", at: "/media")
        share.volumeOptions = Mount.VolumeOptions()
        share.volumeOptions?.driverConfig = .init(name: "local", options: ["type": "nfs", "device": ":/media"])
        let mounts = [
            Mount(type: .bind, source: "/srv/db/", target: "/db"),
            Mount(type: .bind, source: "/srv/a.json", target: "/a"),
            Mount(type: .bind, source: "/srv/db/public", target: "/public", readOnly: true), share,
            Mount(type: .bind, source: "/etc/localtime", target: "/etc/localtime", readOnly: true),
        ]
        try cluster.deploy("shop_db", mounts)
        let anonymous = NodeVolume(name: "0a1b", owner: "shop_db.1", labels: ["martlet.volume.target": "/var/lib/db"])
        let places = [NodeVolume(folder: "/srv/db", .directory), NodeVolume(folder: "/srv/a.json", .file), anonymous]
        try cluster.backUp(adding: places.map { ($0, "shop_db.1") })
        let drill = try cluster.drill(until: .checking)
        let copied = try #require(cluster.copy(of: "shop_db")?.spec.taskTemplate.containerSpec?.mounts)
        let texts = copied.map { mount -> String in
            let source = mount.source?.after(bytes: "\(DrillName.prefix)\(drill.id)_").map(String.init) ?? mount.source
            return "\(mount.target) \(source ?? "") \(mount.volumeOptions?.subpath ?? "-")"
        }
        #expect(
            texts == [
                "/db srv-db -", "/a srv-a-json file", "/public srv-db public", "/media media -",
                "/etc/localtime /etc/localtime -", "/var/lib/db db-var-lib-db -",
            ])
        #expect(copied.allSatisfy { $0.mounting == nil } && cluster.contents.count == 3)
        #expect(drill.notes == ["shop_db gets an empty volume for media, which has no backup"])
    }

    @Test(arguments: 0..<4) func serviceThatReachesItsNodeIsOnlyRestored(way: Int) throws {
        var cluster = try DrilledCluster()
        let paths = [
            Mount(type: .bind, source: "/var/run/docker.sock", target: "/s"),
            Mount(type: .bind, source: "/srv/config", target: "/c", readOnly: true),
        ]
        try cluster.deploy("shop_db", [data] + paths.dropFirst(way).prefix(1)) {
            if way == 2 { $0.taskTemplate.networks = [.init(target: NetworkAttachmentConfig.host)] }
            if way == 3 { $0.taskTemplate.containerSpec?.capabilityAdd = ["SYS_ADMIN"] }
        }
        try cluster.backUp()
        let id = try cluster.drill(until: .starting).id
        #expect(cluster.copy(of: "shop_db") == nil && cluster.contents.count == 1)
        let drill = try cluster.run(id)
        #expect(drill.result == .partial && drill.notes.first?.hasPrefix("shop_db is only restored, because") == true)
    }

    @Test func serviceThatIsConnectedToAnotherStackIsOnlyRestored() throws {
        var cluster = try shop(labels: [Label.connections.name: "pg:DATABASE_URL"])
        let drill = try cluster.drill()
        #expect(drill.result == .partial && drill.notes.first?.contains("it needs the stack pg") == true)
    }

    @Test(arguments: ["trial", nil]) func onlyASecondStackKeepsReadinessAndLeaderChecks(name: String?) throws {
        let checks = [
            "martlet.ready": "tcp:5432", "martlet.ready.interval": "2s", "martlet.leader": "http:8008/primary",
            "martlet.leader.handover": "switchover",
        ]
        var cluster = try shop()
        try cluster.world.change(Service.self, try #require(cluster.snapshot.named(Service.self, "shop_db").first).id) {
            $0.spec.labels?.merge(checks) { $1 }
            $0.spec.labels?[Label.replicatedData.name] = "true"
        }
        try cluster.drill(as: name, until: .restoring)
        let labels = try #require(cluster.copy(of: "shop_db")?.spec.labels)
        #expect(labels.filter { TaskChecks.isLabel($0.key) } == (name == nil ? [:] : checks))
        #expect(labels[Label.replicatedData.name] == "true")
    }

    @Test func copyLacksTheSecretVariablesOfConnections() throws {
        var cluster = try shop(labels: [Label.connections.name: "pg:DATABASE_URL"])
        let id = try cluster.drill(until: .restoring).id
        let drill = try #require(cluster.snapshot.get(Drill.self, id))
        var service = try #require(cluster.snapshot.named(Service.self, "shop_db").first)
        service.spec.taskTemplate.containerSpec?.secrets = ["DATABASE_URL", "KEY"].map { name in
            var file = FileReference.File(name: "", uid: "0", gid: "0", mode: 0o444)
            file.variable = name
            return FileReference(secretID: name, secretName: name, file: file)
        }
        let copy = ServiceCopy(drill: drill, names: [:]).spec(of: service, mounts: [], networks: [], main: nil)
        #expect(copy.taskTemplate.containerSpec?.secrets?.map(\.name) == ["KEY"])
    }

    @Test func teamDoesNotGetTheBackupOfAVolumeThatItMayNotMount() throws {
        var cluster = try shop()
        try cluster.deploy("shop_spy", [data], labels: check) { $0.taskTemplate.containerSpec?.args = ["spy"] }
        try cluster.world.change(Service.self, "shop_spy") {
            $0.volumeLimit = VolumeLimit(team: Team(labels: ["team": "red"]), sources: ["shop_data"])
        }
        try cluster.drill(until: .starting)
        let sources = ["shop_db", "shop_spy"].map {
            cluster.copy(of: $0)?.spec.taskTemplate.containerSpec?.mounts?[0].source
        }
        #expect(Set(sources.compactMap(\.self)).count == 2)
    }

    @Test func allReplicasAreRestoredAndTheFirstIsStarted() throws {
        var cluster = try DrilledCluster()
        try cluster.deploy("shop_db", [DrilledCluster.volume("shop_data-{{.Task.Slot}}")]) { $0.mode = .replicated(3) }
        try cluster.backUp()
        try cluster.drill(until: .checking)
        let spec = try #require(cluster.copy(of: "shop_db")).spec
        #expect(spec.replicas == 1 && spec.taskTemplate.containerSpec?.mounts?[0].source?.hasSuffix("_data-1") == true)
        #expect(cluster.contents.count == 3)
        #expect(try cluster.drill(as: "trial").result == .ok)
        #expect(BackupSelection(cluster.snapshot).groups(only: nil).joined().count == 3)
    }

    @Test func copyOfAForgottenDrillIsRemoved() throws {
        var cluster = try shop()
        let id = try cluster.drill(until: .checking).id
        try cluster.world.commit { $0.delete(Drill.self, id) }
        for _ in 0..<30 { try cluster.step() }
        #expect(cluster.leftovers == [] && cluster.world.running("shop_db").count == 1)
    }

    @Test(arguments: [nil, false, true]) func drillsAreWeeklyOnlyIfTheSettingsSaySo(isWeekly: Bool?) throws {
        var cluster = try shop(isWeekly: isWeekly)
        try cluster.deploy("blog_web", [])
        var counts: [Int] = []
        var seen = Set<String>()
        for hours in [0, 1, 6 * 24, 24] {
            cluster.world.elapsed += .seconds(hours * 3_600)
            try cluster.step()
            for drill in cluster.snapshot.drills { try cluster.run(drill.id) }
            seen.formUnion(cluster.snapshot.drills.map(\.id))
            counts.append(seen.count)
        }
        #expect(counts == (isWeekly == true ? [0, 1, 1, 2] : [0, 0, 0, 0]))
        try cluster.step()
        #expect(cluster.snapshot.drills.count == (isWeekly == true ? 1 : 0))
    }

    @Test func secondStackStaysWithAllItsServices() throws {
        var cluster = try shop(labels: check)
        try cluster.deploy("shop_web", [])
        #expect(try cluster.drill(as: "trial").result == .ok)
        for _ in 0..<10 { try cluster.step() }
        let copies = cluster.snapshot.all(Service.self) { $0.spec.stack == "trial" }
        #expect(copies.compactMap(\.name).sorted() == ["trial_db", "trial_web"])
        #expect(copies.allSatisfy { cluster.world.running($0.id).count == 1 })
        let database = try #require(cluster.copy(of: "shop_db"))
        let node = try #require(cluster.world.nodes(database.id).first)
        #expect(cluster.contents.keys.sorted() == ["\(node)/trial_data"])
        #expect(cluster.checkedDrills.isEmpty && cluster.snapshot.lastDrill(of: "shop") == nil)
        #expect(throws: Refusal.self) { try cluster.begin(as: "trial") }
        // Its volume is left, and must not pass for a restored one.
        for copy in copies { try cluster.world.remove(copy.id) }
        #expect(throws: Refusal.self) { try cluster.begin(as: "trial") }
    }

    @Test func secondStackWhoseRestoreFailsIsRemoved() throws {
        var cluster = try shop()
        cluster.nodesWithFullDisks = ["node1", "node2", "node3"]
        #expect(try cluster.drill(as: "trial").result == .failed)
        #expect(cluster.snapshot.stackNames == ["shop"] && cluster.alerts == [])
        cluster.nodesWithFullDisks = []
        #expect(try cluster.drill(as: "trial").result == .ok)
    }
}
