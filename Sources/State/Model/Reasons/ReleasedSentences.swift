import Platform

/// Reads the reasons that releases up to 0.3.0 stated only in words. Their nodes still send these words, and their managers have stored them.
///
/// The texts here are a format and never change. They apply only where the typed member beside a text is absent, so present messages can
/// be reworded freely.
public enum ReleasedSentences {
    /// The reason in the error of a task.
    static func taskReason(in error: String) -> TaskReason? {
        if error.hasPrefix(bytes: "waiting for volume ") {
            let needsPerson = error.hasSuffix("it is not restored yet") || error.cut(bytes: "'clusterctl ").after != nil
            return needsPerson ? .volumeNeedsPerson : .awaitsVolume
        }
        if error.hasPrefix(bytes: "waiting for the other services of the stack") { return .awaitsStack }
        if error.hasSuffix(", of lower priority") { return .displacing }
        if error.hasPrefix(bytes: "displaced by ") { return .displaced }
        if error.hasPrefix(bytes: "volume data stays on node ") { return .leftData }
        if error.hasSuffix(": out of memory") { return .outOfMemory }
        if isLostContainer(error) { return .lost }
        return error.hasPrefix(bytes: "task: non-zero exit") ? .exited : nil
    }

    /// Whether the error of a container or task says that its node took it down.
    public static func isLostContainer(_ error: String) -> Bool {
        [
            "the host was restarted, exit code unknown", "stopped before it was done",
            "the container was lost while the daemon was stopped, exit code unknown",
            "the container was lost while the node was down",
        ].contains { error.hasSuffix($0) }
    }

    /// Whether the message of a task says that only its health check is awaited.
    static func awaitsHealth(_ message: String?) -> Bool { message == "waiting for the container to be healthy" }

    /// The reason in the message of a node.
    static func nodeReason(in message: String) -> NodeReason? {
        switch message {
        case "joined": .joined
        case "not heard of since the leader changed": .leaderChanged
        case "clusterd was stopped, its tasks keep running": .daemonStopped
        case "left the cluster": .left
        default: nil
        }
    }

    /// Whether the problem of a node includes its disk.
    static func isFullDisk(_ problem: String?) -> Bool { problem?.cut(bytes: "is full or nearly full").after != nil }

    /// Whether the message of an update only says that it runs.
    static func isRoutineUpdate(_ message: String?) -> Bool {
        message == "update in progress" || message == "manually requested rollback"
    }

    /// The failure in the reason of a service's version. A user's rollback is `rollback` or `rollback to 3`.
    static func updateFailure(in reason: String) -> ServiceVersion.UpdateFailure? {
        guard let cause = reason.after(bytes: "rollback "), !cause.hasPrefix(bytes: "to ") else { return nil }
        let task = cause.after(bytes: "due to failure or early termination of task ")
        return ServiceVersion.UpdateFailure(String(cause), taskID: task.map { String($0) })
    }

    /// Whether the reason of a step in a plan says what the task waits for.
    static func namesWait(_ reason: String?) -> Bool { reason?.hasPrefix(bytes: "waiting for ") == true }

    /// Whether the problem of a followed repository is that of a commit.
    static func isFailedCommit(_ problem: String?) -> Bool { problem?.hasPrefix(bytes: "commit ") == true }

    /// Whether a manager has refused a joining node because of its token.
    public static func isInvalidJoinToken(_ refusal: String) -> Bool {
        refusal.hasPrefix(bytes: "the join token is invalid")
    }
}
