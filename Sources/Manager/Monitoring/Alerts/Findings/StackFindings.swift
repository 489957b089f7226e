import APIClient
import Backups
import ControlAPI
import Model
import Platform
import Releases
import Store

/// Finds failed releases, and stacks that cannot follow their repository.
enum StackFindings {
    /// - Parameter findings: has those of the services. A failed release covers the failed updates of its stack.
    static func add(in snapshot: Snapshot, to findings: inout [Finding], _ time: inout SurveyTime) {
        let limits = AlertLimits(snapshot)
        for release in snapshot.all(StackRelease.self, where: { $0.state == .failed }) {
            guard isCurrent(release, among: snapshot.releases(of: release.stack)) else { continue }
            let effects = findings.indices.filter { isEffect(findings[$0].alert, of: release) }
            let isPaused = effects.contains {
                snapshot.get(Service.self, findings[$0].alert.object.id)?.isPaused == true
            }
            let mixed = snapshot.rollbackWithMixedData(in: release.stack)
            guard
                time.isRecent(release.endedAt ?? .zero, within: limits.duration(.releaseWindow)) || isPaused
                    || mixed != nil || release.successor == nil && snapshot.isHalfDeployed(release.stack)
            else { continue }
            let repeated = (mixed ?? release).dataRollback.flatMap { $0.phase == .done ? nil : mixed ?? release }
            let alert = Alert(
                .releaseFailed, about: object(release.stack), key: release.id,
                reason: "release \(release.number) of \(release.stack) failed: \(release.failure?.lines.first ?? "")",
                advice: repeated.map { ("Repeat the rollback", $0.dataRollbackCommand) } ?? (
                    "Deploy a correction, or choose an earlier release", "clusterctl stack releases \(release.stack)"
                )
            )
            guard var finding = limits.applied(to: Finding(alert, of: release, snapshot)) else { continue }
            for index in effects { finding.cover(&findings[index]) }
            findings.append(finding)
        }
        for settings in snapshot.all(StackSettings.self, where: { $0.upstream != nil }) {
            guard let problem = snapshot.pause(ofFollowing: settings, at: time.now) ?? settings.upstream?.problem else {
                continue
            }
            let reason = "the stack \(settings.id) does not follow its repository: \(problem)"
            let alert = Alert(.repositoryProblem, about: object(settings.id), reason: reason)
            if let finding = limits.applied(to: Finding(alert, of: settings, snapshot)) { findings.append(finding) }
        }
    }

    /// A later release ends the alert, unless it is the automatic rollback or leaves the stack half deployed, as an edit does.
    private static func isCurrent(_ failed: StackRelease, among releases: [StackRelease]) -> Bool {
        guard let newest = releases.last, newest != failed else { return true }
        if newest.number == failed.successor { return newest.state != .failed }
        guard let first = newest.incomplete else { return false }
        let cause = releases.last { $0.number >= first && $0.state == .failed && $0.successor == nil }
        return failed.number == cause?.number ?? first
    }

    private static func object(_ stack: String) -> Alert.Object { Alert.Object("stack", name: stack, stack: stack) }

    /// Services that are new in a release keep their own alerts, because they may fail for reasons of their own.
    private static func isEffect(_ alert: Alert, of release: StackRelease) -> Bool {
        alert.object.stack == release.stack && alert.kind == Alert.Kind.updateFailed.rawValue
    }
}

extension Snapshot {
    /// An alert for each stack whose last drill has failed.
    var drillFindings: [Finding] {
        Set(all(Drill.self) { $0.outcome?.result == .failed }.map(\.stack)).sorted().compactMap { stack in
            guard let drill = lastDrill(of: stack), drill.result == .failed,
                contains(Service.self, where: { $0.spec.stack == stack })
            else { return nil }
            let alert = Alert(
                .drillFailed, about: Alert.Object("stack", name: stack, stack: stack),
                reason: "the drill (restore test) of \(stack) has failed: \(drill.reason ?? "")",
                advice: ("Correct it, make a backup, and repeat the drill", "clusterctl backup drill \(stack)"))
            return Finding(alert, for: .volume)
        }
    }
}
