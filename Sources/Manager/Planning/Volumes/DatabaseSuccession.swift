package import Model
import Platform
package import Store

/// The managers' part in the checks that a node makes of a database server: they pass on what users have chosen, and stop the
/// server that a task waits for. `RenamedDatabase` brings a renamed service to the node of its data.
package enum DatabaseSuccession {
    /// The choices that a task carries.
    private static let choiceLimit = 50

    /// Adds what the node needs to a task that gets it.
    static func prepare(_ task: inout ClusterTask, on nodeID: String, _ snapshot: Snapshot) {
        // Recognizing a database is expensive, and there is nothing to pass on without a stack or a volume.
        guard
            task.labels?[StackLabel.name] != nil || task.spec.hasLocalVolume
                || !snapshot.volumes(onNode: nodeID).isEmpty,
            let service = snapshot.get(Service.self, task.serviceID), !service.spec.isJob
        else { return }
        let isDatabase = isDatabase(service.spec)
        let isGuarded = FirstStartGuard.applies(to: task, isDatabase: isDatabase, snapshot)
        // An image may be a database that only its node recognizes.
        let records =
            isDatabase || isGuarded || task.slot == nil
            ? snapshot.volumes(onNode: nodeID)
            : snapshot.volumes(boundTo: task.slotName) + snapshot.volumes(ownedBy: task.slotName)
        guard isDatabase || isGuarded || !records.isEmpty else { return }
        let choices = records.filter { $0.nodeID == nodeID && task.volumeLimit?.team.mayMount($0.volume) ?? true }
            .flatMap { $0.replacements ?? [] }.filter { $0.usedAt == nil }
        let renamed = isDatabase ? RenamedDatabase(for: task, of: service, snapshot) : nil
        let changes = isDatabase ? DataChange.all(of: task, snapshot) : []
        let changed = changes.first { $0.record.nodeID == nodeID && task.keepsDatabase(at: $0.use.target) }
        task.changeData { data in
            data.renamedData = renamed?.record.nodeID == nodeID ? renamed?.use : changed?.use
            data.choices = choices.isEmpty ? nil : choices.suffix(choiceLimit)
            data.guardsFirstStart = isGuarded ? true : nil
            data.acceptsAnyData = isRollingBackByRule(service, snapshot) ? true : nil
            data.stackServices = isDatabase ? stackServices(of: service, snapshot) : nil
        }
    }

    /// Marks the choices that have brought a running database of a stack to its places, and drops those that had led away from them.
    package static func noteChoices(usedBy task: ClusterTask, on node: Node, _ draft: inout Draft) {
        guard task.data?.stackServices != nil else { return }
        let sources = task.dataMounts(nodeID: node.id, node.description).filter { $0.mount.readOnly != true }.map(
            \.source)
        let names = sources + [task.slotName] + task.anonymousVolumes(in: draft.snapshot).map(\.volume.shortName)
        for var record in draft.snapshot.volumes(onNode: node.id) where record.replacements != nil {
            record.replacements = record.replacements?.compactMap { given -> VolumeReplacement? in
                if sources.contains(given.former) {
                    return given.usedAt ?? task.createdAt < task.createdAt ? nil : given
                }
                var choice = given
                if names.contains(given.next), task.data?.choices?.contains(given) == true {
                    choice.usedAt = task.createdAt
                }
                return choice
            }
            draft.put(record)
        }
    }

    /// Ends the restart delay of the tasks that a node has rejected, or is about to, without knowing the newest choice of a user.
    package static func endDelays(on nodeID: String, in transaction: inout Transaction) throws {
        for var task in transaction.snapshot.tasks(onNode: nodeID)
        where task.desiredState == .ready && task.notBefore != nil && !task.isPrepared {
            var next = task
            prepare(&next, on: nodeID, transaction.snapshot)
            guard next.data?.choices != task.data?.choices else { continue }
            (task.notBefore, task.quickEnds) = (transaction.now, nil)
            try transaction.put(task)
        }
    }

    /// Whether a task is still in its restart delay. The server that it waits for runs until that ends.
    static func isDelayed(_ task: ClusterTask, _ draft: inout Draft) -> Bool {
        guard task.desiredState == .ready, let notBefore = task.notBefore,
            let service = draft.snapshot.get(Service.self, task.serviceID),
            StartGate.isAhead(notBefore, of: task, in: service, draft.now)
        else { return false }
        draft.wake(service.id, at: notBefore)
        return true
    }

    /// Whether the node starts a task, or a member of its group, only after the old task or one of its members has exited.
    static func awaits(_ old: ClusterTask, _ task: ClusterTask, _ snapshot: Snapshot) -> Bool {
        guard let nodeID = task.nodeID, nodeID == old.nodeID else { return false }
        let members =
            task.neededMembers == nil ? [] : snapshot.taskSet(onNode: nodeID).filter { $0.mainTask?.id == task.id }
        return (members + [task]).contains { waiting in
            guard let id = waiting.awaitedTask else { return false }
            return id == old.id || snapshot.get(ClusterTask.self, id)?.mainTask?.id == old.id
        }
    }

    /// Stops a renamed service whose data its successor is about to copy. It stays stopped, because later writes would be lost.
    static func stopRenamed(for service: Service, _ draft: inout Draft) {
        guard service.spec.stack != nil else { return }
        for task in draft.tasks(of: service.id, where: { $0.awaitedTask != nil }) where task.isPrepared {
            guard let old = draft.snapshot.get(ClusterTask.self, task.awaitedTask ?? ""), old.nodeID == task.nodeID,
                old.desiredState <= .running, task.maySucceed(renamed: old),
                task.data?.choices?.contains(where: \.copies) == true,
                var renamed = draft.snapshot.get(Service.self, old.serviceID), renamed.spec.stack == service.spec.stack,
                !renamed.spec.isStopped, !isDelayed(task, &draft)
            else { continue }
            renamed.spec.isStopped = true
            draft.put(renamed)
            draft.wake(renamed.id, at: draft.now)
        }
    }

    /// Whether its image or one of its mounts is that of a database.
    static func isDatabase(_ spec: ServiceSpec) -> Bool {
        let program = ServiceProgram(spec)
        return program.isDatabase
            || spec.taskTemplate.containerSpec?.mounts?.contains { program.keepsDatabase(at: $0.target) } == true
    }

    /// The services of the newest release, and those that were created since. Sorted; nil outside of stacks.
    static func stackServices(of service: Service, _ snapshot: Snapshot) -> [String]? {
        guard let stack = service.spec.stack else { return nil }
        let release = service.spec.hasStackNotes ? newestRelease(of: stack, snapshot) : nil
        let since = release?.services == nil ? nil : release?.createdAt
        let later = snapshot.all(Service.self) { $0.spec.stack == stack && $0.createdAt >= since ?? .zero }
        return Set((release?.services ?? []) + (later + [service]).compactMap(\.name)).sorted()
    }

    /// Whether the service goes back because of a failure, or together with its data.
    static func isRollingBackByRule(_ service: Service, _ snapshot: Snapshot) -> Bool {
        if service.updateStatus?.isAutomaticRollback == true { return true }
        guard let stack = service.spec.stack, let release = newestRelease(of: stack, snapshot), release.isUnderWay,
            release.origin != release.number
        else { return false }
        let previous = snapshot.get(StackRelease.self, StackRelease.id(of: stack, release.number - 1))
        return release.dataRollback != nil || previous?.state == .failed && previous?.successor == release.number
    }

    private static func newestRelease(of stack: String, _ snapshot: Snapshot) -> StackRelease? {
        snapshot.indexed(StackRelease.self, by: ReleaseIndex.stack, stack).max { $0.number < $1.number }
    }
}

extension ClusterTask {
    /// See `TaskStatus.ContainerStatus.awaitedTask`.
    var awaitedTask: String? { status.containerStatus?.awaitedTask }

    /// Whether its container exists, and it is still wanted.
    var isPrepared: Bool { desiredState <= .running && status.state >= .ready && !status.state.isTerminal }
}
