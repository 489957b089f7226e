import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

/// Three nodes with the plugin `disks`, each in a topology of its own.
@Suite struct ControllerChoiceTests {
    private func world(nodeID: String? = nil, controllerMode: ServiceMode? = nil) throws -> World {
        var world = try World(seed: 1, nodes: 3)
        if let controllerMode {
            try world.add("controller", labels: [Label.csiPlugin.name: "disks", Label.csiType.name: "controller"]) {
                $0.mode = controllerMode
                $0.taskTemplate.containerSpec?.capabilityAdd = ["CAP_SYS_ADMIN"]
            }
        }
        for id in ["node1", "node2", "node3"] {
            var plugin = CSINode.Plugin(name: "disks", instance: id)
            plugin.nodeID = nodeID ?? id
            plugin.topology = ["node": id]
            plugin.isController = controllerMode == nil
            var controller = CSINode.Plugin(name: "disks", instance: "controller")
            controller.isController = true
            var node = CSINode(id: id, at: world.now)
            node.plugins = controllerMode != nil && id == "node1" ? [plugin, controller] : [plugin]
            try world.commit { try $0.put(node) }
        }
        return world
    }

    private func volume(required: [String] = [], preferred: [String] = [], createdOn node: String? = nil) -> CSIVolume {
        var spec = CSIVolumeSpec()
        spec.accessibility = .init(
            requisite: required.map { .init(["node": $0]) }, preferred: preferred.map { .init(["node": $0]) })
        var volume = CSIVolume(id: "volume", CSIVolumeRequest(name: "data", driver: "disks", spec: spec), at: .zero)
        if let node {
            volume.info = CSIVolume.Info()
            volume.info?.topology = [.init(["node": node])]
        }
        return volume
    }

    @Test func volumeIsCreatedInItsTopology() throws {
        let snapshot = try world().snapshot
        #expect(snapshot.controllers(for: volume()).map(\.nodeID) == ["node1", "node2", "node3"])
        let placed = volume(required: ["node2", "node3"], preferred: ["node3"])
        #expect(snapshot.controllers(for: placed).map(\.nodeID) == ["node3", "node2"])
    }

    @Test func removalWaitsForTheControllerOfTheVolumesNode() throws {
        var world = try world()
        var volume = volume(createdOn: "node2")
        volume.isRemoved = true
        try world.commit { try $0.put(volume) }
        #expect(world.snapshot.controllers(for: volume).map(\.nodeID) == ["node2"])
        try world.commit { $0.delete(CSINode.self, "node2") }
        #expect(world.snapshot.controllers(for: volume).isEmpty)
        let warning = CSIVolumeOverview(AccessView(whole: world.snapshot)).summaries.first?.warning
        #expect(warning?.hasPrefix("the volume data: no node in the topology node=node2 runs a controller") == true)
    }

    @Test(arguments: [true, false]) func onlyAReplicatedControllerServesOtherTopologies(isGlobal: Bool) throws {
        let snapshot = try world(controllerMode: isGlobal ? .global : ServiceMode()).snapshot
        #expect(snapshot.controllers(for: volume(createdOn: "node2")).map(\.nodeID) == (isGlobal ? [] : ["node1"]))
    }

    @Test func equalNodeIDsAreReported() throws {
        let distinct = try world().snapshot
        #expect(VolumeFindings.equalNodeIDs(in: distinct).isEmpty)
        let reasons = VolumeFindings.equalNodeIDs(in: try world(nodeID: "same").snapshot).map(\.alert.reason)
        #expect(reasons.count == 1 && reasons[0].contains("the same node ID 'same' on node1, node2, node3"))
    }
}
