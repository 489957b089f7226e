import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport

struct SeparateDatabasesTests {
    private func spec(_ image: String = "postgres:17", mounts: [String] = [], replicas: UInt64 = 2) -> ServiceSpec {
        var container = ContainerSpec(image: image)
        container.mounts = FolderWorld.mounts(mounts)
        return ServiceSpec(name: "db", taskTemplate: TaskSpec(containerSpec: container), mode: .replicated(replicas))
    }

    @Test(arguments: [
        ("postgres:17", ["data:/var/lib/postgresql/data"], true), ("postgres:17", [], true),
        ("own/db:1", ["data-{{.Task.Slot}}:/var/lib/mysql"], true), ("redis:7", ["data:/data"], true),
        ("redis:7", [], false), ("web:1", ["pages:/data"], false), ("own/db:1", ["data:/var/lib/mysql:ro"], false),
    ]) func onlyDatabaseServersCount(image: String, mounts: [String], counts: Bool) {
        #expect(SeparateDatabases.areIn(spec(image, mounts: mounts)) == counts)
    }

    @Test(arguments: [(UInt64(1), UInt64(2), true), (2, 3, true), (0, 1, false), (2, 2, false), (3, 2, false)])
    func onlyAnAddedServerIsAHazard(before: UInt64, after: UInt64, isHazard: Bool) {
        #expect((SeparateDatabases.hazard(of: spec(replicas: after), after: spec(replicas: before)) != nil) == isHazard)
    }

    @Test func autoscalingCountsUnlessTheServersReplicate() {
        var scaled = spec(replicas: 1)
        scaled.labels = ["martlet.scale.max": "4"]
        #expect(SeparateDatabases.hazard(of: scaled, after: spec(replicas: 1))?.hasPrefix("db gets up to 4") == true)
        scaled.labels?[Label.replicatedData.name] = "true"
        #expect(SeparateDatabases.hazard(of: scaled, after: spec(replicas: 1)) == nil)
    }

    @Test func globalDatabaseIsAHazardWhenItCanReachMoreNodes() throws {
        var free = spec()
        free.mode = .global
        var pinned = free
        pinned.taskTemplate.placement = Placement(constraints: ["node.hostname == node1"])
        var labelled = free
        labelled.taskTemplate.placement = Placement(constraints: ["node.labels.db==true"])
        let changes: [(ServiceSpec, ServiceSpec?)] = [
            (free, nil), (free, pinned), (free, labelled), (labelled, spec(replicas: 1)),
            (pinned, nil), (free, free), (labelled, free),
        ]
        let hazards = changes.map { SeparateDatabases.hazard(of: $0, after: $1) != nil }
        #expect(hazards == [true, true, true, true, false, false, false])
        let world = try World(seed: 3, nodes: 3)
        let service = Service(id: "db", createdAt: world.now, spec: free)
        let warnings = ServiceWarnings.all(for: service, after: nil, world.snapshot)
        #expect(warnings.count { $0.contains("several database servers under one name") } == 1)
    }
}
