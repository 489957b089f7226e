import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

struct ClusterSurveyTests {
    @Test func dataWithoutBackupsIsAnAlertUntilTheReminderIsOff() throws {
        var cluster = try WatchedWorld(wantsBackups: true)
        try cluster.world.deploy("web", volumes: [])
        #expect(cluster.list().isEmpty)
        try cluster.world.deploy("db", volumes: ["data"])
        #expect(cluster.list() == ["warning backup-missing cluster"])
        try cluster.turnOffReminder()
        #expect(cluster.list().isEmpty)
    }

    @Test func secondDatabaseServerIsAnAlertUntilALabelSaysThatTheyReplicate() throws {
        var cluster = try WatchedWorld()
        try cluster.world.add("db", replicas: 2) { $0.taskTemplate.containerSpec?.image = "postgres:17" }
        try cluster.run(seconds: 20)
        #expect(cluster.list() == ["warning volume-problem db"])
        try cluster.world.change(Service.self, "db") { $0.spec.labels = [Label.replicatedData.name: "true"] }
        try cluster.run(seconds: 120)
        #expect(cluster.list() == [])
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>) func startUpdateScalingAndANewLeaderRaiseNothing(seed: UInt64) throws
    {
        var cluster = try WatchedWorld(seed: seed)
        try cluster.world.add("web", replicas: 12)
        try cluster.world.add("agent", mode: .global)
        try cluster.run(seconds: 20)
        try cluster.world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try cluster.run(seconds: 30)
        try cluster.changeLeader()
        try cluster.run(seconds: 150)
        #expect(cluster.world.snapshot.get(Service.self, "web")?.updateStatus?.state == "completed")
        try cluster.world.change(Service.self, "web") { $0.spec.mode = .replicated(2) }
        try cluster.world.change(Node.self, "node1") { $0.spec.availability = .drain }
        try cluster.run(seconds: 20)
        try cluster.set("node1", .down)
        try cluster.run(seconds: 40)
        #expect(cluster.raised.isEmpty)
    }

    @Test func newLeadersDoNotPostponeAnAlert() throws {
        var cluster = try WatchedWorld()
        try cluster.world.add("web") { $0.taskTemplate.placement = Placement(constraints: ["node.labels.x==y"]) }
        for _ in 0..<2 {
            try cluster.run(seconds: 20)
            try cluster.changeLeader()
        }
        try cluster.run(seconds: 2)
        #expect(cluster.list() == ["critical service-degraded web"])
    }

    @Test func aNodeThatIsDownIsOneAlertThoughItHadTasks() throws {
        var cluster = try WatchedWorld()
        try cluster.world.add("web", replicas: 3)
        try cluster.world.add("agent", mode: .global)
        try cluster.run(seconds: 20)
        try cluster.set("node2", .down)
        try cluster.run(seconds: 60)
        #expect(cluster.list() == ["critical node-down node2"])
        try cluster.set("node2", .ready)
        #expect(cluster.list().isEmpty && cluster.raised.count == 1)
    }

    @Test(arguments: [(3, "critical quorum-at-risk node2"), (5, "critical node-down node2")])
    func aLostManagerIsOneAlert(managers: Int, expected: String) throws {
        var cluster = try WatchedWorld(nodes: managers)
        cluster.members = (1...managers).map {
            GroupMember(place: UInt64($0), nodeID: "node\($0)", address: "", isReachable: $0 != 2)
        }
        #expect(cluster.list().isEmpty, "a new leader has not heard from all managers")
        try cluster.set("node2", .down)
        #expect(cluster.list() == [expected])
    }

    @Test func aRebootIsAnAlertOnlyIfItTakesLong() throws {
        var cluster = try WatchedWorld()
        try cluster.world.change(Node.self, "node2") { $0.isShuttingDown = true }
        try cluster.set("node2", .down)
        #expect(cluster.list().isEmpty)
        cluster.world.elapsed += .seconds(300)
        #expect(cluster.list() == ["critical node-down node2"])
    }

