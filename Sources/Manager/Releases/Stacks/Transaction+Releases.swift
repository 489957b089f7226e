import APIClient
import Compose
import ControlAPI
import HTTP
package import Model
import Planning
import Platform
import Stacks
import Store

/// Who makes a release.
struct ReleaseAuthor: Sendable {
    let name: String?
    /// Nil for a caller who may do everything.
    let tokenID: String?
}

/// What a release does with the data of its stack, before it writes its services.
enum ReleaseDataStep {
    case none
    case save
    case restore(DataRollbackPlan)
}

extension Snapshot {
    /// The record of a stack once a failed release has restored its variables; nil if that changes nothing or exceeds a limit.
    func settings(of stack: String, after undo: VariableUndo) -> StackSettings? {
        guard let stored = get(StackSettings.self, stack) else { return nil }
        var restored = stored
        undo.apply(to: &restored.variables, wasReleased: true)
        return restored == stored || (try? restored.validate()) == nil ? nil : restored
    }

    /// The rule for the one-time services of a stack.
    func oneTimeServices(of stack: String) -> OneTimeServices {
        let present = services(of: stack)
        return OneTimeServices(among: present, tasks: present.flatMap { tasks(ofService: $0.id) })
    }

    /// Whether parts of a release that has not worked may run in a stack.
    package func isHalfDeployed(_ stack: String) -> Bool { !releases(of: stack).unfinished.isEmpty }

    /// Refuses to start or remove anything in a stack while a rollback replaces its data.
    func refuseWhileRestoring(_ stack: String) throws(Refusal) {
        let underWay = indexed(StackRelease.self, by: ReleaseIndex.underWay, ReleaseIndex.underWay)
        guard let release = underWay.first(where: { $0.stack == stack && $0.dataRollback?.phase == .replacing }) else {
            return
        }
        throw Refusal(
            .invalid, "release \(release.number) is restoring the data of \(stack). Wait until it has finished")
    }

    /// The failed rollback that has left a stack stopped with a part of its data restored. A user who starts the services has accepted
    /// the data.
    package func rollbackWithMixedData(in stack: String) -> StackRelease? {
        guard let rollback = releases(of: stack).unfinishedDataRollback else { return nil }
        let isStarted = contains(Service.self) {
            $0.spec.stack == stack && !$0.spec.isStopped && !$0.spec.isOneTimeCommand
        }
        return isStarted ? nil : rollback
    }

    /// Refuses new work in a stack with mixed data.
    func refuseMixedData(in stack: String) throws(Refusal) {
        guard let rollback = rollbackWithMixedData(in: stack) else { return }
        throw Refusal(
            .invalid,
            "release \(rollback.number) may have restored only a part of the data of \(stack). Repeat it with "
                + "'\(rollback.dataRollbackCommand)', or accept the data with 'clusterctl stack start \(stack)'")
    }

    /// The override of a stack. That of a failed release does not count, nor that of an edit that may still fail.
    func override(of stack: String) throws -> StackOverride? {
        var releases = releases(of: stack)
        if releases.count > 1, let newest = releases.last, newest.isUnderWay, try spec(of: newest).keepsChanges == true
        {
            releases.removeLast()
        }
        return try (releases.current ?? releases.last).flatMap { try spec(of: $0).override }
    }

    /// Whether an edit of the override is under way. A release that replaced it would drop it.
    func isEditingOverride(of stack: String) throws -> Bool {
        guard let newest = releases(of: stack).last, newest.isUnderWay else { return false }
        return try spec(of: newest).override?.revision ?? 0 > override(of: stack)?.revision ?? 0
    }
}

extension Transaction {
    private static let hazardLimit = 20

