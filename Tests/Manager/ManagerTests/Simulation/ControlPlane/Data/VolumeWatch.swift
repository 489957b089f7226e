import Model
import Store

@testable import Backups
@testable import Engine
@testable import Planning

/// Lets containers write to the disks, and follows what each place of data must contain, whatever the managers believe.
///
/// A place is a volume or folder of one slot, wherever it moves. A global service has a place on each node.
final class VolumeWatch {
    private static let writeInterval: Duration = .milliseconds(700)

    private unowned let simulation: ControlPlaneSimulation
    /// The writes that each place must have.
    private(set) var acknowledged: [String: MachineDisk.Content] = [:]
    /// The places that labels keep out of backups, each with the ID of the first service that had the label.
    private(set) var excluded: [String: String] = [:]
    /// The names that users' tasks have mounted, and whether each node has its own data under that name.
    private var isPerNode: [String: Bool] = [:]
    /// The task that writes to each place now.
    private var writers: [String: String] = [:]
    private var mounts: [String: (disk: MachineDisk, names: [String])] = [:]
    /// Tasks on lost nodes whose data a user has restored elsewhere. Their writes count for nothing.
    private var abandoned: Set<String> = []
    /// The IDs of the restores that users have asked for, and each volume that one of them has replaced.
    var requestedRestores: Set<String> = []
    private var replaced: Set<[String]> = []
    private var lastWrite = 0

    init(_ simulation: ControlPlaneSimulation) { self.simulation = simulation }

    func place(of name: String, on nodeID: String) -> String {
        isPerNode[name] == true ? "\(name) on \(nodeID)" : name
    }

    // MARK: Tasks

    /// No task starts on empty or stale data, and two tasks never write to it at once.
    func began(_ taskID: String, _ container: ContainerSpecification, on disk: MachineDisk) {
        let volumes = MachineDisk.volumes(of: container)
        guard let task = simulation.state.snapshot.get(ClusterTask.self, taskID), !volumes.isEmpty,
            !abandoned.contains(taskID)
        else { return }
        if let original = task.labels?[Label.copyOf.name] {
            for (volume, target) in volumes {
                checkDrill(touches: volume.name)
                if disk.entries[volume.name]?.content == [], !WorkloadKind.excludes(target, of: original) {
                    simulation.fail("\(taskID) of a drill starts with nothing in \(target) of \(original)")
                }
            }
            return
        }
        for (volume, target) in volumes {
            isPerNode[volume.name] = task.slot == nil
            let place = place(of: volume.name, on: disk.nodeID)
            if WorkloadKind.excludes(target, of: task.serviceName) {
                excluded[place] = excluded[place] ?? task.serviceID
            }
            if let wanted = acknowledged[place] {
                let found = disk.entries[volume.name]?.content ?? []
                if found != wanted {
                    simulation.fail(
                        "\(taskID) starts on \(disk.nodeID) with \(found.count) writes in \(place), not with its \(wanted.count)"
                    )
                }
                simulation.reach(.taskReturnedToVolume)
            }
            if let writer = writers[place] { simulation.fail("\(taskID) writes to \(place) beside \(writer)") }
            writers[place] = taskID
        }
        mounts[taskID] = (disk, volumes.map(\.volume.name))
        keepWriting(taskID)
    }

    /// A container writes once more as it ends, so that every earlier copy is stale.
    func ended(_ taskID: String) {
        write(taskID)
        mounts[taskID] = nil
        writers = writers.filter { $0.value != taskID }
    }

    private func keepWriting(_ taskID: String) {
        guard mounts[taskID] != nil else { return }
        write(taskID)
        simulation.time.after(Self.writeInterval) { [self] in keepWriting(taskID) }
    }

    private func write(_ taskID: String) {
        guard let (disk, names) = mounts[taskID] else { return }
        for name in names {
            lastWrite += 1
            disk.entries[name]?.content.append(lastWrite)
            let place = place(of: name, on: disk.nodeID)
            if writers[place] == taskID { acknowledged[place, default: []].append(lastWrite) }
        }
    }

    // MARK: Restores and drills

    /// A drill never mounts, replaces or removes a volume or folder of users.
    func checkDrill(touches name: String) {
        if isPerNode[name] != nil || NodeVolume.isFolder(name) { simulation.fail("a drill touches \(name)") }
    }

    /// A restore in place takes effect on the disk, also if its operation then fails.
    func installed(_ name: String, by operation: VolumeOperation) {
        guard operation.course.origin == .backup else { return }
        guard requestedRestores.contains(operation.id) else { return checkDrill(touches: name) }
        if operation.sourceID == operation.targetID { expectBackup(in: name, after: operation) }
    }

    /// Every restore has taken effect when users are told that it is done.
    func check(_ before: Snapshot, _ after: Snapshot) {
        for operation in after.operations
        where operation.phase == .done && before.get(VolumeOperation.self, operation.id)?.phase != .done {
            if operation.course.origin == .source { simulation.reach(.volumeMoved) }
            guard requestedRestores.contains(operation.id) else { continue }
            simulation.reach(operation.sourceID == operation.targetID ? .restoredInPlace : .restoredElsewhere)
            for volume in operation.volumes { expectBackup(in: volume.name, after: operation) }
        }
    }

    private func expectBackup(in name: String, after operation: VolumeOperation) {
        guard case .recovery(let backups) = operation.kind, replaced.insert([operation.id, name]).inserted else {
            return
        }
        let place = place(of: name, on: operation.targetID)
        let content = simulation.backups.snapshots[backups[name] ?? ""]?.content ?? []
        acknowledged[place] = content
        simulation.backups.restored(content, in: place)
        guard operation.sourceID != operation.targetID else { return }
        let lost = simulation.state.snapshot.tasks(onNode: operation.sourceID).filter {
            simulation.containers.lost.contains($0.id) && $0.desiredState > .running
        }
        abandoned.formUnion(lost.map(\.id))
        if writers[place].map(abandoned.contains) == true { writers[place] = nil }
    }

    // MARK: The end

    /// What the disks have or lack after all operations and drills have ended; nil if they are as they should be.
    var difference: String? {
        var found: [String: [MachineDisk.Content]] = [:]
        for disk in simulation.nodes.map(\.disk) {
            if let id = disk.incoming.keys.min() { return "\(disk.nodeID) keeps the files of the operation \(id)" }
            for (name, entry) in disk.entries {
                if entry.hold != nil { return "\(name) stays held on \(disk.nodeID)" }
                if name.contains(DrillName.prefix) { return "a drill has left \(name) on \(disk.nodeID)" }
                if !entry.content.isEmpty { found[place(of: name, on: disk.nodeID), default: []].append(entry.content) }
            }
        }
        return acknowledged.first { found[$0.key] != [$0.value] }.map {
            "the data of \($0.key) is not on exactly one disk"
        }
    }
}
