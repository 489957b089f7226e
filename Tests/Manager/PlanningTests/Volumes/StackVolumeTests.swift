import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import DataPlanning
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct StackVolumeTests {
    private let stack = [StackLabel.name: "shop"]

    private func mount(_ name: String?, options: [String: String]? = nil, isExternal: Bool = false) -> Mount {
        var mount = Mount(type: .volume, source: name, target: "/v")
        mount.volumeOptions = Mount.VolumeOptions()
        mount.volumeOptions?.labels = isExternal ? nil : stack
        mount.volumeOptions?.driverConfig = options.map { .init(options: $0) }
        return mount
    }

    private func check(_ mount: Mount, replicas: UInt64 = 1, labels: [String: String]? = nil, in world: World)
        -> VolumeCheck
    {
        var container = ContainerSpec(image: "bb:1")
        container.mounts = [mount]
        let spec = ServiceSpec(
            name: "new", labels: labels ?? stack, taskTemplate: TaskSpec(containerSpec: container),
            mode: .replicated(replicas))
        return VolumeCheck(
            service: Service(id: "new", createdAt: world.now, spec: spec), former: nil, snapshot: world.snapshot)
    }

    @Test func servicesThatShareAVolumeWithASingleReplicaRunOnItsNode() throws {
        var world = try World(seed: 3, nodes: 3)
        let mounts = [mount("static")]
        for name in ["app", "worker"] {
            try world.add(name, labels: stack) {
                $0.taskTemplate.containerSpec?.mounts = mounts
                $0.taskTemplate.containerSpec?.args = [name]
            }
        }
        try world.settle()
        try world.deploy("web", volumes: ["static"], replicas: 3, labels: stack)
        let nodes = ["app", "worker", "web"].flatMap(world.nodes)
        #expect(nodes.count == 5 && Set(nodes).count == 1)
    }

    /// As `docker stack deploy` does it: one service after the other, without labels that name the group.
    @Test func replicasThatAreCreatedJustBeforeTheSingleReplicaJoinIt() throws {
        var world = try World(seed: 3, nodes: 3)
        let mounts = [mount("static")]
        for (name, replicas) in [("web", UInt64(3)), ("app", 1)] {
            try world.add(name, replicas: replicas, labels: stack) {
                $0.taskTemplate.containerSpec?.mounts = mounts
                $0.taskTemplate.containerSpec?.args = [name]
            }
            for _ in 0..<3 {
                try world.reconcile()
                try world.stepAgents()
            }
        }
        try world.settle()
        let nodes = ["app", "web"].flatMap(world.nodes)
        #expect(nodes.count == 4 && Set(nodes).count == 1)
    }

    /// Only the last service has both volumes, and a constraint.
    @Test func theFirstServiceOfAGroupChoosesANodeThatSuitsAll() throws {
        var world = try World(seed: 3, nodes: 3)
        let labels = stack.merging([
            Label.volumeGroup.name: "media,static", Label.volumeConstraints.name: "node.hostname==node3",
        ]) { $1 }
        try world.deploy("web", volumes: ["static"], replicas: 2, labels: labels)
        try world.deploy("worker", volumes: ["media"], labels: labels)
        try world.deploy("app", volumes: ["static", "media"], labels: labels, on: "node.hostname==node3")
        #expect(["web", "worker", "app"].flatMap(world.nodes) == Array(repeating: "node3", count: 4))
    }

    @Test func aStackThatIsSpreadStaysSoWithAWarning() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.deploy("app", volumes: ["static"], labels: stack, on: "node.hostname==node1")
        try world.deploy("web", volumes: ["static"], on: "node.hostname==node2")
        try world.updateService("web") { ($0.labels, $0.taskTemplate.placement) = (stack, nil) }
        try world.fail("web")
        #expect(world.nodes("app") + world.nodes("web") == ["node1", "node2"])
        let notes = check(mount("static"), in: world).notes(after: world.snapshot)
        #expect(notes.map { $0.hasPrefix("the services that share the volume static run on node1, node2") } == [true])
    }

    @Test(arguments: [false, true]) func servicesThatShareAVolumeMoveTogether(isReleased: Bool) throws {
        var world = try World(seed: 3, nodes: 3)
        let labels = stack.merging([Label.volumeGroup.name: "static"]) { $1 }
        try world.deploy("app", volumes: ["static"], labels: labels)
        try world.deploy("web", volumes: ["static"], replicas: 2, labels: labels)
        let home = world.nodes("app")[0]
        try world.set(home, .drain)
        if isReleased {
            try world.decide("app") { try $0.release() }
        } else {
            try world.bind("web.2", to: home == "node1" ? "node2" : "node1", allowsEmpty: true)
        }
        let nodes = world.nodes("app") + world.nodes("web")
        #expect(nodes.count == 3 && Set(nodes).count == 1 && !nodes.contains(home))
    }

    @Test func aReplicaThatWasScaledAwayJoinsTheSharersAfterTheyHaveMoved() throws {
        var world = try World(seed: 3, nodes: 3)
        let labels = stack.merging([Label.volumeGroup.name: "static"]) { $1 }
        try world.deploy("app", volumes: ["static"], labels: labels)
        try world.deploy("web", volumes: ["static"], replicas: 3, labels: labels)
        let other = world.nodes("app")[0] == "node1" ? "node2" : "node1"
        try world.updateService("web") { $0.mode = .replicated(2) }
        try world.settle()
        try world.bind("app", to: other, allowsEmpty: true)
        try world.updateService("web") { $0.mode = .replicated(3) }
        try world.settle()
        #expect(world.nodes("app") + world.nodes("web") == Array(repeating: other, count: 4))
    }

    @Test func aRenamedSingleReplicaJoinsItsSharersAlthoughAnUnusedCopyExists() throws {
        var world = try World(seed: 3, nodes: 3)
        let labels = stack.merging([Label.volumeGroup.name: "static"]) { $1 }
        try world.deploy("app", volumes: ["static"], labels: labels)
        try world.deploy("web", volumes: ["static"], replicas: 2, labels: labels)
        let home = world.nodes("app")[0]
        try world.report([NodeVolume(name: "static")], from: home == "node1" ? "node2" : "node1")
        try world.remove("app")
        try world.deploy("renamed", volumes: ["static"], labels: labels)
        #expect(world.nodes("renamed") == [home])
    }

    @Test func aCopyOfADatabaseOnItsVolumeIsRefusedAndAnotherProgramIsNot() throws {
        var world = try World(seed: 3, nodes: 2)
        let mounts = [mount("data")]
        try world.add("db", labels: stack) { $0.taskTemplate.containerSpec?.mounts = mounts }
        var spec = try #require(world.snapshot.get(Service.self, "db")).spec
        spec.name = "renamed"
        let check = { (spec: ServiceSpec) in
            try DataGuard(
                service: Service(id: "new", createdAt: world.now, spec: spec), former: nil, snapshot: world.snapshot
            )
            .check()
        }
        let refusal = #expect(throws: Refusal.self) { try check(spec) }
        #expect(refusal?.description.hasPrefix("renamed and db would run the same program on the volume data") == true)
        var allowed = spec
        allowed.labels?[Label.shareVolumes.name] = "true"
        try check(allowed)
        spec.taskTemplate.containerSpec?.args = ["backup"]
        try check(spec)
    }

    @Test(arguments: ["node1", "node2", "node3"]) func aNewSingleReplicaGoesToItsReportedAnonymousVolume(home: String)
        throws
    {
        var world = try World(seed: 3, nodes: 3)
        try world.report([NodeVolume(name: "anonymous", owner: "db.1")], from: home)
        try world.set(home, .pause)
        try world.deploy("db", volumes: [], labels: stack)
        #expect(world.nodes("db") == [home])
    }

    @Test func aStartFirstUpdateStaysWithAnonymousVolumesWhileTheirNodeIsWell() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.deploy("db", volumes: [], labels: stack) { $0.updateConfig = UpdateConfig(order: "start-first") }
        let home = world.nodes("db")[0]
        try world.report([NodeVolume(name: "anonymous", owner: "db.1")], from: home)
        try world.updateService("db") { $0.taskTemplate.containerSpec?.image = "other" }
        try world.settle()
        #expect(world.running("db").map(\.spec.containerSpec?.image) == ["other"] && world.nodes("db") == [home])
    }

    @Test func copiesOfSlotsThatWereScaledAwayDoNotHoldUpARelease() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.deploy("db", volumes: ["data"], replicas: 3, labels: stack)
        try world.updateService("db") { $0.mode = .replicated(1) }
        try world.settle()
        try world.decide("db") { try $0.release() }
        #expect(world.running("db").count == 1)
    }

    @Test func replicasThatReplicateTheirDataGetNoWarning() throws {
        let world = try World(seed: 3, nodes: 3)
        let replicated = check(mount("data"), replicas: 3, labels: [Label.replicatedData.name: "true"], in: world)
        #expect(replicated.notes(after: world.snapshot).isEmpty)
    }

    @Test(arguments: [true, false]) func shrinkingWarnsOfSeparateDataUnlessItIsReplicated(isReplicated: Bool) throws {
        var world = try World(seed: 3, nodes: 3)
        let labels = stack.merging([Label.replicatedData.name: "\(isReplicated)"]) { $1 }
        try world.deploy("db", volumes: ["data"], replicas: 3, labels: labels)
        try world.updateService("db") { $0.mode = .replicated(1) }
        let notes = check(mount("data"), labels: labels, in: world).notes(after: world.snapshot)
        #expect(notes.contains { $0.contains("volume bind") } == !isReplicated)
    }

    @Test func severalReplicasKeepOneVolumeOnEachNode() throws {
        var world = try World(seed: 3, nodes: 3)
        let notes = check(mount("cache"), replicas: 3, in: world).notes(after: world.snapshot)
        #expect(notes.map { $0.hasPrefix("each node has its own volume cache") } == [true])
        try world.deploy("web", volumes: ["cache"], replicas: 3, labels: stack)
        #expect(Set(world.nodes("web")).count == 3)
    }

    @Test(arguments: [(UInt64(1), "stop-first", true), (1, "start-first", false), (2, "stop-first", false)])
    func anonymousVolumesKeepOnlyASingleTaskThatStopsFirst(replicas: UInt64, order: String, stays: Bool) throws {
        var world = try World(seed: 3, nodes: 3)
        try world.deploy("db", volumes: [], replicas: replicas, labels: stack) {
            $0.updateConfig = UpdateConfig(order: order)
        }
        let home = world.nodes("db")[0]
        try world.report([NodeVolume(name: "0123456789abcdef", owner: "db.1")], from: home)
        try world.set(home, .drain)
        try world.settle()
        try world.fail("db")
        #expect(world.nodes("db").contains(home) == stays)
        #expect(world.running("db").count == Int(replicas))
    }

    @Test func taskReturnsToItsVolumeWhenARemovedMountIsBack() throws {
        var world = try World.withDatabase(labels: stack)
        let mounts = try #require(world.running("db").first?.spec.containerSpec?.mounts)
        try world.set("node2", .pause)
        try world.updateService("db") { $0.taskTemplate.containerSpec?.mounts = nil }
        try world.settle()
        let other = world.nodes("db")[0]
        try #require(other != "node2")
        var anonymous = NodeVolume(name: "anonymous", owner: "db.1")
        anonymous.target = mounts[0].target
        try world.report([anonymous], from: other)
        try world.set("node2", .active)
        try world.settle()
        for (wanted, home) in [(mounts, "node2"), ([], other)] {
            try world.updateService("db") { $0.taskTemplate.containerSpec?.mounts = wanted }
            try world.settle()
            #expect(world.nodes("db") == [home] && world.waits("db").isEmpty)
        }
    }

    @Test func anonymousVolumeKeepsTheOnlyReplicaInAnySlot() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.deploy("db", volumes: [], replicas: 2)
        let first = try #require(world.running("db").first { $0.slot == 1 })
        try world.commit { $0.delete(ClusterTask.self, first.id) }
        try world.updateService("db") { $0.mode = .replicated(1) }
        try world.settle()
        let home = world.nodes("db")[0]
        try world.report([NodeVolume(name: "anonymous", owner: "db.2")], from: home)
        try world.set(home, .drain)
        try world.settle()
        try world.fail("db")
        #expect(world.running("db").map(\.slot) == [2] && world.nodes("db") == [home])
    }

    @Test func aSingleTaskIsNotToldToStartBeforeItsNodeHasCreatedItsContainer() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.add("db", labels: stack)
        for _ in 0..<30 {
            try world.reconcile()
            for task in world.snapshot.tasks(ofService: "db") {
                #expect(task.status.state >= .ready || task.desiredState == .ready)
            }
            try world.stepAgents()
        }
        #expect(world.running("db").count == 1)
    }

    @Test(arguments: [(UInt64(0), 0), (1, 0), (2, 1)])
    func scalingUpWarnsThatAnonymousVolumesNoLongerBind(replicas: UInt64, warnings: Int) throws {
        var world = try World(seed: 3, nodes: 3)
        try world.deploy("db", volumes: [], labels: stack)
        try world.report([NodeVolume(name: "0123456789abcdef", owner: "db.1")], from: world.nodes("db")[0])
        try world.settle()
        let former = try #require(world.snapshot.get(Service.self, "db"))
        var scaled = former
        scaled.spec.mode = .replicated(replicas)
        #expect(DataGuard(service: scaled, former: former, snapshot: world.snapshot).warnings.count == warnings)
    }

    @Test func anAnonymousVolumeThatItsTaskHasLeftIsListedAsMoved() throws {
        var world = try World(seed: 3, nodes: 3)
        try world.deploy("db", volumes: ["data"], labels: stack)
        let home = world.nodes("db")[0]
        let other = home == "node1" ? "node2" : "node1"
        let volumes = [NodeVolume(name: "anonymous", owner: "db.1"), NodeVolume(name: "data")]
        try world.report(volumes, from: home)
        try world.settle()
        try world.bind("db", to: other, allowsEmpty: true)
        try world.report(volumes, from: other)
        try world.settle()
        let snapshot = world.snapshot
        let rows = snapshot.volumes(named: "anonymous").map {
            VolumeOverview(snapshot, nil, at: world.now).summary(of: $0)
        }
        let users = Dictionary(uniqueKeysWithValues: rows.map { ($0.node, $0.users) })
        #expect(users == [home: ["db.1 (moved)"], other: ["db.1"]])
    }

    @Test func aMissingExternalVolumeIsRefusedUnlessANodeMayHaveIt() throws {
        var world = try World(seed: 3, nodes: 2)
        let external = mount("old", isExternal: true)
        let refusal = #expect(throws: Refusal.self) { try check(external, in: world).check() }
        #expect(refusal?.description.hasPrefix("the external volume old exists on no node") == true)
        #expect(refusal?.field == .mount("/v"))
        try world.change(Node.self, "node1") { $0.abilities = nil }
        try check(external, in: world).check()
        try world.change(Node.self, "node1") { $0.abilities = [] }
        try world.report([NodeVolume(name: "old")], from: "node2")
        try check(external, in: world).check()
    }

    @Test func changedOptionsOfAVolumeThatExistsAreRefused() throws {
        var world = try World(seed: 3, nodes: 2)
        let (old, new) = (
            ["type": "none", "o": "bind", "device": "/old"], ["type": "none", "o": "bind", "device": "/new"]
        )
        try world.report([NodeVolume(name: "share", mounting: mount("share", options: old).mounting)], from: "node2")
        try check(mount("share", options: old), in: world).check()
        let refusal = #expect(throws: Refusal.self) { try check(mount("share", options: new), in: world).check() }
        #expect(refusal?.description.hasPrefix("the volume share exists on node2 with another driver") == true)
    }

    @Test func onlyReplicaInSlotTwoGetsWarningsAndReturnsToItsSlot() throws {
        var world = try World(seed: 3, nodes: 1)
        try world.deploy("db", volumes: [], labels: stack)
        try world.report([1, 2].map { NodeVolume(name: "anonymous\($0)", owner: "db.\($0)") }, from: "node1")
        try world.settle()
        try world.updateService("db") { $0.mode = .replicated(2) }
        try world.settle()
        let scaled = try #require(world.snapshot.get(Service.self, "db"))
        let first = try #require(world.running("db").first { $0.slot == 1 })
        try world.commit { $0.delete(ClusterTask.self, first.id) }
        try world.updateService("db") { $0.mode = .replicated(1) }
        try world.settle()
        let former = world.snapshot.get(Service.self, "db")
        let warnings = DataGuard(service: scaled, former: former, snapshot: world.snapshot).warnings
        #expect(warnings.map { $0.contains("no longer keep db.2") } == [true])
        for replicas: UInt64 in [0, 1, 3, 2, 1] {
            try world.updateService("db") { $0.mode = .replicated(replicas) }
            try world.settle()
            if replicas == 1 { #expect(world.running("db").map(\.slot) == [2]) }
        }
    }

    @Test(arguments: [
        [StackLabel.name: "shop"], [StackLabel.name: "blog"], [:], [StackLabel.name: "shop", "team": "red"],
    ])
    func volumeThatOthersHaveCreatedGetsAWarningUnlessItIsExternal(labels: [String: String]) throws {
        var world = try World(seed: 3, nodes: 2)
        let policy = AccessPolicy(rules: [.init(kind: .service, access: .write, labels: ["team=red"])])
        try world.commit {
            try $0.put(AccessToken(id: "red", createdAt: .zero, name: "red", hash: "red", policy: policy))
        }
        try world.report([NodeVolume(name: "shop_data", labels: labels)], from: "node2")
        let (own, external) = (mount("shop_data"), mount("shop_data", isExternal: true))
        let notes = ServiceWarnings.all(for: check(own, in: world).service, after: nil, world.snapshot)
        #expect(notes.map { $0.hasPrefix("the volume shop_data exists on node2") } == (labels == stack ? [] : [true]))
        #expect(ServiceWarnings.all(for: check(external, in: world).service, after: nil, world.snapshot).isEmpty)
    }

    @Test(arguments: [("/srv/db:/data", true), ("/srv/db:/data:ro", false), ("data:/data", false)])
    func planSaysThatTheNodeOfANewFolderIsOpen(mount: String, isOpen: Bool) throws {
        let world = try FolderWorld().world
        let service = check(FolderWorld.mounts([mount])[0], in: world).service
        let plan = UpdateRehearsal(service, after: nil, in: world.snapshot, at: world.now).plan()
        #expect(plan.steps.map { $0.reason?.hasSuffix("which node has /srv/db") == true } == [isOpen])
    }
}