    /// Adds the next release of a stack. It replaces one that is under way, and the oldest ones are removed.
    ///
    /// - Parameters:
    ///   - origin: the release whose settings a rollback has.
    ///   - data: what it does with the stack's data.
    mutating func add(
        _ spec: ReleaseSpec, by author: ReleaseAuthor, origin: Int? = nil, data: ReleaseDataStep = .none
    ) throws -> StackRelease {
        let earlier = snapshot.releases(of: spec.stack.name)
        try snapshot.refuseWhileRestoring(spec.stack.name)
        var release = StackRelease(
            stack: spec.stack.name, number: (earlier.last?.number ?? 0) + 1, reason: spec.reason, at: now)
        (release.author, release.tokenID, release.source) = (author.name, author.tokenID, spec.source)
        release.checkout = spec.checkout
        release.template = spec.template.map { String($0.summary.id.prefix(255)) }
        release.origin = origin ?? release.number
        release.incomplete = spec.incomplete
        let labels = spec.stack.services.map { $0.spec.labels ?? [:] }
        release.labels = (labels.first ?? [:]).filter { label in labels.allSatisfy { $0[label.key] == label.value } }
        let services = spec.stack.services
        release.images = Set(spec.images.values.map(\.name) + services.flatMap(\.spec.taskTemplate.mountedImages))
            .sorted()
        let built = services.filter { $0.spec.labels?[Label.built.name] != nil }
        release.builtImages = Set(built.compactMap { spec.images[$0.name]?.name }).sorted()
        release.services = Set(services.map(\.name) + spec.spared).sorted()
        release.files = spec.stack.files.map(\.spec.name)
        release.digest = try spec.digest
        release.healthyDependencies = spec.healthyDependencies
        switch data {
        case .none: try snapshot.refuseMixedData(in: release.stack)
        case .save:
            try snapshot.refuseMixedData(in: release.stack)
            release.data = ReleaseData()
        case .restore(let plan):
            release.dataRollback = try plan.begin(in: &self)
            release.dataRollback?.stoppedServiceIDs =
                earlier.unfinishedDataRollback?.dataRollback?.stoppedServiceIDs ?? []
        }
        var content = ReleaseContent(of: release, spec: try Self.stored(spec))
        // Only managers that all know these members name an owner.
        if get(StackSettings.self, release.stack)?.owner != nil {
            content.policy = try? AccessView(snapshot, tokenID: author.tokenID).policy
            release.sourceID = spec.keptSource?.id
            release.timeout = spec.timeoutNanoseconds
            let hazards = spec.hazards(in: snapshot, returnsData: origin.map { _ in release.dataRollback != nil })
            release.hazards = hazards.isEmpty ? nil : hazards.prefix(Self.hazardLimit).map { String($0.prefix(300)) }
        }
        try put(content)
        try put(release)
        for var former in earlier where former.isUnderWay {
            former.successor = release.number
            if let update = try? snapshot.spec(of: former), update.automatic != nil {
                _ = try close(update: former, update, because: "release \(release.number) has replaced the update")
            }
            try end(former, as: .replaced)
        }
        // These stay, so that a rollback and an edit are possible after any number of failures and edits.
        let needed = [
            earlier.inForce?.number, earlier.lastComplete?.number, earlier.inForce?.incomplete, spec.incomplete,
        ]
        for old in earlier.dropLast(StackRelease.limit - 1) where !needed.contains(old.number) { try remove(old) }
        return release
    }

    /// The JSON of a release without the data of its secrets and configs, which exist as objects by now.
    ///
    /// - Throws: `HTTPError` 413 if it is too large.
    static func stored(_ spec: ReleaseSpec) throws -> [UInt8] {
        var spec = spec
        for index in spec.stack.files.indices { spec.stack.files[index].spec.data = nil }
        spec.sourceContent = nil
        if spec.keptSource != nil {
            spec.template = spec.template.map { AppTemplate($0.summary, settings: "", compose: "") }
        }
        let bytes = try JSON.encode(spec)
        guard bytes.count <= ReleaseContent.limit else {
            throw HTTPError(
                .contentTooLarge,
                "the settings have \(bytes.count) bytes, and a release can have \(ReleaseContent.limit). Split the stack"
            )
        }
        return bytes
    }

    package mutating func end(_ release: StackRelease, as state: StackRelease.State, failure: String? = nil) throws {
        var release = release
        (release.state, release.failure, release.endedAt) = (state, failure, now)
        if let failure, let phase = release.dataRollback?.phase, phase != .done {
            let isMixed = phase == .replacing || snapshot.releases(of: release.stack).unfinishedDataRollback != nil
            let result =
                isMixed
                ? "The stack stays stopped, because only a part of its data may be restored" : "Nothing was changed"
            release.failure = "\(failure)\n\(result). Run '\(release.dataRollbackCommand)' again."
        }
        if state != .replaced, let note = try closeRoutes(after: release) { release.failure?.append("\n\(note)") }
        if state == .failed, let undo = (try? snapshot.spec(of: release))?.variableUndo,
            let restored = snapshot.settings(of: release.stack, after: undo)
        {
            try put(restored)
        }
        try put(release)
        if state != .replaced { try announce(release) }
        try DataRollbackStep.cancelHeld(by: release, in: &self)
    }

