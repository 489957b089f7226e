import Engine
import Model
import Platform
import Testing

@testable import Agent

/// The labels that a task gives its volumes, and the team that must own them.
struct TaskVolumeTests {
    private let team = Team(labels: ["team": "red"])

    private func container(labels: [String: String], mounts: [Mount], sources: [String]?) throws
        -> ContainerSpecification
    {
        var spec = ContainerSpec(image: "bb:1")
        spec.mounts = mounts
        var task = ClusterTask(
            id: "t1", createdAt: .zero, spec: TaskSpec(containerSpec: spec), serviceID: "s1", serviceName: "db", slot: 1
        )
        task.labels = labels
        task.volumeLimit = sources.map { VolumeLimit(team: team, sources: $0) }
        let expanded = try spec.expanded(for: TaskPlaceholders(task, nodeID: "n1", node: nil))
        return ContainerSpecification(
            task, expanded, nodeID: "n1",
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: ""))
    }

    @Test func volumesGetTheLabelsOfTheirService() throws {
        let kept = ["team": "red", StackLabel.name: "shop"]
        let labels = kept.merging(["martlet.priority": "10", StackLabel.image: "bb:1", Volume.anonymousLabel: ""]) {
            $1
        }
        let made = try container(
            labels: labels, mounts: [Mount(type: .volume, source: "data", target: "/a")], sources: nil)
        #expect(made.mounts[0].volume?.labels == kept && made.imageVolumeUse?.labels == kept)
        #expect(made.mounts[0].volume?.team == nil && made.imageVolumeUse?.team == nil)
    }

    @Test func eachLabelTurnsOffOnlyItsOwnDatabaseCheck() throws {
        let rules = { (labels: [String: String], source: String) in
            let mounts = [Mount(type: .volume, source: source, target: "/var/lib/mysql")]
            let rules = try #require(try container(labels: labels, mounts: mounts, sources: nil).database)
            return [rules.allowsSharing, rules.keepsData]
        }
        #expect(try rules([:], "db") == [false, true])
        #expect(try rules([Label.shareVolumes.name: "true"], "db") == [true, true])
        #expect(try rules(["martlet.placement.lost-node": "replace"], "db") == [false, false])
        #expect(try rules([Label.command.name: "started"], "db") == [false, false])
        #expect(try rules([:], "db-{{.Task.ID}}") == [false, false])
    }

    @Test func limitCoversTheTeamsMountsAndAllAnonymousVolumes() throws {
        var forged = Mount(type: .volume, source: "data-{{.Task.Slot}}", target: "/a")
        forged.volumeOptions = Mount.VolumeOptions()
        forged.volumeOptions?.labels = ["team": "blue", "martlet.volume.owner": "other.1", "backup": "daily"]
        let mounts = [forged, Mount(type: .volume, source: "given", target: "/b"), Mount(type: .volume, target: "/c")]
        let made = try container(labels: team.labels, mounts: mounts, sources: ["data-{{.Task.Slot}}"])
        #expect(made.mounts.map(\.source) == ["data-1", "given", nil])
        #expect(made.mounts.map(\.volume?.team) == [team, nil, team] && made.imageVolumeUse?.team == team)
        #expect(made.mounts[0].volume?.labels == ["team": "red", "backup": "daily"])
    }

    @Test func teamLabelIsReportedHoweverManyLabelsTheServiceHas() throws {
        let many = Dictionary(uniqueKeysWithValues: (0..<500).map { ("\($0)", "") }).merging(team.labels) { $1 }
        let labels = try #require(try container(labels: many, mounts: [], sources: []).imageVolumeUse?.labels)
        #expect(labels.count < 200 && VolumeLabel.reported(labels)["team"] == "red")
    }
}
