import APIClient
import Compose
import ControlAPI
import Model
import Planning
import Platform
import Stacks
import Store

/// Writes `StackRelease.failure`. Its first line has the cause and what runs now, because lists and alerts show only that. The log
/// and the advice follow.
struct ReleaseFailure {
    /// The automatic rollback that follows.
    struct Rollback {
        let origin: Int
        /// Whether it returns to what an earlier failure has left, and not to `origin` as a whole.
        var isPartial = false
        /// The names of the services that it leaves in their first start.
        var spared: [String] = []
        /// The names of the one-time services that have run, and whose changes of the data it does not undo.
        var migrations: [String] = []
    }

    private enum Limits {
        static let characters = 8_000
        static let headlineCharacters = 2_000
        /// Failed services that the text explains, and services that a sentence names.
        static let services = 5
    }

    let release: StackRelease
    /// The names of the services that the release was to create or change.
    let changed: [String]
    let snapshot: Snapshot

    /// - Parameter failures: one for each service, the first one first.
    func text(of failures: [Failure], rollback: Rollback?) -> String {
        let (cause, details) = (failures.first?.message ?? "").cut(byte: "\n")
        let general = String((cause.hasSuffix(".") ? cause.dropLast() : cause).prefix(Limits.headlineCharacters))
        let sentence = namingRetry(in: general)
        let headline = ([sentence] + (rollback.map(outcome) ?? state)).joined(separator: ". ")
        var middle =
            [details.map(String.init)].compactMap(\.self)
            + failures.prefix(Limits.services).dropFirst().map { failure in
                let (line, log) = failure.message.cut(byte: "\n")
                return namingRetry(in: String(line)) + (log.map { "\n\($0)" } ?? "")
            }
        if failures.count > Limits.services {
            middle.append("\(failures.count - Limits.services) more services have failed")
        }
        var advice = firstStartAdvice(isRolledBack: rollback != nil)
        // The hints are for a stack that stays as it is, and for a cause that has no advice of its own.
        if advice.isEmpty, rollback == nil, sentence == general {
            advice = [failures.first?.hint].compactMap(\.self)
        }
        advice = advice.map(namingRetry) + (rollback.map(dataAdvice) ?? [])
        if release.isAppRestore {
            advice.append(
                "To give up, or before a restore to another time, run 'clusterctl stack rm --volumes \(release.stack)'."
            )
        }
        let log = String(middle.joined(separator: "\n").prefix(Limits.characters))
        return ([headline] + (log.isEmpty ? [] : [log]) + advice).joined(separator: "\n")
    }

    /// Replaces the general advice of nodes and waits, which do not know the release, by the step that repeats it.
    /// `RetryPhraseTests` keeps the phrases equal to those of their senders.
    private func namingRetry(in text: String) -> String {
        var text = text
        // A restart does not complete a release.
        let restart = ", or run 'clusterctl service restart "
        if case (let before, let rest?) = text.cut(bytes: restart) {
            text = "\(before)\(rest.cut(byte: "'").after ?? "")"
        }
        if release.isRollback || release.isAppRestore {
            text = text.replacing("Correct the files", with: "Correct the cause")
        }
        return text.replacing("deploy again", with: release.retryAdvice)
            .replacing("repeat the deployment or rollback", with: release.retryAdvice)
    }

    private func outcome(of rollback: Rollback) -> [String] {
        let exception = rollback.spared.isEmpty ? "" : ", except for the first start of \(list(rollback.spared))"
        let target =
            rollback.isPartial ? "its half-deployed state from before this release" : "release \(rollback.origin)"
        return ["\(release.stack) returns to \(target)\(exception)"]
    }

    private func dataAdvice(after rollback: Rollback) -> [String] {
        guard !rollback.migrations.isEmpty else { return [] }
        let note = "The rollback restores no data, so any changes by \(list(rollback.migrations)) stay."
        let isSaved = (release.data?.places ?? []).contains { if case .unsaved = $0.source { false } else { true } }
        guard isSaved, !rollback.isPartial else { return [note] }
        return [
            "\(note) To restore the saved data, run 'clusterctl stack rollback \(release.stack) --to \(rollback.origin) --with-data'."
        ]
    }

