import Model
import Planning
import Platform

extension ServiceValidation {
    /// Refuses invalid labels of readiness checks, leader checks and reports, and settings with which these cannot work.
    static func checkTaskChecks(_ spec: ServiceSpec) throws {
        let checks: TaskChecks?
        do { checks = try TaskChecks(labels: spec.labels) } catch {
            return try Refusal.naming(.label(error.label)) { throw Refusal(.invalid, error.description) }
        }
        try Refusal.naming(.label(Label.backupArchived.name)) { try checkArchivedPaths(spec) }
        guard let checks, let obstacle = obstacle(to: checks, in: spec) else { return }
        let other = checks.readiness == nil ? Label.report.name : Label.ready.name
        let label = checks.leader == nil ? other : Label.leader.name
        try Refusal.naming(.label(label)) { throw Refusal(.invalid, "the label \(label) \(obstacle)") }
    }

    private static func checkArchivedPaths(_ spec: ServiceSpec) throws {
        guard !spec.archivedPaths.isEmpty else { return }
        guard spec.labels?[Label.report.name] != nil else {
            throw Refusal(
                .invalid,
                "the label \(Label.backupArchived) needs the label \(Label.report), with a command that reports the archive"
            )
        }
        let targets = (spec.taskTemplate.containerSpec?.mounts ?? []).map { FolderPath.normalized($0.target) }
        guard let stray = spec.archivedPaths.first(where: { !targets.contains($0) }) else { return }
        throw Refusal(
            .invalid, "the label \(Label.backupArchived) must list the targets of mounts, not '\(stray.prefix(80))'")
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
