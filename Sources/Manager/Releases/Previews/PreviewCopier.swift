import APIClient
import Backups
import Compose
import ControlAPI
import DataPlanning
import Discovery
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store

/// Carries out the `PreviewCopyPlan` of a release, before its services are written.
struct PreviewCopier {
    private enum Limits {
        static let rounds = Backoff(from: .milliseconds(100), to: .seconds(2))
        /// Between two lines that say what the release waits for.
        static let reminder: Duration = .seconds(30)
        /// How long a node may refuse a clone, as during a move, or take to report it.
        static let clone: Duration = .seconds(120)
    }

    let release: StackRelease
    let stack: Stack
    let api: ClusterAPI
    let clock: any TimeSource
    let report: @Sendable (ReleaseProgress.Line) -> Void

    /// Returns when all volumes have their data, and at once unless the stack is a preview with data or a staging stack in a refresh.
    ///
    /// - Throws: `Refusal` or `Failure` if a volume cannot get its data.
    func run() async throws {
        guard let parent = api.snapshot.dataSource(of: release.stack) else { return }
        // A volume that a later deployment adds to a staging stack starts empty, because nothing would anonymize its data.
        if let staging = api.snapshot.get(StackSettings.self, release.stack)?.staging {
            guard staging.isRefreshing, api.snapshot.services(of: release.stack).isEmpty else { return }
        }
        try await copyKeys(from: parent)
        var reported: Set<String> = []
        var restores: [String] = []
        var firstAttempts: [String: Duration] = [:]
        var pauses = Limits.rounds
        var lastLine = clock.monotonic
        while true {
            let plan = try await api.change(release) { _, transaction in
                try Self.checkOutcome(of: restores, in: transaction.snapshot)
                let view = try AccessView(transaction.snapshot, tokenID: release.tokenID)
                let plan = try PreviewCopyPlan(
                    of: stack, from: parent, OperationRules(view: view, now: transaction.now))
                for case .restore(let operation) in plan.steps { try transaction.put(operation) }
                return plan
            }
            for line in plan.lines where reported.insert(line).inserted { report(.init(line)) }
            for line in plan.warnings where reported.insert(line).inserted { report(.init(line, isWarning: true)) }
            guard !plan.steps.isEmpty else { return }
            for case .restore(let operation) in plan.steps { restores.append(operation.id) }
            for case .clone(let request, let nodeID) in plan.steps {
                let name = request.clones[0].name
                let since = firstAttempts[name, default: clock.monotonic]
                firstAttempts[name] = since
                try await clone(request, on: nodeID, isLastAttempt: clock.monotonic - since > Limits.clone)
            }
            if clock.monotonic - lastLine > Limits.reminder {
                lastLine = clock.monotonic
                for case .wait(let reason) in plan.steps { report(.init(reason, isProgress: true)) }
            }
            try await clock.pause(for: pauses.next())
        }
    }

    /// The preview gets the keys once, before it has services that could have changed them.
    func copyKeys(from parent: String) async throws {
        let snapshot = api.snapshot
        guard stack.services.contains(where: \.spec.usesDiscovery), snapshot.services(of: release.stack).isEmpty,
            snapshot.keyCount(of: .stack(parent)) > 0
        else { return }
        try AccessView(snapshot, tokenID: release.tokenID).checkRight(toDataOf: parent)
        try await StackKeys.transfer(from: parent, in: snapshot, to: release.stack, in: snapshot)
            .apply(to: api.store, through: api.proposer)
        report(.init("copied the keys of \(parent), without its locks"))
    }

    private static func checkOutcome(of restores: [String], in snapshot: Snapshot) throws(Refusal) {
        let operations = restores.compactMap { snapshot.get(VolumeOperation.self, $0) }
        guard let failed = operations.first(where: { $0.phase == .failed }) else { return }
        let names = failed.volumes.map(\.shortName).joined(separator: ", ")
        throw Refusal(.invalid, "the restore of \(names) has failed: \(failed.error ?? "")")
    }

    /// The node does nothing once it has the clones, so the request is repeated until the state shows them.
    private func clone(_ request: CloneRequest, on nodeID: String, isLastAttempt: Bool) async throws {
        let hostname = api.snapshot.hostname(of: nodeID)
        var cause = "it does not report them"
        do {
            let silence = Refusal(.invalid, "it does not respond")
            guard let client = api.nodeClient?(nodeID, hostname) else { throw silence }
            _ = try await withTimeLimit(Limits.clone, on: clock, orThrow: silence) {
                try await client.callNode(.post, CloneRequest.path, json: request)
            }
        } catch {
            try Task.checkCancellation()
            cause = HTTPError(describing: error).message
        }
        guard isLastAttempt else { return }
        throw Failure("\(hostname) has not cloned \(request.clones.map(\.source).joined(separator: ", ")): \(cause)")
    }
}