    /// One sentence for each release that the changed services run, or else the others, and one for services that do not exist.
    private var state: [String] {
        let (services, releases) = (snapshot.services(of: release.stack), snapshot.releases(of: release.stack))
        let serving = services.map { (name: $0.name ?? "", numbers: releaseNumbers(of: $0, among: releases)) }
            .filter { !$0.numbers.isEmpty }
        let affected = serving.filter { changed.contains($0.name) }
        let names = Dictionary(grouping: affected.isEmpty ? serving : affected, by: \.numbers).mapValues {
            $0.map(\.name)
        }
        let running = names.sorted { $0.value.min() ?? "" < $1.value.min() ?? "" }.map { numbers, names in
            let adverb = !numbers.contains(release.number) ? "still " : numbers.count == 1 ? "already " : ""
            let versions = numbers.sorted { $0 ?? 0 < $1 ?? 0 }.map { $0.map { "release \($0)" } ?? "earlier settings" }
            return "\(list(names)) \(adverb)\(names.count == 1 ? "runs" : "run") \(versions.joined(separator: " and "))"
        }
        let missing = Set(changed).subtracting(services.compactMap(\.name))
        let absent = "\(list(Array(missing))) \(missing.count == 1 ? "was" : "were") not created"
        return running + (missing.isEmpty ? [] : [absent])
    }

    /// The releases whose settings the serving tasks have. Nil stands for settings that no kept release has written.
    private func releaseNumbers(of service: Service, among releases: [StackRelease]) -> Set<Int?> {
        let (tasks, versions) = (snapshot.tasks(ofService: service.id), snapshot.versions(ofService: service.id))
        // A task that runs between two crashes does not count.
        let crashing = Set(
            tasks.filter { $0.status.state == .failed && $0.createdAt >= release.createdAt }.map(\.specVersion))
        let serving = tasks.filter {
            $0.isServing && $0.nodeID.map(snapshot.isUp) == true && $0.runningFirstStart == nil
                && !crashing.contains($0.specVersion)
        }
        let examples = Dictionary(serving.map { ($0.specVersion, $0) }) { first, _ in first }.values
        return Set(
            examples.map { task in
                releases.last { candidate in
                    let last = versions.last { $0.createdAt <= candidate.endedAt ?? $0.createdAt }
                    guard let last, last.specVersion == task.specVersion || task.spec.means(last.spec.effectiveTaskSpec)
                    else { return false }
                    // One that has not worked counts only for what it has written itself.
                    return candidate.state == .done
                        || last.createdAt >= candidate.createdAt && last.updateFailure == nil
                }?.number
            })
    }

    private func firstStartAdvice(isRolledBack: Bool) -> [String] {
        snapshot.services(of: release.stack).compactMap { service -> String? in
            guard let task = snapshot.unfinishedFirstStarts(of: service).first else { return nil }
            let name = service.spec.nameInStack
            if let failed = task.failedFirstStart {
                return "The data of \(name) in \(failed.place) is incomplete. "
                    + "\(failed.advice(restarting: isRolledBack ? nil : task))."
            }
            return isRolledBack && task.data?.guardsFirstStart != true
                ? nil
                : "\(name) continues its first start. Follow it with 'clusterctl service logs "
                    + "\(task.serviceName) --follow', and deploy again when it is healthy."
        }.prefix(Limits.services).map(\.self)
    }

    /// `db, web and worker`, without the stack's name.
    private func list(_ services: [String]) -> String {
        var names = services.sorted().map { String($0.after(bytes: release.stack + "_") ?? $0[...]) }
        if names.count > Limits.services + 1 {
            names = names.prefix(Limits.services) + ["\(names.count - Limits.services) more"]
        }
        let last = names.popLast() ?? ""
        return names.isEmpty ? last : "\(names.joined(separator: ", ")) and \(last)"
    }
}