    /// Forgets the releases and the settings of a stack. The leader stops a release that is under way.
    ///
    /// - Parameters:
    ///   - keepsPreview: keeps the record of a copy or a preview, and lets a preview expire soon. The leader then finishes its removal if
    ///     the caller does not.
    /// - Returns: false if it had none.
    mutating func forget(stack: String, keepsPreview: Bool = false) throws -> Bool {
        try snapshot.refuseWhileRestoring(stack)
        let before = count
        for release in snapshot.releases(of: stack) { try remove(release) }
        if snapshot.dataSource(of: stack) != nil { try cancelRestores(intoPreview: stack) }
        if keepsPreview, var settings = get(StackSettings.self, stack), let end = settings.preview?.expiresAt {
            settings.preview?.expiresAt = min(end, now + .seconds(30))
            try put(settings)
            return true
        }
        // The deployers of the original have their rights to a copy only by its record.
        if keepsPreview, get(StackSettings.self, stack)?.parent != nil { return true }
        try retire(stack: stack)
        return count > before || snapshot.has(StackSettings.self, stack)
    }

    /// Notes that a user has removed a service. The stack ends with its last service. A release that is under way ends too, because
    /// it would create the service again.
    mutating func noteRemoval(of service: Service) throws {
        guard let stack = service.spec.stack, !service.spec.isOneTimeCommand else { return }
        guard let newest = snapshot.releases(of: stack).last else {
            let isEmpty = !snapshot.contains(Service.self) { $0.spec.stack == stack }
            if isEmpty, let record = get(StackSettings.self, stack), record.isBlank, record.parent == nil {
                try retire(stack: stack)
            }
            return
        }
        try snapshot.refuseWhileRestoring(stack)
        // A refresh removes all services of a staging stack, and deploys them again from its releases.
        guard
            get(StackSettings.self, stack)?.staging != nil
                || snapshot.contains(Service.self, where: { $0.spec.stack == stack && !$0.spec.isOneTimeCommand })
        else {
            // The record of a preview or a copy is needed to remove its networks and volumes.
            if get(StackSettings.self, stack)?.parent == nil { try retire(stack: stack) }
            for release in snapshot.releases(of: stack) { try remove(release) }
            return
        }
        guard newest.isUnderWay,
            try snapshot.spec(of: newest).stack.services.contains(where: { $0.name == service.name })
        else { return }
        try end(newest, as: .failed, failure: "the service \(service.name ?? service.id) was removed in the meantime")
    }

    /// Tells the receivers that take news of releases that this one has succeeded or failed.
    mutating func announce(_ release: StackRelease) throws {
        let commit = (release.source?.commit ?? release.checkout).map {
            "commit \(StackRelease.abbreviated($0, to: 12))"
        }
        let facts = [release.reason + (release.author.map { " by \($0)" } ?? ""), commit].compactMap(\.self)
        let result = release.state == .failed ? "has failed: \(release.failure?.lines.first ?? "")" : "is deployed"
        try announce(
            .releases, of: release.stack, key: release.id,
            "release \(release.number) of \(release.stack) (\(facts.joined(separator: ", "))) \(result)")
    }

    private mutating func remove(_ release: StackRelease) throws {
        try DataRollbackStep.cancelHeld(by: release, in: &self)
        delete(StackRelease.self, release.id)
        delete(ReleaseContent.self, release.id)
    }
}

extension ReleaseSpec {
    /// See `hazards(over:readsTraefikLabels:returnsData:)`.
    func hazards(in snapshot: Snapshot, returnsData: Bool? = nil) -> [String] {
        hazards(
            over: snapshot.services(of: stack.name),
            readsTraefikLabels: snapshot.proxySettings.readsTraefikLabels == true,
            returnsData: returnsData)
    }
}
