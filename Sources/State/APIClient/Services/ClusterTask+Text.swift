package import Model

extension ClusterTask {
    /// `web.1`, or `web.<node>` in a global service.
    package func shortName(nodes: [String: String]) -> String {
        if let slot { return "\(serviceName).\(slot)" }
        return "\(serviceName).\(nodeID.map { nodes[$0] ?? $0 } ?? "unassigned")"
    }

    /// The service and its slot or node: where a task is replaced by another.
    package var place: String { "\(serviceID)/\(slot.map { "\($0)" } ?? nodeID ?? id)" }

    /// The output of its failing health check; nil if none fails.
    package var healthTrouble: String? {
        status.failedCheck.map { "health check: \($0)" } ?? status.failedReadiness.map { "readiness check: \($0)" }
    }

    /// Why it does not run, in the words of the manager or the agent; empty if it does.
    package var trouble: String {
        if let error = status.error, !error.isEmpty { return error }
        if let start = runningFirstStart {
            return "it is initializing \(start.place)" + (healthTrouble.map { " (\($0))" } ?? "")
        }
        if let healthTrouble { return healthTrouble }
        if status.state == .failed, let code = status.containerStatus?.exitCode { return "exit status \(code)" }
        // Preparing says more than its name only while it fetches the image.
        let tells = status.state == .pending || status.state == .preparing && status.message != status.state.rawValue
        return tells ? status.message ?? "" : ""
    }
}
