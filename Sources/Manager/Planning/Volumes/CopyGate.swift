import Model
import Platform
import Store

/// Keeps all writers away from a volume or directory while a task copies it to its new place (`DataChange`).
///
/// The writers stop once the copying task is prepared, and their successors wait until its container has started. All of this follows
/// from the tasks, so a new leader continues it.
enum CopyGate {
    enum Limits {
        /// How long a copy waits for the other writers to get the new place too. Clients update the services of a stack one by one.
        static let otherServices: Duration = .seconds(5)
        /// The time between two checks of a waiting task. Changes of other services do not wake its planners.
        static let poll: Duration = .milliseconds(250)
    }

    /// Why a task that is to copy data gets no node yet, and when to check again. Nothing is stopped during this wait.
    static func wait(of task: ClusterTask, in service: Service, _ snapshot: Snapshot, at now: Timestamp)
        -> (note: TaskNote, retry: Timestamp)?
    {
        for (_, change) in DataChange.copies(for: task, snapshot) {
            let source = change.use.source
            let nodeID = change.record.nodeID
            let writers = snapshot.taskSet(onNode: nodeID).filter {
                $0.mayWrite && writes($0, to: source, copiedBy: task, on: nodeID, snapshot)
            }
            let begin = "\(VolumeWait.prefix)\(change.record.volume.shortName) to be copied: "
            let obstacle = { (text: String) in (TaskNote(begin + text, .volumeNeedsPerson), now + Allocator.retryDelay)
            }
            if let names = change.record.volume.containers, !names.isEmpty {
                return obstacle("containers outside of services use it: \(names.joined(separator: ", ")). Remove them")
            }
            if service.isStaged, writers.contains(where: { $0.serviceID == service.id && $0.slot != task.slot }) {
                return obstacle("all replicas must change together. Deploy this change without canaries or blue-green")
            }
            let isEarly = task.createdAt <= now && now < task.createdAt + Limits.otherServices
            for writer in writers where writer.serviceID != service.id {
                guard let other = snapshot.get(Service.self, writer.serviceID),
                    other.spec.isOneTimeCommand
                        || isEarly
                            && writes(
                                other.example(slot: writer.slot), to: source, copiedBy: task, on: nodeID, snapshot)
                else { continue }
                return (
                    TaskNote(begin + "another service or command still writes to it", .awaitsVolume), now + Limits.poll
                )
            }
        }
        return nil
    }

    /// Whether a task that has its node must not start yet. Stops the writers of the data that it copies.
    static func holds(_ task: ClusterTask, _ draft: inout Draft) -> Bool {
        guard draft.folders == .asking, let nodeID = task.nodeID, task.spec.hasLocalVolume || task.mayHaveFolder else {
            return false
        }
        let snapshot = draft.snapshot
        let now = draft.now
        let disturbs = { (writer: ClusterTask, copier: ClusterTask) in
            copier.data?.copies?.values.contains { writes(writer, to: $0, copiedBy: copier, on: nodeID, snapshot) }
                == true
        }
        let neighbours = snapshot.taskSet(onNode: nodeID)
        let writers = task.data?.copies == nil ? [] : neighbours.filter { $0.mayWrite && disturbs($0, task) }
        // A task that its node rejects stops nothing.
        for writer in writers where task.status.state == .ready { RestartSupervisor.interrupt(writer, &draft) }
        let isHeld =
            !writers.isEmpty
            || neighbours.contains { disturbs(task, $0) && !disturbs($0, task) && isAboutToCopy($0, snapshot, at: now) }
        if isHeld { draft.wake(task.serviceID, at: now + Limits.poll) }
        return isHeld
    }

    /// Whether a task is prepared and due, or has been told to start and has no process yet.
    private static func isAboutToCopy(_ task: ClusterTask, _ snapshot: Snapshot, at now: Timestamp) -> Bool {
        guard task.status.state.isOnNode, !task.hasHadProcess else { return false }
        guard task.desiredState == .ready else { return task.desiredState == .running }
        guard task.status.state == .ready, let service = snapshot.get(Service.self, task.serviceID) else {
            return false
        }
        let isDelayed = task.notBefore.map { StartGate.isAhead($0, of: task, in: service, now) } ?? false
        return !isDelayed && !service.spec.isHeld && !service.isHeldBySleep
    }

    /// Whether a task has a writable mount of the source. A directory around the source counts only within the copying task's stack.
    /// Tasks that make the same copy, and the members of the copying task's group, start only after it or in its place.
    private static func writes(
        _ task: ClusterTask, to source: String, copiedBy copier: ClusterTask, on nodeID: String, _ snapshot: Snapshot
    ) -> Bool {
        guard task.data?.copies?.values.contains(source) != true, task.mainTask?.id != copier.id else { return false }
        let stack = copier.labels?[StackLabel.name]
        let isOfStack = stack != nil && task.labels?[StackLabel.name] == stack
        return task.dataMounts(nodeID: nodeID, snapshot.read(Node.self, nodeID, \.description)).contains {
            $0.mount.readOnly != true
                && (Files.isWithin($0.source, source) || isOfStack && Files.isWithin(source, $0.source))
        }
    }
}

extension ClusterTask {
    /// Whether its container runs, or its node may start it at any moment.
    fileprivate var mayWrite: Bool {
        status.state.isOnNode && (desiredState >= .running || status.state >= .starting)
    }

    var hasFailedToCopy: Bool { status.state == .failed && data?.copies != nil && !hasHadProcess }

    /// Whether its container has been started. The node makes its copies before that.
    var hasHadProcess: Bool {
        status.state == .running || status.awaitsHealth || status.containerStatus?.pid != nil
            || status.containerStatus?.exitCode != nil
    }
}