    @Test func theAlertOfAWorkerNamesItsCertificateOnceThatHasExpired() throws {
        var cluster = try WatchedWorld()
        var certificate = NodeCertificate(issuer: "root", trusted: ["root"])
        certificate.expiresAt = cluster.world.now + .seconds(3600)
        try cluster.world.change(Node.self, "node2") { $0.certificate = certificate }
        try cluster.set("node2", .down)
        #expect(cluster.findings().map(\.alert.reason) == ["node2 is down"])
        cluster.world.elapsed += .seconds(3600)
        let alerts = cluster.findings().map(\.alert)
        #expect(alerts.map(\.command) == ["clusterctl node rejoin-token node2"] && cluster.raised.count == 1)
        #expect(alerts.first?.reason.contains("its certificate expired at") == true)
    }

    @Test func theReportOfAFullDiskHasItsOwnKind() throws {
        var cluster = try WatchedWorld()
        try cluster.world.change(Node.self, "node1") {
            $0.problem = "the disk of /data is full or nearly full. Free some"
            $0.hasFullDisk = true
        }
        try cluster.world.change(Node.self, "node2") { $0.problem = "its address is gone" }
        #expect(cluster.list() == ["warning disk-full node1", "warning node-problem node2"])
    }

    @Test(arguments: [
        (NodeCondition.Kind.diskFull, "warning disk-full node1"), (.noInodes, "warning disk-full node1"),
        (.memoryPressure, "warning memory-full node1"), (.diskHanging, "critical node-problem node1"),
        (.init(rawValue: "of-a-later-version"), "critical node-problem node1"),
    ])
    func conditionIsOneAlertAlthoughTheProblemRepeatsIt(kind: NodeCondition.Kind, alert: String) throws {
        var cluster = try WatchedWorld()
        try cluster.world.change(Node.self, "node1") {
            $0.problem = "it is broken"
            $0.hasFullDisk = kind == .diskFull
            $0.conditions = [NodeCondition(kind, message: "it is broken")]
        }
        #expect(cluster.list() == [alert])
    }

