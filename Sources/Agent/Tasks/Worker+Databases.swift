import Engine
import Model
import Platform

/// Decides what follows when another database server has the files of a task's server: the task waits for it, or is refused.
extension Worker {
    private enum DatabaseLimits {
        /// How long the order to stop the other server may arrive after the new task.
        static let lateOrder: Duration = .seconds(2)
        /// How long the managers may take to stop a predecessor, besides its own time to stop.
        static let handover: Duration = .seconds(60)
        static let poll: Duration = .milliseconds(50)
    }

    /// The containers of tasks that allow a second server on their files.
    var sharingContainers: [String] {
        machines.values.filter { $0.task.labels?[Label.shareVolumes.name] == "true" }.map(\.task.containerID).sorted()
    }

    /// Refuses a task whose files belong to another server, and asks the managers to stop a predecessor that has them.
    ///
    /// - Returns: the tasks that have to exit before this one starts.
    @discardableResult
    func checkOtherServers(of task: ClusterTask) async throws -> [ClusterTask] {
        let others = try await engine.otherServers(of: task.containerID)
        var leaving: [ClusterTask] = []
        for other in others {
            let id = other.container.specification.labels[TaskLabels.taskID] ?? ""
            guard let theirs = machines[id]?.task else {
                if other.container.isAlive { throw other.refusal }
                continue
            }
            if machines[id]?.mayHaveProcess == true, precedes(theirs, task, isCopied: other.isCopied) {
                if machines[id]?.isWanted == true { handle(.awaitsTask(id), of: task.id) }
            } else if try await !loop.time.poll(
                every: DatabaseLimits.poll, within: DatabaseLimits.lateOrder,
                until: { !keepsFiles(id, other, from: task, others) })
            {
                throw other.refusal
            }
            leaving.append(theirs)
        }
        return leaving
    }

    /// Waits until no other server runs on the task's files. The engine refuses the start if one still does.
    func awaitOtherServers(of task: ClusterTask) async throws {
        guard task.spec.attachment == nil, case let leaving = try await checkOtherServers(of: task), !leaving.isEmpty
        else { return }
        // A task with routes gets its grace period twice: for its requests, and after the signal.
        let stopping = (leaving.compactMap { $0.spec.containerSpec?.stopLimit }.max() ?? .zero) * 2
        try await loop.time.poll(every: DatabaseLimits.poll, within: DatabaseLimits.handover + stopping) {
            guard machines[task.id]?.isWanted == true else {
                throw EngineError(.conflict, "the task was stopped while it waited for another database server to exit")
            }
            return !leaving.contains { machines[$0.id]?.mayHaveProcess == true }
        }
    }

    /// Whether the task takes the place of another: in its slot, in that of its main task, or as the same service under a new name.
    private func precedes(_ other: ClusterTask, _ task: ClusterTask, isCopied: Bool) -> Bool {
        if isCopied, task.maySucceed(renamed: other) { return true }
        let main = task.mainTask.flatMap { machines[$0.id]?.task }
        return [task, main].contains {
            $0?.serviceID == other.serviceID && $0?.slot == other.slot && $0?.id != other.id
                && other.jobIteration == nil
        }
    }

    /// Whether another task is not going to give up the files.
    ///
    /// A service keeps them while one of its tasks stops, and until the next one starts, as in a restart or after a reboot. The managers
    /// decide that for equal sources.
    private func keepsFiles(_ id: String, _ other: OtherServer, from task: ClusterTask, _ all: [OtherServer]) -> Bool {
        guard let machine = machines[id], machine.isAssigned, machine.task.desiredState != .remove else { return false }
        if machine.mayHaveProcess, machine.isWanted, !machine.task.status.state.isTerminal { return true }
        let theirs = machine.task
        guard !other.hasSameSource, !other.isCopied, theirs.serviceID != task.serviceID, theirs.keepsData,
            task.keepsData
        else { return false }
        let newest = machines.values.map(\.task).filter { $0.serviceID == theirs.serviceID }.max {
            $0.createdAt < $1.createdAt
        }
        // If both services have run there, the later one keeps the files.
        let hasRunSince = all.contains { own in
            machines[own.container.specification.labels[TaskLabels.taskID] ?? ""]?.task.serviceID == task.serviceID
                && own.container.startedAt ?? .zero > other.container.startedAt ?? .zero
        }
        return newest?.spec.containerSpec?.mounts == theirs.spec.containerSpec?.mounts && !hasRunSince
    }
}

extension ClusterTask {
    /// See `DatabaseRules.keepsData`.
    fileprivate var keepsData: Bool {
        jobIteration == nil && labels?[Label.command.name] == nil && labels?[Label.copyOf.name] == nil
            && labels?[Label.lostNode.name] != "replace"
            && spec.containerSpec?.mounts?.contains { $0.uses(".Task.ID") || $0.uses(".Task.Name") } != true
    }
}

extension DatabaseRules {
    init(_ task: ClusterTask) {
        self.init()
        allowsSharing = task.labels?[Label.shareVolumes.name] == "true"
        keepsData = task.keepsData
        isOneTimeCommand = task.labels?[Label.command.name] != nil
        acceptsAnyData = task.data?.acceptsAnyData == true
        choices = task.data?.choices ?? []
        stackServices = task.data?.stackServices
        renamedData = task.data?.renamedData
        guardsFirstStart = task.data?.guardsFirstStart
    }
}
