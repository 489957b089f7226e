import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

/// Three nodes with the plugin `disks` and its volume `data`. The storage system checks the order of the calls, and any call can fail before
/// or after its effect. The planners, the inventory and the choice of calls are the real ones.
struct CSISimulation {
    var world: World
    var failurePercent = 0
    private(set) var exists = false
    private(set) var attached: Set<String> = []
    private(set) var mounted: Set<String> = []
    private(set) var attachments = 0
    private var orders: [String: CSIOrder] = [:]
    let nodes = ["node1", "node2", "node3"]

    init(seed: UInt64 = 1, _ scope: CSIVolumeSpec.Scope = .single, _ sharing: CSIVolumeSpec.Sharing = .oneTask) throws {
        world = try World(seed: seed, nodes: 3)
        var spec = CSIVolumeSpec()
        spec.accessMode = .init(scope: scope, sharing: sharing, fileSystem: .init())
        let volume = CSIVolume(id: "volume", CSIVolumeRequest(name: "data", driver: "disks", spec: spec), at: world.now)
        try world.commit { try $0.put(volume) }
        try world.add("plugin", labels: [Label.csiPlugin.name: "disks"]) {
            $0.mode = .global
            $0.taskTemplate.containerSpec?.capabilityAdd = ["CAP_SYS_ADMIN"]
        }
    }

    var volume: CSIVolume? { world.snapshot.get(CSIVolume.self, "volume") }

    mutating func deploy(_ name: String, replicas: UInt64 = 1, isReadOnly: Bool = false) throws {
        try world.add(name, replicas: replicas) {
            $0.taskTemplate.containerSpec?.mounts = [
                Mount(type: .cluster, source: "data", target: "/data", readOnly: isReadOnly)
            ]
        }
    }

    mutating func lose(_ node: String) throws {
        world.machines[node]?.isUp = false
        try world.change(Node.self, node) { $0.status = NodeStatus(state: .down) }
    }

    /// The user has turned the node off.
    mutating func detach(from node: String) throws {
        guard var volume else { return }
        try world.commit {
            try CSIVolumeRoutes.detach(&volume, from: node, in: &$0)
            try $0.put(volume)
        }
        mounted.remove(node)
        orders[node] = nil
    }

    mutating func run(steps: Int = 40) throws { for _ in 0..<steps { try step() } }

    mutating func step() throws {
        if world.random.chance(failurePercent) {
            try world.reconcile(batches: world.random.below(4), size: 1)
        } else {
            try world.reconcile()
        }
        try world.stepAgents()
        try callController()
        for node in nodes where world.machines[node]?.isUp == true { try work(on: node) }
        guard let volume else { return }
        let users = volume.claims.flatMap(\.tasks).filter {
            world.snapshot.get(ClusterTask.self, $0.key)?.status.state == .running
        }
        #expect(volume.spec.sharing != .oneTask || users.count <= 1, "two tasks")
        #expect(volume.spec.sharing != .oneWriter || users.count(where: \.value) <= 1, "two writers")
    }

    private mutating func callController() throws {
        guard let volume, let action = volume.neededActions.first, !world.random.chance(failurePercent) else { return }
        var answer = ControllerCall.Answer.done
        switch action {
        case .create, .grow:
            var info = CSIVolume.Info()
            (info.topology, exists) = ([.init(["Zone": "a"])], true)
            answer = .volume(info)
        case .attach(let node):
            #expect(node != "node1", "outside of its zone")
            #expect(volume.spec.scope == .multi || attached.isSubset(of: [node]), "attached to two nodes")
            if attached.insert(node).inserted { attachments += 1 }
            answer = .attached(context: [:])
        case .detach(let node):
            #expect(!mounted.contains(node), "detached while it is mounted")
            attached.remove(node)
        case .delete:
            #expect(attached.isEmpty, "deleted while it is attached")
            exists = false
        }
        if world.random.chance(failurePercent) { answer = .failed("no answer", isFinal: false) }
        try world.commit {
            try ControllerLoop.note(answer, to: ControllerCall(action, CSIOrder(volume, secrets: [:])), in: &$0)
        }
    }

    private mutating func work(on node: String) throws {
        if !world.random.chance(failurePercent) { orders[node] = world.snapshot.csiOrders(for: node).first }
        let (claim, tasks) = (
            orders[node]?.volume.claims.first, world.snapshot.tasks(onNode: node).filter { $0.status.state.isOnNode }
        )
        let hasPlugin = tasks.contains { $0.serviceID == "plugin" && $0.status.state == .running }
        if hasPlugin, claim?.state == .attached, tasks.contains(where: { claim?.tasks[$0.id] != nil }) {
            #expect(attached.contains(node), "mounted before it is attached")
            mounted.insert(node)
        } else if hasPlugin, tasks.allSatisfy({ $0.spec.clusterMounts.isEmpty }), !world.random.chance(failurePercent) {
            mounted.remove(node)
        }
        var (report, csi, plugin) = (
            VolumeReport(engineID: node, volumes: []), CSIReport(), CSINode.Plugin(name: "disks", instance: node)
        )
        (plugin.nodeID, plugin.isController, plugin.topology) = (node, true, ["zone": node == "node1" ? "b" : "a"])
        csi.plugins = hasPlugin ? [plugin] : []
        if claim?.state == .unmounting, !mounted.contains(node) { csi.unmounted["volume"] = claim?.id }
        report.csi = csi
        try world.commit { _ = try VolumeInventory(report: report, nodeID: node, isFirst: false).write(to: &$0) }
    }
}
