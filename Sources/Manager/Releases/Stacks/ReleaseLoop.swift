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
        /// Services whose earlier failures a successful release shows.
        static let recoveries = 5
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
                let failures: [Failure]
                do {
                    failures = try await apply(present)
                } catch let error as EngineError
                    where error.status >= 500 && error.status != 501 && attempt < Limits.retries
                {
                    throw error
                } catch let error where !(error is CancellationError) {
                    failures = [error as? Failure ?? Failure((error as? EngineError)?.plainMessage ?? "\(error)")]
                }
                try Task.checkCancellation()
                return try await api.update { transaction in
                    if failures.isEmpty, transaction.snapshot.underWay(release) != nil {
                        try transaction.grantNetworks(of: release)
                    }
                    try Self.end(release, failures: failures, in: &transaction)
                }
            } catch {
                Logger("releases").debug("a rollout is repeated", ["release": release.id, "error": "\(error)"])
                try? await clock.pause(for: Limits.retryPause)
            }
        }
    }

    /// Writes the objects of a release and waits for their tasks.
    ///
    /// - Returns: a failure for each service whose tasks do not run.
    private func apply(_ release: StackRelease) async throws -> [Failure] {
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
        watch.stack = release.stack
        watch.endsAtFailure =
            spec.stack.rollsBack || spec.rollsBackByDefault && api.snapshot.releases(of: release.stack).inForce != nil
        // A service that had rolled itself back is already as a rollback wants it.
        watch.isRollback = release.origin != release.number
        watch.release = release.number
        watch.mustComplete = spec.mustComplete
        watch.tolerates = { service, failure in
            guard spec.toleratesFailure(of: service) else { return false }
            report(.init("an optional service has failed: \(failure.message.lines.first ?? "")", isWarning: true))
            return true
        }
        let failures = try await watch.run(awaited)
        guard failures.isEmpty else { return failures }
        await reportRecoveries(among: awaited, in: release, engine)
        try await rollout.prune()
        // The next release removes what is left.
        try? await rollout.removeOutdatedFiles { $0.createdAt < release.createdAt }
        return []
    }

    /// Shows the log of a task that has failed before a later one ran. That one may have skipped a part of its initialization.
    private func reportRecoveries(among ids: [String], in release: StackRelease, _ engine: EngineClient) async {
        let snapshot = api.snapshot
        let recovered = ids.compactMap { id -> (name: String, task: ClusterTask)? in
            let tasks = snapshot.taskSet(ofService: id)
            let failed = tasks.filter { $0.status.state == .failed && $0.createdAt >= release.createdAt }
            guard let first = failed.min(by: { $0.createdAt < $1.createdAt }), tasks.contains(where: \.isServing),
                let service = snapshot.get(Service.self, id)
            else { return nil }
            return (service.spec.nameInStack, first)
        }
        for (name, task) in recovered.prefix(Limits.recoveries) {
            let text = FailureCause.sentence(about: task, as: name) + ". A later task runs"
            logs.add(.init(text, isWarning: true), to: release.id)
            for line in await LastWords.of(task.id, engine) { logs.add(.init("  | \(line)"), to: release.id) }
        }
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
    private static func end(_ ended: StackRelease, failures: [Failure], in transaction: inout Transaction) throws {
        guard var release = transaction.snapshot.underWay(ended) else { return }
        guard !failures.isEmpty else { return try transaction.end(release, as: .done) }
        let snapshot = transaction.snapshot
        let spec = try? snapshot.spec(of: release)
        let wording = ReleaseFailure(release: release, changed: spec?.changed ?? [], snapshot: snapshot)
        let planned = spec.flatMap { snapshot.automaticRollback(of: release, $0) }
        var outcome = planned.map { ReleaseFailure.Rollback(origin: $0.origin, isPartial: $0.spec.incomplete != nil) }
        if let spec, spec.automatic != nil {
            // Nothing is changed before the data is saved.
            let failure = wording.text(of: failures, rollback: release.data?.savedAt == nil ? nil : outcome)
            return try transaction.fail(update: release, spec, failure: failure)
        }
        let spared = planned.map { snapshot.servicesInFirstStart(despite: $0.spec) } ?? []
        outcome?.spared = spared
        outcome?.migrations = spec.map { snapshot.oneTimeServices(of: release.stack).started(by: release, $0) } ?? []
        release.successor = planned == nil ? nil : release.number + 1
        let left =
            try spec.map { try transaction.noteLeftWrites(of: $0, rollback: planned?.spec, spared: spared) } ?? []
        let failure = ([wording.text(of: failures, rollback: outcome)] + left).joined(separator: "\n")
        try transaction.end(release, as: .failed, failure: failure)
        guard var rollback = planned else { return }
        rollback.spec.spared += spared
        // The end of the release may have closed routes since the rollback was planned.
        rollback.spec.keepAllProtections(
            of: transaction.snapshot.services(of: release.stack), isAutomatic: true, undoing: spec)
        _ = try transaction.add(
            rollback.spec, by: ReleaseAuthor(name: release.author, tokenID: release.tokenID), origin: rollback.origin)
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
