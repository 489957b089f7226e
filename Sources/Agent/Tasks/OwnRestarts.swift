import Model
import Platform

/// The restarts of one task that its node has made without a manager, and the rules for the next one. Pure.
struct OwnRestarts: Sendable, Equatable {
    /// Whether the task has been seen running by this process. Otherwise it has ended with the host, or while the daemon was down.
    var hasRun = false
    private(set) var count = 0
    private var times: [Timestamp] = []
    private var quickEnds = 0
    private var lastError: String?

    /// The message of the task once it runs, by which the managers hear of the restarts.
    var message: String {
        guard count > 0 else { return "started" }
        return "restarted by its node without a manager" + (count > 1 ? " \(count) times" : "")
            + (lastError.map { ", after \($0)" } ?? "")
    }

    /// The pause between the end of a task and its restart; nil if only the managers may decide on it.
    func delay(of task: ClusterTask, after status: TaskStatus) -> Duration? {
        guard status.state == .failed || status.state == .complete, task.desiredState == .running,
            task.jobIteration == nil, task.spec.attachment == nil, task.spec.clusterMounts.isEmpty,
            GroupLabels(task.labels)?.role != .before, task.spec.wantsRestart(after: status.state)
        else { return nil }
        // It may have loaded a part of its dump, or have new data on top of it.
        guard task.data?.load == nil else { return nil }
        let lostNode = task.labels?[Label.lostNode.name]
        // The managers may have heard of the end, and have started the successor elsewhere.
        let mayRunTwice = hasRun && lostNode != "wait"
        guard lostNode != "replace", mayRunTwice || task.runsNowhereElse else { return nil }
        guard status.reason != .lost else { return .zero }
        // The restarts by an earlier process are not known, and may have used up the attempts.
        guard hasRun || task.spec.restartPolicy?.maxAttempts ?? 0 == 0 else { return nil }
        guard task.spec.hasAttemptsLeft(after: (task.restartedAt ?? []) + times, at: status.timestamp) else {
            return nil
        }
        return task.spec.restartDelay(after: (task.quickEnds ?? 0) + quickEnds)
    }

    mutating func add(after status: TaskStatus, at now: Timestamp) {
        count += 1
        lastError = status.error
        guard status.reason != .lost else { return }
        quickEnds = times.last.map { status.timestamp - $0 < RestartPolicy.quickEnd } == true ? quickEnds + 1 : 0
        times = (times + [now]).suffix(RestartPolicy.rememberedRestarts)
    }
}

extension ClusterTask {
    /// Whether the managers can give its slot to no other node. A member of a group goes where its main task goes.
    fileprivate var runsNowhereElse: Bool {
        let isPinned = (spec.placement?.constraints ?? []).contains { constraint in
            let (key, value) = constraint.cut(bytes: "==")
            return value != nil && ["node.id", "node.hostname"].contains(String(key).trimmed.lowercased())
        }
        return boundVolumes != nil || slot == nil || mainTask != nil || isPinned
    }
}
