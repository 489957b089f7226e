import APIClient
import Compose
import ControlAPI
import Model
import Planning
import Platform
import Stacks
import Store

/// The leader's loop that rolls out the releases that are under way, one at a time for each stack.
///
/// The state alone says what is left to do, so a new leader goes on where the former one stopped. Once a release has ended, nothing
/// acts on it: later changes by hand stay.
struct ReleaseLoop: Sendable {
    private enum Limits {
        /// After an error of the managers themselves, such as a full disk.
        static let retryPause: Duration = .seconds(1)
        static let retries = 60
        static let failureCharacters = 8_000
        /// Failed services that a release names.
        static let failures = 5
        static let rollbackInterval: Duration = .milliseconds(100)
    }

    /// The job of one release. A stack that was removed counts from 1 again, so the ID alone is not enough.
    private struct Rollout: Hashable {
        let releaseID: String
        let since: Timestamp

        init(of release: StackRelease) {
            releaseID = release.id
            since = release.createdAt
        }
    }

    let api: ClusterAPI
    let clock: any TimeSource
    let logs: RolloutLogs

    /// Runs until the term ends.
    func run() async {
        let rollouts = KeyedJobs<Rollout>()
        defer { rollouts.cancelAll() }
        await ControlLoop(to: "roll out releases", on: clock).run(watching: [StackRelease.self], in: api.store) {
            let snapshot = api.snapshot
            let releases = snapshot.indexed(StackRelease.self, by: ReleaseIndex.underWay, ReleaseIndex.underWay)
            let wanted = Set(releases.map(Rollout.init))
            let replaced = rollouts.cancel { !wanted.contains($0) }
            logs.keep { snapshot.has(StackRelease.self, $0) }
            for release in releases { rollouts.start(Rollout(of: release), after: replaced) { await rollOut(release) } }
            return nil
        }
    }

    /// Brings a release to its end, unless the task is cancelled or the release is replaced.
    private func rollOut(_ release: StackRelease) async {
        var attempt = 0
        while !Task.isCancelled, let present = api.snapshot.underWay(release) {
            attempt += 1
            do {
                let failure: String?
                do {
                    failure = try await apply(present)
                } catch let error as EngineError
                    where error.status >= 500 && error.status != 501 && attempt < Limits.retries
                {
                    throw error
                } catch let error where !(error is CancellationError) {
                    failure = (error as? EngineError)?.plainMessage ?? "\(error)"
                }
                try Task.checkCancellation()
                return try await api.update { try Self.end(release, failure: failure, in: &$0) }
            } catch {
                Logger("releases").debug("a rollout is repeated", ["release": release.id, "error": "\(error)"])
                try? await clock.pause(for: Limits.retryPause)
            }
        }
    }

    /// Writes the objects of a release and waits for their tasks.
    ///
    /// - Returns: why tasks do not run; nil if all do.
    private func apply(_ release: StackRelease) async throws -> String? {
        let spec = try api.snapshot.spec(of: release)
        let engine = EngineClient(api, as: ReleaseAuthor(name: release.author, tokenID: release.tokenID)) { [api] in
            api.snapshot.underWay(release) != nil
        }
        let report = { @Sendable [logs] (line: ReleaseProgress.Line) in logs.add(line, to: release.id) }
        var rollout = StackRollout(spec, engine, clock: clock, report: report)
        var awaited = release.awaited ?? []
        if release.state == .applying {
            if let data = release.data, data.savedAt == nil {
                try await ReleaseSaver(release: release, spec: spec, api: api, clock: clock, report: report).run()
            }
            try await PreviewCopier(release: release, stack: spec.stack, api: api, clock: clock, report: report).run()
            try await restoreData(of: release, within: spec.timeout ?? ConvergenceWatch.defaultTimeout)
            awaited = try await rollout.run(prunesFirst: release.dataRollback != nil)
            try await api.change(release) { present, transaction in
                present.state = .settling
                present.awaited = awaited
                try DataRollbackStep.startRest(of: present, in: &transaction)
            }
        }
        var watch = ConvergenceWatch(engine, clock: clock, timeout: spec.timeout)
        (watch.stack, watch.endsAtFailure) = (release.stack, spec.stack.rollsBack)
        // A service that had rolled itself back is already as a rollback wants it.
        watch.isRollback = release.origin != release.number
        watch.hasEarlierRelease = release.number > 1
        watch.tolerates = { service, failure in
            guard spec.toleratesFailure(of: service) else { return false }
            report(.init("the optional service \(failure.message.lines.first ?? "")", isWarning: true))
            return true
        }
        let failures = try await watch.run(awaited)
        guard failures.isEmpty else {
            // The hints are for a stack that stays as it is.
            let texts = failures.prefix(Limits.failures).map { spec.stack.rollsBack ? $0.message : $0.description }
            let rest = failures.count > texts.count ? ["\(failures.count - texts.count) more services have failed"] : []
            return (texts + rest).joined(separator: "\n")
        }
        try await rollout.prune()
        // The next release removes what is left.
        try? await rollout.removeOutdatedFiles { $0.createdAt < release.createdAt }
        return nil
    }

    /// Returns at once unless the release is a rollback with data.
    private func restoreData(of release: StackRelease, within timeout: Duration) async throws {
        var lastLine = ""
        while let phase = api.snapshot.underWay(release)?.dataRollback?.phase, phase != .done {
            let line = try await api.change(release, DataRollbackStep(timeout: timeout).run)
            if line != lastLine { logs.add(.init(line, isProgress: true), to: release.id) }
            lastLine = line
            try await clock.pause(for: Limits.rollbackInterval)
        }
    }

    /// Ends a release. If it has failed and asks for a rollback, that is the next release.
    private static func end(_ ended: StackRelease, failure: String?, in transaction: inout Transaction) throws {
        guard var release = transaction.snapshot.underWay(ended) else { return }
        guard let failure = failure.map({ String($0.prefix(Limits.failureCharacters)) }) else {
            return try transaction.end(release, as: .done)
        }
        let snapshot = transaction.snapshot
        let spec = try? snapshot.spec(of: release)
        if let spec, spec.automatic != nil { return try transaction.fail(update: release, spec, failure: failure) }
        let rollback = spec.flatMap { snapshot.automaticRollback(of: release, $0) }
        release.successor = rollback == nil ? nil : release.number + 1
        try transaction.end(release, as: .failed, failure: failure)
        if let rollback {
            _ = try transaction.add(
                rollback.spec, by: ReleaseAuthor(name: release.author, tokenID: release.tokenID),
                origin: rollback.origin)
        }
    }
}

extension Snapshot {
    /// The release as it is now; nil if it has ended or is gone.
    fileprivate func underWay(_ release: StackRelease) -> StackRelease? {
        get(StackRelease.self, release.id).flatMap { $0.isUnderWay && $0.createdAt == release.createdAt ? $0 : nil }
    }
}

extension ClusterAPI {
    /// Changes a release that is under way.
    ///
    /// - Throws: `CancellationError` if it has ended, a `Refusal` of `body`, or `EngineError` 503 if the managers cannot write.
    @discardableResult
    func change<Value>(_ release: StackRelease, _ body: (inout StackRelease, inout Transaction) throws -> Value)
        async throws -> Value
    {
        do {
            return try await update { transaction in
                guard let former = transaction.snapshot.underWay(release) else { throw CancellationError() }
                var changed = former
                let value = try body(&changed, &transaction)
                if changed != former { try transaction.put(changed) }
                return value
            }
        } catch let error where !(error is Refusal || error is CancellationError) {
            throw EngineError(status: 503, message: "\(error)")
        }
    }
}
