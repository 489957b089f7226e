import APIClient
package import Model
import Platform

/// What the releases of one stack say about its state. The oldest comes first.
extension [StackRelease] {
    /// The release whose definition is in force: the last one that worked.
    package var inForce: StackRelease? { last { $0.state == .done } }

    /// The release that edits, upgrades and restores start from. Until one has worked, the newest is all that the stack has.
    package var basis: StackRelease? { inForce ?? last }

    /// The newest release that runs or is about to.
    package var current: StackRelease? { last { $0.state == .done || $0.isUnderWay } }

    /// The last release that has deployed its whole definition.
    package var lastComplete: StackRelease? { last { $0.state == .done && $0.incomplete == nil } }

    /// The releases that have not worked, and of which parts may run. The stack is half deployed if there is one.
    package var unfinished: [StackRelease] {
        let first = inForce.map { $0.incomplete ?? $0.number } ?? 0
        return filter { release in
            let isUndone = release.state == .failed && contains { $0.number == release.successor && $0.state == .done }
            return release.number >= first && release.state != .done && release.hasBegunToWrite && !isUndone
        }
    }

    /// The warning that comes first in a step which starts from a half-deployed stack; nil for other stacks.
    package var halfDeployedNote: String? {
        guard let release = unfinished.first(where: { $0.state == .failed }) else { return nil }
        let rollback =
            lastComplete.map { ". To roll back, run 'clusterctl stack rollback \(release.stack) --to \($0.number)'" }
            ?? ""
        return
            "\(release.stack) is half deployed, because release \(release.number) has failed. This step starts from what "
            + "each service runs, and does not complete that release\(rollback)"
    }

    /// The release that a rollback returns to: the last one that worked. If that is the newest, the last one with other settings or
    /// images. After a rollback that has not worked, it is the target of that rollback.
    /// Edits of a half-deployed stack are skipped, because they have parts of the release that has failed.
    package var rollbackTarget: StackRelease? {
        guard let newest = last else { return nil }
        guard newest.state == .done else { return first { $0.number == newest.origin && $0.state == .done } ?? inForce }
        if newest.incomplete != nil, let lastComplete { return lastComplete }
        return last { $0.state == .done && $0.digest != newest.digest }
    }

    /// What a user can do about the release that is under way.
    package var waitAdvice: String {
        guard let newest = last, newest.dataRollback == nil else { return "Wait for it." }
        return rollbackTarget == nil
            ? "Wait for it, deploy a correction, or run 'clusterctl stack rm \(newest.stack)', which keeps the volumes."
            : "Wait for it, or roll back with 'clusterctl stack rollback \(newest.stack)'."
    }

    /// Whether the newest build of an image was taken back by a rollback or replaced by a promotion. Its name still stands for that build.
    ///
    /// - Parameter name: as `PinnedImage.familiarName` has it.
    package func hasWithdrawnBuild(of name: String) -> Bool {
        var seen: Set<String> = []
        let builds = flatMap { release in
            release.builtImages.filter { PinnedImage($0).familiarName == name && seen.insert($0).inserted }
                .map { (image: $0, release: release.number) }
        }
        guard let newest = builds.last else { return false }
        if contains(where: { $0.number >= newest.release && $0.reason.hasPrefix(bytes: Promotion.reason) }) {
            return true
        }
        guard inForce?.builtImages.contains(newest.image) != true else { return false }
        return contains { $0.isRollback && $0.number > newest.release }
    }

    /// Whether the stack is an installed application.
    package var followTemplate: Bool { (current ?? last)?.template != nil }
}

extension StackRelease {
    /// Whether it returns the stack to an earlier release.
    package var isRollback: Bool { origin != number }

    /// Begins the `reason` of a release by `app restore`. The name of the source follows.
    package static let appRestoreReason = "restore of "

    /// Whether it creates the stack from the archive of another one.
    package var isAppRestore: Bool { reason.hasPrefix(bytes: Self.appRestoreReason) }

    /// A release saves or fetches its data before it writes any service.
    var hasBegunToWrite: Bool { (data == nil || data?.savedAt != nil) && dataRollback?.phase != .fetching }

    /// How a user deploys the stack's source again, as an imperative clause.
    package var redeployAdvice: String {
        if template != nil { return "Run 'clusterctl app upgrade \(stack)'" }
        return source == nil ? "Run 'clusterctl stack deploy \(stack)'" : "Push a commit"
    }

    /// How a user deploys the stack's source with the newest builds of its images, as an imperative clause.
    var pullAdvice: String {
        if template != nil { return redeployAdvice }
        return source == nil
            ? "Run 'clusterctl stack deploy \(stack) --resolve-image always'"
            : "Run 'clusterctl stack rebuild \(stack) --pull'"
    }

    /// How a user repeats this release after its failure, as an imperative clause in lower case.
    package var retryAdvice: String {
        // No command repeats the return to a half-deployed state.
        if isRollback, !reason.hasPrefix(bytes: "rollback of ") {
            // Data that has returned must not be replaced a second time.
            if let dataRollback, dataRollback.phase != .done { return "run '\(dataRollbackCommand)'" }
            return "run 'clusterctl stack rollback \(stack) --to \(origin)'"
        }
        // A release does not have the arguments of these commands, which may be secret.
        switch reason.cut(byte: " ").before {
        case "edit", "env": return "repeat your 'clusterctl stack \(reason)' command"
        case Promotion.reason, "refresh":
            return "repeat your 'clusterctl staging \(reason.cut(byte: " ").before)' command"
        case "restore": return "repeat your 'clusterctl \(isAppRestore ? "app" : "backup") restore' command"
        case "upgrade" where template == nil, "update": return "run 'clusterctl stack upgrade \(stack)'"
        case "deploy" where template == nil && source == nil:
            return "run 'clusterctl stack deploy \(stack)' with the same options"
        default: return redeployAdvice.firstLowercased
        }
    }
}
