import DockerAPI
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Backups
@testable import Balancing
@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning
@testable import Releases

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct SettingRightsTests {
    private static let nodePath = Mount(type: .bind, source: "/run/docker.sock", target: "/socket")

    /// An administrator has given the team `red` the service `agent`, which reaches its node.
    private func cluster() throws -> World {
        var world = try World.withTeamsAndDomains()
        try world.route("agent", nil, labels: ["team": "red"]) { spec in
            spec.labels = ["team": "red"]
            spec.mode = .replicated(1)
            spec.taskTemplate.containerSpec?.mounts = [
                Self.nodePath, Mount(type: .volume, source: "data", target: "/data"),
            ]
        }
        try world.settle()
        return world
    }

    @Test(arguments: [Label.backupCommand.name, Label.backupCheck.name, Label.backupLoad.name])
    func teamCannotSetACommandForAServiceThatReachesItsNode(label: String) throws {
        var world = try cluster()
        try world.route("agent", nil, as: "red", labels: ["note": "harmless"])
        let refusal = #expect(throws: Refusal.self) { try world.route("agent", nil, as: "red", labels: [label: "id"]) }
        #expect(refusal?.description.contains("needed for the node's path /run/docker.sock") == true)
        try world.route("own", nil, as: "red", labels: [label: "id"])
    }

    @Test(arguments: DiscoveryLabel.grants.map(\.label))
    func teamCannotGrantDiscoveryPermissionsThatItLacks(label: String) throws {
        var world = try World.withTeamsAndDomains()
        let plain = [Label.discovery.name: "true"]
        let granted = plain.merging([label: "shared*"]) { $1 }
        try world.route("own", nil, as: "red", labels: plain)
        let refusal = #expect(throws: Refusal.self) { try world.route("own", nil, as: "red", labels: granted) }
        #expect(refusal?.description.contains("'shared*', which a label martlet.discovery.* grants") == true)
        #expect(throws: Refusal.self) {
            try world.route("new", nil, as: "red") { $0.taskTemplate.containerSpec?.labels = granted }
        }
        // The team may scale a service to which an administrator has granted it, but not run other code with the grant.
        try world.route("own", nil, labels: granted) { $0.labels?["team"] = "red" }
        try world.route("own", nil, as: "red", labels: granted) { $0.mode = .replicated(3) }
        #expect(throws: Refusal.self) {
            try world.route("own", nil, as: "red", labels: granted) { $0.taskTemplate.containerSpec?.args = ["sh"] }
        }
    }

    @Test(arguments: [
        ([Label.discovery.name: "yes"], "true or false"), (["martlet.discovery.keys.read": "a"], "no effect alone"),
        ([Label.discovery.name: "true", StackLabel.name: "shop/a"], "without a slash"),
    ])
    func discoveryLabelsThatCannotWorkAreRefused(labels: [String: String], words: String) throws {
        var world = try World.withTeamsAndDomains()
        let refusal = #expect(throws: Refusal.self) { try world.route("own", nil, labels: labels) }
        #expect(refusal?.description.contains(words) == true)
    }

    @Test func backupCommandDoesNotRunInAnEarlierTaskThatReachesItsNode() throws {
        var world = try cluster()
        try world.nameContainers()
        func commands() -> [String] {
            let volumes = world.snapshot.volumes(named: "data")
            return Array(BackupCommands(of: volumes, MountingServices(world.snapshot)).byContainer.values)
        }
        try world.change(Service.self, "agent") { $0.spec.labels?[Label.backupCommand.name] = "id" }
        #expect(commands() == ["id"])
        try world.change(Service.self, "agent") { $0.spec.taskTemplate.containerSpec?.mounts?.removeFirst() }
        #expect(commands() == [])
    }

    @Test func onlyAnAdministratorGivesABackupCommandMoreTime() throws {
        var world = try cluster()
        try world.route("own", nil, as: "red", labels: [Label.backupTimeout.name: "30m"])
        #expect(throws: Refusal.self) {
            try world.route("own", nil, as: "red", labels: [Label.backupTimeout.name: "31m"])
        }
        #expect(throws: Refusal.self) { try world.route("own", nil, labels: [Label.backupTimeout.name: "7h"]) }
        try world.route("own", nil, labels: [Label.backupTimeout.name: "6h"])
    }

    @Test func administratorsSecretNeedsTheConfirmationOfLabelsThatATeamHasChosen() throws {
        let snapshot = try cluster().snapshot
        let (team, administrator) = (try AccessView(snapshot, tokenID: "red"), AccessView(whole: snapshot))
        let empty = StackSettings(of: "shop", at: .zero)
        var claimed = empty
        claimed.labels = ["team": "red"]
        #expect(administrator.claimant(of: claimed, after: empty) == nil)
        claimed.claimant = team.claimant(of: claimed, after: empty)
        try team.checkClaim(of: claimed)
        let refusal = #expect(throws: Refusal.self) { try administrator.checkClaim(of: claimed) }
        #expect(refusal?.description.contains("'clusterctl stack configure shop --label team=red'") == true)
        var sent = claimed
        sent.claimant = nil
        #expect(administrator.claimant(of: sent, after: claimed) == "red")
        sent.claimant = ""
        #expect(
            team.claimant(of: sent, after: claimed) == "red" && administrator.claimant(of: sent, after: claimed) == nil)
    }

    @Test func planOfAHugeServicePlacesNoTasksAndSaysSo() throws {
        let world = try World(seed: 1, nodes: 2)
        let spec = ServiceSpec(
            name: "many", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1")),
            mode: .replicated(100_000))
        let service = Service(id: "many", createdAt: world.now, spec: spec)
        let plan = UpdateRehearsal(service, after: nil, in: world.snapshot, at: world.now).plan()
        #expect(plan.steps.isEmpty && plan.warnings == ["the tasks of many are not shown: a plan places at most 5000"])
    }
}