    @Test func otherProblemsKeepTheirAlertBesideConditions() throws {
        var cluster = try WatchedWorld()
        try cluster.world.change(Node.self, "node1") {
            $0.problem = "its address is gone; no space; no writes"
            $0.hasFullDisk = true
            $0.conditions = [
                NodeCondition(.diskFull, message: "no space"), NodeCondition(.diskReadOnly, message: "no writes"),
            ]
        }
        let alerts = cluster.findings().map { "\($0.alert.kind) \($0.alert.reason)" }
        #expect(
            alerts.sorted() == [
                "disk-full node1: no space", "node-problem node1: its address is gone", "node-problem node1: no writes",
            ])
    }

    @Test func aTaskWithoutANodeIsListedAfterADelayWithTheReason() throws {
        var cluster = try WatchedWorld(nodes: 1)
        try cluster.world.add("big", replicas: 2, memory: 6)
        try cluster.run(seconds: 20)
        #expect(cluster.list().isEmpty)
        try cluster.run(seconds: 15)
        #expect(cluster.list() == ["warning service-degraded big"])
        let alert = try #require(cluster.findings().first?.alert)
        #expect(alert.reason.hasPrefix("big runs 1 of 2 tasks. big.") && alert.reason.contains("memory"), "\(alert)")
        #expect(alert.command?.hasPrefix("clusterctl explain big.") == true)
        try cluster.world.addNode("node2")
        try cluster.run(seconds: 15)
        #expect(cluster.list().isEmpty)
    }

    @Test func aStartThatNeverEndsIsListedWithoutAChangeOfTheState() throws {
        var cluster = try WatchedWorld()
        cluster.world.unhealthy = ["bb:1"]
        try cluster.world.add("web")
        try cluster.run(seconds: 60)
        cluster.world.elapsed += .seconds(600) - .seconds(90)
        #expect(cluster.list().isEmpty)
        cluster.world.elapsed += .seconds(60)
        #expect(cluster.list() == ["critical service-degraded web"])
    }

    @Test func aCrashLoopIsOneAlertUntilATaskStaysUp() throws {
        var cluster = try WatchedWorld()
        cluster.world.broken = ["bb:1"]
        try cluster.world.add("web")
        try cluster.run(seconds: 50)
        for _ in 0..<20 {
            try cluster.run(seconds: 1)
            #expect(cluster.list() == ["critical service-restarting web"])
        }
        cluster.world.broken = []
        try cluster.run(seconds: 30)
        #expect(cluster.list().count == 1, "the task may fail again")
        try cluster.run(seconds: 50)
        #expect(cluster.list().isEmpty && cluster.raised.count == 1)
    }

    @Test func oneFailureRaisesNothingAndThreeSlowOnesDo() throws {
        var cluster = try WatchedWorld()
        try cluster.world.add("web", replicas: 2)
        for _ in 0..<3 {
            try cluster.run(seconds: 80)
            #expect(cluster.raised.isEmpty)
            try cluster.fail("web", "task: non-zero exit (2)")
        }
        try cluster.run(seconds: 15)
        #expect(cluster.list() == ["warning service-restarting web"])
        cluster.world.elapsed += .seconds(900)
        #expect(cluster.list().isEmpty)
    }

    @Test func aTaskOutOfMemoryIsListedForAnHour() throws {
        var cluster = try WatchedWorld()
        try cluster.world.add("web") { $0.taskTemplate.resources = .init(limits: Resources(memoryBytes: 64 << 20)) }
        try cluster.run(seconds: 15)
        try cluster.fail("web", "task: non-zero exit (137): out of memory", reason: .outOfMemory)
        try cluster.run(seconds: 15)
        #expect(cluster.list() == ["warning out-of-memory web"])
        #expect(cluster.findings().first?.alert.command == "clusterctl service update web --limit-memory 128M")
        cluster.world.elapsed += .seconds(3_600)
        #expect(cluster.list().isEmpty)
    }

    @Test(arguments: [true, false]) func aKilledWorkerIsListedWithItsCause(isNodeTheCause: Bool) throws {
        var cluster = try WatchedWorld()
        try cluster.world.add("web") { $0.taskTemplate.resources = .init(limits: Resources(memoryBytes: 64 << 20)) }
        try cluster.run(seconds: 15)
        let (now, id) = (cluster.world.now, try #require(cluster.world.running("web").first).id)
        try cluster.world.change(ClusterTask.self, id) {
            $0.status.memoryKills = 1
            $0.status.memoryKillsReportedAt = now
            $0.status.wasNodeOutOfMemory = isNodeTheCause ? true : nil
        }
        #expect(cluster.list() == ["warning out-of-memory web"])
        #expect(
            cluster.findings().first?.alert.command
                == (isNodeTheCause ? "clusterctl top" : "clusterctl service update web --limit-memory 128M"))
        cluster.world.elapsed += .seconds(3_601)
        #expect(cluster.list().isEmpty)
    }

    @Test(arguments: ["pause", "rollback"]) func aFailedUpdateIsOneAlert(action: String) throws {
        var cluster = try WatchedWorld()
        cluster.world.broken = ["bb:2"]
        try cluster.world.add("web", replicas: 3) { $0.updateConfig = UpdateConfig(failureAction: action) }
        let service = try #require(cluster.world.snapshot.get(Service.self, "web"))
        try cluster.world.commit { try VersionHistory.note(service, after: nil, by: nil, "create", in: &$0) }
        try cluster.run(seconds: 20)
        try cluster.world.updateService("web") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try cluster.run(seconds: 90)
        let list = cluster.list()
        #expect(list == ["warning update-failed web"])
        #expect(cluster.raised.count == 1)
        if action == "rollback" { #expect(cluster.raised.first?.value.reason.contains("rolled back. web.") == true) }
    }

    @Test func aFailedReleaseCoversItsUpdateAndEndsWithTheNextRelease() throws {
        var cluster = try WatchedWorld()
        try cluster.world.add("shop_web", labels: [StackLabel.name: "shop"])
        try cluster.world.change(Service.self, "shop_web") { $0.updateStatus = UpdateStatus(state: "paused") }
        var release = StackRelease(stack: "shop", number: 1, reason: "deploy", at: cluster.world.now)
        (release.state, release.failure, release.endedAt) = (.failed, "web exits\n  its log", cluster.world.now)
        try cluster.world.commit { try $0.put(release) }
        #expect(cluster.list() == ["warning release-failed shop"])
        #expect(cluster.findings().first?.alert.reason == "release 1 of shop failed: web exits")
        try cluster.world.change(Service.self, "shop_web") { $0.updateStatus = nil }
        try cluster.world.commit { try $0.put(StackRelease(stack: "shop", number: 2, reason: "deploy", at: $0.now)) }
        #expect(cluster.list().isEmpty)
    }

    @Test func aFailedReleaseIsListedUntilItsStackIsNoLongerHalfDeployed() throws {
        var cluster = try WatchedWorld()
        for number in 1...5 {
            var release = StackRelease(stack: "shop", number: number, reason: "deploy", at: cluster.world.now)
            release.state = number <= 2 ? .failed : .done
            release.endedAt = cluster.world.now + .seconds(-7_200)
            release.incomplete = [3, 4].contains(number) ? 1 : nil
            try cluster.world.commit { try $0.put(release) }
            let expected: [String] = number == 5 ? [] : ["release \(min(number, 2)) of shop failed: "]
            #expect(cluster.findings().map(\.alert.reason) == expected)
        }
    }

    @Test func aFirstStartIsListedWhenItIsOverItsTime() throws {
        var cluster = try WatchedWorld()
        try cluster.world.add("db")
        try cluster.run(seconds: 20)
        let id = try #require(cluster.world.snapshot.tasks(ofService: "db").first?.id)
        try cluster.world.change(ClusterTask.self, id) {
            $0.status.containerStatus = .init(containerID: "c")
            $0.status.containerStatus?.firstStart = FirstStart(.running, taskID: id, source: "data")
        }
        #expect(cluster.list().isEmpty)
        try cluster.run(seconds: 300)
        #expect(cluster.list() == ["warning service-degraded db"])
        #expect(cluster.findings().first?.alert.reason.hasPrefix("the first start of db has not finished") == true)
    }

    @Test func aFailedJobIsListedUntilARunCompletes() throws {
        var cluster = try WatchedWorld()
        (cluster.world.broken, cluster.world.finite) = (["bb:1"], ["bb:2"])
        var mode = ServiceMode()
        mode.replicatedJob = .init(maxConcurrent: 1, totalCompletions: 1)
        try cluster.world.add("import", mode: mode) {
            $0.taskTemplate.restartPolicy = RestartPolicy(condition: .some(.none))
        }
        try cluster.run(seconds: 20)
        #expect(cluster.list() == ["warning job-failed import"])
        try cluster.world.apply("import") { rules, service in
            var spec = service.spec
            spec.taskTemplate.containerSpec?.image = "bb:2"
            return try rules.change(service, to: spec)
        }
        try cluster.run(seconds: 20)
        #expect(cluster.list().isEmpty)
    }

    @Test(arguments: [(1, 1), (2, 0)]) func aSharedVolumeOnSeveralNodesIsListed(replicas: UInt64, count: Int) throws {
        var cluster = try WatchedWorld()
        for (name, nodeID) in [("shop_db", "node1"), ("shop_backup", "node2")] {
            try cluster.world.add(name, replicas: replicas, labels: [StackLabel.name: "shop"]) {
                $0.taskTemplate.containerSpec?.args = [name]
                $0.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: "shop_data", target: "/data")]
            }
            #expect(cluster.list().isEmpty)
            let node = try #require(cluster.world.snapshot.get(Node.self, nodeID))
            var record = ClusterVolume(NodeVolume(name: "shop_data"), on: node, state: .present, at: cluster.world.now)
            record.slots = ["\(name).1"]
            try cluster.world.commit { try $0.put(record) }
        }
        let reasons = cluster.findings().map(\.alert.reason)
        #expect(
            reasons.count { $0.hasPrefix("the services of shop that share the volume shop_data run on node1, node2") }
                == count)
    }
}
