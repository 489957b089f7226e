import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// What tokens with labels can do to each other's volumes, tasks and groups.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct TeamTests {
    private static let red = ["team": "red"]
    private static let blue = ["team": "blue"]
    private static let shop = [StackLabel.name: "shop"]

    /// A cluster with the tokens `red` and `blue`.
    private func cluster(nodes: Int = 2) throws -> World {
        var world = try World(seed: 3, nodes: nodes)
        for team in ["red", "blue"] {
            let policy = AccessPolicy(rules: [.init(kind: .any, access: .write, labels: ["team=\(team)"])])
            let token = AccessToken(id: team, createdAt: world.now, name: team, hash: team, policy: policy)
            try world.commit { try $0.put(token) }
        }
        return world
    }

    private func expectRefusal(
        _ words: String, _ place: SourceLocation = #_sourceLocation, _ body: () throws -> Void
    ) {
        let refusal = #expect(throws: Refusal.self, sourceLocation: place) { try body() }
        #expect(
            refusal.map { "\($0)".contains(words) } == true, "\(String(describing: refusal))", sourceLocation: place)
    }

    @Test func onlyAnAdministratorPutsAServiceOnTheDefaultNetwork() throws {
        var world = try cluster()
        var network = Network(id: "default", createdAt: world.now, name: Network.defaultName)
        network.isDefault = true
        try world.commit { try $0.put(network) }
        let join = { (spec: inout ServiceSpec) in spec.taskTemplate.networks = [.init(target: "default")] }
        expectRefusal("only administrators") { try world.write("web", as: "red", change: join) }
        try world.write("web", as: nil, labels: Self.red, change: join)
        try world.write("web", as: "red", memory: 1)
        #expect(world.snapshot.get(Service.self, "web")?.spec.attachedNetworks.map(\.target) == ["default"])
    }

    // MARK: Volumes

    @Test func teamReturnsToItsDataAndAnotherTeamIsRefusedAtEveryStage() throws {
        var world = try cluster()
        let refused =
            "cannot use the volume data, which is not a local volume with the label team=blue. Give the volume"
        try world.write("db", as: "red", volumes: ["data"])
        expectRefusal(refused) { try world.write("thief", as: "blue", volumes: ["data"]) }
        try world.settle()
        let home = try #require(world.nodes("db").first)
        #expect(world.running("db").first?.volumeLimit == VolumeLimit(team: Team(labels: Self.red), sources: ["data"]))
        // The node has not reported the volume yet.
        try world.write("db", as: "red") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.report([NodeVolume(name: "data", labels: Self.red)], from: home)
        try world.remove("db")
        expectRefusal(refused) { try world.write("db", as: "blue", volumes: ["data"]) }
        try world.write("db", as: "red", volumes: ["data"])
        try world.settle()
        #expect(world.nodes("db") == [home])
    }

    @Test(arguments: ["data-2", "data-{{.Task.Slot}}", "{{.Service.Name}}-2"])
    func volumeWithoutLabelsIsRefusedAlsoWhileItsNodeIsDown(source: String) throws {
        var world = try cluster()
        try world.report([NodeVolume(name: "data-2")], from: "node1")
        try world.stop("node1")
        expectRefusal("cannot use the volume data-2") {
            try world.write("data", as: "red", volumes: [source]) { $0.mode = .replicated(2) }
        }
    }

    @Test func driversAndForgedLabelsAreRefused() throws {
        var world = try cluster()
        let bound = NodeVolume(name: "bound-1", mounting: "local 1", labels: Self.red)
        try world.report([bound], from: "node1")
        expectRefusal("lacks admin") { try world.write("db", as: "red", volumes: ["bound-1"]) }
        expectRefusal("volume bound-1") { try world.write("db", as: "red", volumes: ["bound-{{.Task.Slot}}"]) }
        func write(_ change: (inout Mount.VolumeOptions) -> Void) throws {
            var options = Mount.VolumeOptions()
            change(&options)
            try world.write("db", as: "red", volumes: ["{{.Service.Name}}"]) {
                $0.taskTemplate.containerSpec?.mounts?[0].volumeOptions = options
            }
        }
        expectRefusal("lacks admin") { try write { $0.driverConfig = .init(name: "plugin") } }
        expectRefusal("lacks admin") { try write { $0.driverConfig = .init(options: ["o": "bind"]) } }
        expectRefusal("the label team=blue. Leave it out") { try write { $0.labels = Self.blue } }
        expectRefusal("martlet.volume.owner") { try write { $0.labels = ["martlet.volume.owner": "shop_db.1"] } }
        try write { $0.labels = ["team": "red", "backup": "daily"] }
    }

    @Test func volumeThatIsReportedLateIsNeitherBoundNorChosen() throws {
        var world = try cluster()
        try world.write("db", as: "red", volumes: ["data"])
        try world.settle()
        let home = try #require(world.nodes("db").first)
        let other = home == "node1" ? "node2" : "node1"
        try world.report([NodeVolume(name: "data", labels: Self.red)], from: home)
        try world.report([NodeVolume(name: "data", labels: Self.blue)], from: other)
        try world.write("db", as: "red") { $0.taskTemplate.containerSpec?.image = "bb:2" }
        try world.settle()
        #expect(world.nodes("db") == [home])
        expectRefusal("does not belong to the team") { try world.bind("db.1", to: other, allowsEmpty: true) }
        var choices = try VolumeChoices("db.1", try AccessView(world.snapshot, tokenID: "red"), at: world.now)
        #expect(try choices.release().map(\.nodeID) == [home])
    }

    @Test func anonymousVolumesDoNotPassToAnotherTeam() throws {
        var world = try cluster()
        try world.report([NodeVolume(name: "a1", owner: "shop_db.1", labels: Self.red)], from: "node2")
        expectRefusal("anonymous volumes of shop_db.1") { try world.write("shop_db", as: "blue", labels: Self.shop) }
        expectRefusal("anonymous volumes of shop_db.1") { try world.write("shop_db", as: "blue") }
        // Outside of stacks, several replicas get new anonymous volumes.
        try world.write("shop_db", as: "blue") { $0.mode = .replicated(2) }
        expectRefusal("anonymous volumes of shop_db.1") { try world.write("shop_db", as: "blue", labels: Self.shop) }
        try world.remove("shop_db")
        try world.write("shop_db", as: "red", labels: Self.shop)
        try world.settle()
        #expect(world.nodes("shop_db") == ["node2"])
    }

    @Test func administratorsChangeKeepsTheLimitAndMayAddAnyVolume() throws {
        var world = try cluster(nodes: 1)
        try world.report([NodeVolume(name: "given")], from: "node1")
        try world.write("db", as: "red", volumes: ["data"])
        try world.write("db", as: nil, volumes: ["data", "given"])
        try world.settle()
        try world.write("db", as: "red") { $0.mode = .replicated(2) }
        try world.settle()
        #expect(world.running("db").map(\.volumeLimit?.sources) == [["data"], ["data"]])
        let view = try AccessView(world.snapshot, tokenID: "red")
        var choices = try VolumeChoices("db.1", view, at: world.now)
        expectRefusal("may not change all volumes") { _ = try choices.release() }
        expectRefusal("volume given") { _ = try view.container("db.1", for: .write) }
        expectRefusal("volume given") {
            try world.write("db", as: "red") { $0.taskTemplate.containerSpec?.image = "evil:1" }
        }
    }

    @Test func teamCannotSteerAnAdministratorsServiceToOtherVolumes() throws {
        var world = try cluster(nodes: 1)
        try world.write("db", as: nil, labels: Self.red, volumes: ["data-{{.Task.Slot}}"])
        try world.write("app", as: nil, labels: ["team": "red", "v": "given"], volumes: ["{{.Service.Labels.v}}"])
        try world.settle()
        try world.report(
            [NodeVolume(name: "data-1", labels: Self.red), NodeVolume(name: "data-2"), NodeVolume(name: "given")],
            from: "node1")
        expectRefusal("volume data-2") { try world.write("db", as: "red") { $0.mode = .replicated(2) } }
        expectRefusal("volume data-2") { try world.write("app", as: "red", labels: ["v": "data-2"]) }
        try world.write("db", as: "red") { $0.taskTemplate.containerSpec?.image = "bb:2" }
    }

    // MARK: Priorities

    /// One node of 8 GiB, filled by a task of each team with priority 10.
    private func fullCluster() throws -> World {
        var world = try cluster(nodes: 1)
        for team in ["red", "blue"] {
            try world.write("\(team)batch", as: team, labels: [Label.priority.name: "10"], memory: 4)
        }
        try world.settle()
        return world
    }

    @Test func teamDisplacesOnlyItsOwnTasks() throws {
        var world = try fullCluster()
        try world.write("web", as: "red", memory: 4) { $0.mode = .replicated(2) }
        try world.settle()
        #expect(["web", "redbatch", "bluebatch"].map { world.running($0).count } == [1, 0, 1])
        try world.write("web", as: nil, labels: ["note": "scaled"])
        try world.settle()
        #expect(world.running("bluebatch").count == 1)
        try world.write("web", as: nil, labels: [Label.priority.name: "80"])
        try world.settle()
        #expect(world.running("bluebatch").isEmpty)
    }

    @Test func teamDisplacesNobodyThroughAnAdministratorsService() throws {
        var world = try fullCluster()
        try world.write("web", as: nil, labels: ["team": "red", Label.priority.name: "80"], memory: 4) {
            $0.mode = .replicated(0)
        }
        try world.write("web", as: "red") { $0.mode = .replicated(2) }
        try world.settle()
        #expect(["web", "bluebatch"].map { world.running($0).count } == [1, 1])
    }

    @Test func displacedTaskDoesNotNameAnotherTeamsTask() throws {
        var world = try fullCluster()
        try world.write("queue", as: nil, memory: 8)
        try world.settle()
        let task = try #require(world.snapshot.tasks(ofService: "redbatch").first { $0.desiredState == .shutdown })
        #expect(task.status.error == "displaced by queue.1, priority 50 over 10")
        for isRemoved in [false, true] {
            if isRemoved { try world.commit { $0.delete(Service.self, "queue") } }
            let view = try AccessView(world.snapshot, tokenID: "red")
            #expect(view.redacting(task).status.error == "displaced by (hidden), priority 50 over 10")
            let report = try PlacementExplanation(view, task.id).report()
            #expect(!"\(report)".contains("queue"))
        }
    }

    @Test func teamCannotKeepAnotherTeamsTasksFromANode() throws {
        var world = try cluster(nodes: 1)
        try world.write("squatter", as: "red", labels: [Label.placeApart.name: "web"])
        try world.settle()
        try world.write("web", as: "blue")
        try world.settle()
        #expect(world.running("web").count == 1)
    }

    // MARK: Groups

    @Test(arguments: ["red", nil]) func sidecarStopsWithTheMainServiceOfItsStack(writer: String?) throws {
        var world = try cluster()
        let labels = Self.shop.merging(Self.red) { $1 }
        try world.write("db", as: "blue")
        try world.write("shop_db", as: writer, labels: labels)
        try world.write("shop_proxy", as: writer, labels: labels.merging([Label.group.name: "db"]) { $1 })
        try world.settle()
        #expect(world.running("shop_proxy").count == 1)
        try world.remove("shop_db")
        #expect(world.running("shop_proxy").isEmpty)
        try world.write("shop_db", as: writer, labels: labels)
        try world.settle()
        #expect(world.running("shop_proxy").count == 1)
    }

    @Test func sidecarDoesNotJoinAnotherTeamThatTakesTheName() throws {
        var world = try cluster()
        try world.write("db", as: "red")
        try world.write("proxy", as: "red", labels: [Label.group.name: "db"])
        try world.settle()
        try world.remove("db")
        try world.write("db", as: "blue")
        try world.settle()
        #expect(world.running("db").count == 1 && world.running("proxy").isEmpty)
    }

    /// A stack creates the steps of `pre_start` before their service.
    @Test(arguments: ["red", "blue"]) func initTaskMayComeFirstAndRunsOnlyForItsTeam(owner: String) throws {
        var world = try cluster()
        try world.write("migrate", as: "red", labels: [Label.initOf.name: "db"])
        try world.write("db", as: owner)
        try world.settle()
        #expect(world.snapshot.tasks(ofService: "migrate").isEmpty == (owner == "blue"))
        if owner == "blue" { #expect(world.running("db").count == 1) }
    }
}

