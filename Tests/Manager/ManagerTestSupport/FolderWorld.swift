import Model
import Platform
import Store
import Testing

@testable import Dispatcher
@testable import Planning

/// A `World` whose nodes have folders, and answer the leader's orders about them.
struct FolderWorld {
    /// A path on a node's disk.
    struct Folder {
        var kind = FolderKind.directory
        var rows = 0
        /// Whether the node reports it without being asked.
        var isKnown = false
    }

    var world: World
    /// The folders and volumes on the disks, by node and name.
    var disks: [String: [String: Folder]] = [:]
    /// The labels that nodes report for all their volumes.
    var volumeLabels: [String: String]?

    init(seed: UInt64 = 3) throws {
        world = try World(seed: seed, nodes: 3)
        for node in ["node1", "node2", "node3"] {
            disks[node] = [:]
        }
    }

    /// Creates a service of the stack `shop`. Sources that begin with a slash are folders.
    mutating func add(
        _ id: String, _ mounts: [String], replicas: UInt64 = 1, labels: [String: String] = [:], on node: String? = nil
    ) throws {
        try world.add(
            id, replicas: replicas, labels: labels.merging([StackLabel.name: "shop"]) { $1 },
            placement: node.map { Placement(constraints: ["node.hostname==\($0)"]) }
        ) { $0.taskTemplate.containerSpec?.mounts = Self.mounts(mounts) }
    }

    /// Parses mounts written as `SOURCE:TARGET` or `SOURCE:TARGET:ro`.
    static func mounts(_ texts: [String]) -> [Mount] {
        texts.map { text in
            let parts = text.split(separator: ":").map(String.init)
            return Mount(
                type: text.hasPrefix("/") ? .bind : .volume, source: parts[0], target: parts[1],
                readOnly: parts.count > 2 ? true : nil)
        }
    }

    /// One round of the planners, a report of each node that is up, and a step of each task.
    mutating func step(batches: Int? = nil) throws {
        try world.reconcile(batches: batches, size: batches == nil ? Command.writesLimit : 1)
        try stepNodes()
    }

    /// Takes 60 steps. As in `World.settle`, the planners skip those in which they have nothing to do, except for the last one.
    mutating func settle() throws {
        for number in 1...60 {
            if number == 1 || number == 60 || world.arePlannersDue { try world.reconcile() }
            try stepNodes()
        }
    }

    private mutating func stepNodes() throws {
        for node in disks.keys.sorted() where world.machines[node]?.isUp == true { try report(from: node) }
        try world.stepAgents()
    }

    private mutating func report(from node: String) throws {
        for task in world.snapshot.tasks(onNode: node) where task.status.state == .running {
            for place in task.dataMounts(nodeID: node, nil) where disks[node]?[place.name] == nil {
                let isCreated = task.data?.createdMounts?.contains(place.mount.target) == true
                if isCreated || !NodeVolume.isFolder(place.name) { disks[node]?[place.name] = Folder() }
            }
        }
        let orders = world.snapshot.folderOrders(for: node) ?? FolderOrders()
        for path in orders.used { disks[node]?[path]?.isKnown = true }
        let disk = (disks[node] ?? [:]).sorted { $0.key < $1.key }
        var report = VolumeReport(
            engineID: node,
            volumes: disk.filter { !NodeVolume.isFolder($0.key) }.map { NodeVolume(name: $0.key, labels: volumeLabels) }
        )
        let listed = disk.filter { NodeVolume.isFolder($0) && ($1.isKnown || $1.rows > 0 && orders.probes[$0] != nil) }
        var findings: [String: FolderProbe.Finding] = [:]
        for path in orders.probes.keys {
            findings[path] = disks[node]?[path].map { $0.rows > 0 ? .content : .emptyDirectory } ?? .nothing
        }
        report.folders = FolderReport(folders: listed.map { NodeVolume(folder: $0, $1.kind) }, findings: findings)
        let inventory = VolumeInventory(report: report, nodeID: node, isFirst: false)
        try world.commit { _ = try inventory.write(to: &$0) }
    }
}
