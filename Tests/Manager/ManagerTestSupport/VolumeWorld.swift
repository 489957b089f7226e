import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import Planning

/// Services with volumes, and what nodes and users say about those.
extension World {
    /// Creates a service that mounts the volumes, and lets it start.
    mutating func deploy(
        _ id: String, volumes: [String], replicas: UInt64 = 1, labels: [String: String]? = nil,
        on constraint: String? = nil, change: (inout ServiceSpec) -> Void = { _ in }
    ) throws {
        try add(id, replicas: replicas, labels: labels, placement: constraint.map { Placement(constraints: [$0]) }) {
            $0.taskTemplate.containerSpec?.mounts = volumes.enumerated().map { index, name in
                Mount(type: .volume, source: name, target: "/v\(index)")
            }
            change(&$0)
        }
        try settle()
    }

    /// Three nodes, and the service `db` with the volume `data` on `node2`.
    static func withDatabase(labels: [String: String]? = nil, change: (inout ServiceSpec) -> Void = { _ in }) throws
        -> World
    {
        var world = try World(seed: 3, nodes: 3)
        for node in ["node1", "node3"] { try world.set(node, .pause) }
        try world.deploy("db", volumes: ["data"], labels: labels, change: change)
        for node in ["node1", "node3"] { try world.set(node, .active) }
        try #require(world.nodes("db") == ["node2"])
        return world
    }

    /// The nodes of the running tasks, in the order of their slots.
    func nodes(_ id: String) -> [String] { running(id).sorted { $0.slot ?? 0 < $1.slot ?? 0 }.compactMap(\.nodeID) }

    /// What the tasks of the service say about the volumes that they wait for.
    func waits(_ id: String) -> [String] {
        snapshot.tasks(ofService: id).filter { $0.desiredState <= .running }.compactMap(\.volumeWait)
    }

    mutating func set(_ node: String, _ availability: NodeAvailability) throws {
        try change(Node.self, node) { $0.spec.availability = availability }
    }

    mutating func remove(_ id: String) throws {
        try commit { $0.delete(Service.self, id) }
        try settle()
    }

    /// The running task of the service fails.
    mutating func fail(_ id: String) throws {
        let now = now
        try change(ClusterTask.self, try #require(running(id).first).id) {
            $0.status = TaskStatus(timestamp: now, state: .failed)
        }
        try settle()
    }

    mutating func report(_ volumes: [NodeVolume], from node: String, folder: String? = nil, isFirst: Bool = false)
        throws
    {
        let report = VolumeReport(engineID: folder ?? "folder of \(node)", volumes: volumes)
        var isComplete = false
        while !isComplete {
            try commit {
                isComplete = try VolumeInventory(report: report, nodeID: node, isFirst: isFirst).write(to: &$0)
            }
        }
    }

    @discardableResult
    mutating func decide(_ task: String, _ decision: (inout VolumeChoices) throws -> [ClusterVolume]) throws -> [String]
    {
        var choices = try VolumeChoices(task, try AccessView(snapshot, tokenID: nil), at: now)
        let records = try decision(&choices)
        try apply(choices.transaction)
        try settle()
        return records.map(\.id)
    }

    mutating func bind(_ task: String, to nodeID: String, allowsEmpty: Bool = false) throws {
        let node = try #require(snapshot.get(Node.self, nodeID))
        try decide(task) { try $0.bind(to: node, allowsEmpty: allowsEmpty) }
    }
}