extension World {
    /// Creates or changes a service by the rules of the API.
    ///
    /// - Parameters:
    ///   - team: the token, whose label the service gets; nil for an administrator.
    ///   - labels: added to those that the service has.
    ///   - memory: GiB to reserve.
    mutating func write(
        _ name: String, as team: String?, labels: [String: String] = [:], volumes: [String]? = nil,
        memory: Int64? = nil, change: (inout ServiceSpec) -> Void = { _ in }
    ) throws {
        let former = snapshot.get(Service.self, name)
        let task = TaskSpec(containerSpec: ContainerSpec(image: "bb:1"))
        var spec = former?.spec ?? ServiceSpec(name: name, taskTemplate: task, mode: .replicated(1))
        spec.labels = (spec.labels ?? [:]).merging(labels) { $1 }
        if let team { spec.labels?["team"] = team }
        if let volumes {
            spec.taskTemplate.containerSpec?.mounts = volumes.enumerated().map { index, source in
                Mount(type: .volume, source: source, target: "/v\(index)")
            }
        }
        if let memory { spec.taskTemplate.resources = .init(reservations: Resources(memoryBytes: memory << 30)) }
        change(&spec)
        let rules = ServiceRules(view: try AccessView(snapshot, tokenID: team))
        let service = try former.map { try rules.change($0, to: spec) } ?? rules.create(spec, id: name, at: now)
        try commit { try $0.put(service) }
    }
}
