import Compose
import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Stacks

@Suite(.timeLimit(.minutes(15))) struct MountChangeTests {
    /// The services `a` and `b` share a source, and `c` has another one.
    private func file(_ version: Int, shared: String, own: String) -> String {
        let services = [("a", shared), ("b", shared), ("c", own)].map { name, source in
            """
              \(name): {image: "web:1", environment: [V=\(version)], volumes: ["\(source):/data"], deploy: {replicas: 0}}
            """
        }
        return (["services:"] + services + ["volumes: {data: {}, other: {}}"]).joined(separator: "\n")
    }

    private func changes(_ text: String) throws -> [StackChanges.ServiceChange] {
        try StackChanges(try ReleaseCluster.spec(text).stack, from: StackState()).services
    }

    @Test func servicesThatShareAPlaceGetTheNewMountBeforeTheFirstOfThemIsUpdated() async throws {
        let cluster = try await ReleaseCluster()
        try await cluster.deploy(file(1, shared: "/srv/data", own: "/srv/other"))
        try await cluster.deploy(file(2, shared: "data", own: "other"))
        let snapshot = cluster.cluster.snapshot
        let versions = cluster.services.values.flatMap { snapshot.versions(ofService: $0.id).dropFirst() }
        let updates = versions.sorted { $0.createdAt < $1.createdAt }.map { version -> String in
            let container = version.spec.taskTemplate.containerSpec
            return "\(version.spec.name ?? "") \(container?.env?.first ?? "") \(container?.mounts?.first?.source ?? "")"
        }
        #expect(
            updates == [
                "shop_b V=1 shop_data", "shop_a V=2 shop_data", "shop_b V=2 shop_data", "shop_c V=2 shop_other",
            ])
    }

    @Test func serviceThatGetsAnotherImageStopsUntilItsTurn() throws {
        let old = try changes(file(1, shared: "/srv/data", own: "other"))
        var new = try changes(file(2, shared: "data", own: "other"))
        new[0].existing = Service(id: "a", createdAt: .zero, spec: old[0].spec)
        #expect(
            MountChange(of: new[1], from: old[1].spec, before: new[0])?.text == "service shop_b changes to shop_data")
        new[1].spec.taskTemplate.containerSpec?.image = "web:2"
        #expect(MountChange(of: new[1], from: old[1].spec, before: new[0])?.spec.isStopped == true)
    }

    @Test func oneTimeServiceDoesNotStartWithItsPreviousDefinition() throws {
        let old = try changes(file(1, shared: "/srv/data", own: "other"))
        var new = try changes(file(2, shared: "data", own: "other"))
        for index in 0...1 { new[index].existing = Service(id: "\(index)", createdAt: .zero, spec: old[index].spec) }
        let early = { MountChange(of: new[1], from: old[1].spec, before: new[0], isMigration: $0) }
        new[1].existing?.serviceStatus = .init(runningTasks: 1, desiredTasks: 1, completedTasks: 0)
        #expect(early(false)?.spec.isStopped == false && early(true)?.spec.isStopped == true)
        new[1].existing?.serviceStatus = .init(runningTasks: 0, desiredTasks: 1, completedTasks: 1)
        #expect(early(false) == nil)
        new[1].existing?.serviceStatus = nil
        new[1].existing?.isRestored = true
        #expect(early(false) == nil)
    }
}
