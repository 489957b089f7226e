import Model
import Planning

extension ServiceValidation {
    /// Refuses invalid labels of readiness checks and leader checks, and settings with which these cannot work.
    static func checkTaskChecks(_ spec: ServiceSpec) throws {
        let checks: TaskChecks?
        do { checks = try TaskChecks(labels: spec.labels) } catch {
            return try Refusal.naming(.label(error.label)) { throw Refusal(.invalid, error.description) }
        }
        guard let checks, let obstacle = obstacle(to: checks, in: spec) else { return }
        let label = checks.leader == nil ? TaskChecks.readinessLabel : TaskChecks.leaderLabel
        try Refusal.naming(.label(label)) { throw Refusal(.invalid, "the label \(label) \(obstacle)") }
    }

    private static func obstacle(to checks: TaskChecks, in spec: ServiceSpec) -> String? {
        if spec.isJob || spec.isOneTimeCommand || spec.group.map({ $0.role != .beside }) == true {
            return "is for services that keep running. Remove it from jobs, init tasks and one-time commands"
        }
        guard checks.leader != nil else { return nil }
        if spec.group != nil { return "cannot be set on a sidecar. Set it on the main service of the group" }
        if spec.isBlueGreen {
            return
                "does not work with blue-green updates, because a task on standby may become the leader. Use rolling updates"
        }
        return spec.isVirtual
            ? nil : "needs the endpoint mode vip, because clients cache the addresses that dnsrr returns"
    }
}
