import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

@Suite struct VolumeUsagesTests {
    private func usage(of volume: NodeVolume, in world: World) throws -> VolumeUsage {
        let node = try #require(world.snapshot.get(Node.self, "node1"))
        return VolumeUsages(AccessView(whole: world.snapshot)).usage(
            of: ClusterVolume(volume, on: node, state: .present, at: world.now))
    }

    @Test(arguments: [
        ("data", ["db"]), ("idle", ["stopped"]), ("v2-17", ["stopped"]), ("log13", ["stopped"]),
        ("at-node1", ["stopped"]),
        ("at-node2", []), ("v2-x", []), ("other", []),
    ])
    func stoppedServicesAndPlaceholdersNameVolumesOnAnyNode(name: String, services: [String]) throws {
        var world = try World.withDatabase()
        try world.deploy(
            "stopped", volumes: ["idle", "v2-{{.Task.Slot}}", "log1{{.Task.Slot}}", "at-{{.Node.Hostname}}"],
            replicas: 0)
        #expect(try usage(of: NodeVolume(name: name), in: world).services == services)
    }

    @Test func anonymousVolumeIsNeededAsLongAsItsServiceExists() throws {
        var world = try World.withDatabase()
        let volume = NodeVolume(name: "0123", owner: "db.1")
        #expect(try usage(of: volume, in: world).services == ["db"])
        try world.remove("db")
        let left = try usage(of: volume, in: world)
        #expect(left.services == [] && left.isAnonymous && left.keptBecause == nil)
    }

    @Test func foldersSharesDivergedCopiesAndVolumesOfContainersAreKept() throws {
        let world = try World.withDatabase()
        var diverged = NodeVolume(name: "data.old-1")
        diverged.setAside = .diverged
        var visited = NodeVolume(name: "visited")
        visited.containers = ["visitor"]
        for volume in [
            NodeVolume(folder: "/srv", .directory), NodeVolume(name: "nfs", mounting: "local 1"), diverged, visited,
        ] {
            #expect(try usage(of: volume, in: world).keptBecause != nil)
        }
    }
}
