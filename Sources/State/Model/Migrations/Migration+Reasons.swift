import Platform

/// The step `reasons`. Its texts are those of releases up to 0.3.0 and never change, so current messages can be reworded freely.
extension Migration {
    /// The status with the reasons that its texts state; nil if there are none to add. Agents convert their own records with it.
    public static func withReasons(_ status: TaskStatus) -> TaskStatus? {
        var converted = status
        converted.reason = status.reason ?? status.error.flatMap(taskReason)
        if status.message == "waiting for the container to be healthy" { converted.awaitsHealth = true }
        return converted == status ? nil : converted
    }

    /// Whether the error of a container or task says that it went down with its node.
    public static func isLostContainer(_ error: String) -> Bool {
        [
            "the host was restarted, exit code unknown", "stopped before it was done",
            "the container was lost while the daemon was stopped, exit code unknown",
            "the container was lost while the node was down",
        ].contains { error.hasSuffix($0) }
    }

    static func fillReasons(ofNode node: inout Node) {
        let reasons: [String: NodeReason] = [
            "joined": .joined, "not heard of since the leader changed": .leaderChanged,
            "clusterd was stopped, its tasks keep running": .daemonStopped, "left the cluster": .left,
        ]
        node.status.reason = node.status.reason ?? node.status.message.flatMap { reasons[$0] }
        if node.problem?.cut(bytes: "is full or nearly full").after != nil { node.hasFullDisk = true }
    }

    static func fillReasons(ofService service: inout Service) {
        if ["update in progress", "manually requested rollback"].contains(service.updateStatus?.message) {
            service.updateStatus?.isRoutine = true
        }
    }

    /// A user's rollback has the reason `rollback` or `rollback to 3`. Any other rollback was automatic.
    static func fillReasons(ofVersion version: inout ServiceVersion) {
        guard version.updateFailure == nil, let cause = version.reason.after(bytes: "rollback "),
            !cause.hasPrefix(bytes: "to ")
        else { return }
        let task = cause.after(bytes: "due to failure or early termination of task ")
        version.updateFailure = ServiceVersion.UpdateFailure(String(cause), taskID: task.map { String($0) })
    }

    static func fillReasons(ofStack settings: inout StackSettings) {
        if settings.upstream?.problem?.hasPrefix(bytes: "commit ") == true { settings.upstream?.hasCommitFailed = true }
    }

    private static func taskReason(in error: String) -> TaskReason? {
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
}
