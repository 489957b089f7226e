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
        scaled.labels?[SeparateDatabases.label] = "true"
        #expect(SeparateDatabases.hazard(of: scaled, after: spec(replicas: 1)) == nil)
    }

    @Test func globalDatabaseGetsAWarningWhenItsConstraintIsRemoved() throws {
        let world = try World(seed: 3, nodes: 3)
        var free = Service(id: "db", createdAt: world.now, spec: spec())
        free.spec.mode = .global
        var pinned = free
        pinned.spec.taskTemplate.placement = Placement(constraints: ["node.hostname==node1"])
        let counts = [(pinned, nil), (free, pinned), (free, free)].map { (service: Service, former: Service?) in
            ServiceWarnings.all(for: service, after: former, world.snapshot, namesHazards: false)
                .count { $0.hasPrefix("db gets up to 3 database servers") }
        }
        #expect(counts == [0, 1, 0])
    }
}
