package import APIClient
import Compose
import Model
package import Platform

/// Releases with other variables or another override, made from the source that the managers keep.
extension EngineClient {
    /// Waits until no release of the stack is under way, because its result decides what an edit starts from.
    ///
    /// - Parameter report: gets a line if there is something to wait for.
    /// - Throws: `Failure` after `limit`.
    package func awaitReleases(
        of stack: String, within limit: Duration, on clock: any TimeSource, report: (String) -> Void = { _ in }
    ) async throws {
        let deadline = clock.monotonic + limit
        var intervals = Backoff(from: .milliseconds(20), to: .milliseconds(500))
        var reported: Int?
        while case let all = try await releases(of: stack), let release = all.last, release.isUnderWay {
            guard clock.monotonic < deadline else {
                throw Failure(
                    "release \(release.number) of \(stack) is still being rolled out, so nothing was changed",
                    hint: all.waitAdvice)
            }
            if reported != release.number { report("waiting for the end of release \(release.number) of \(stack)") }
            reported = release.number
            try await clock.pause(for: intervals.next())
        }
    }

    /// The release that changes the override or the variables of a stack from files or a push, and nothing else.
    ///
    /// - Throws: `ComposeError` for an override that does not fit the source, or `Failure`.
    package func edit(of stack: String, reason: String, _ change: (inout PushSettings) throws -> Void) async throws
        -> ReleaseSpec
    {
        // The releases are read first. The leader then refuses the edit if one has been added since.
        guard let basis = try await basis(of: stack) else { throw Failure("the stack \(stack) has no releases") }
        let stored = try await settings(of: stack)
        var settings = stored
        try change(&settings)
        guard let source = try await source(of: basis.release) else {
            let command =
                basis.release.source == nil
                ? "Deploy it from its files once more" : "Run 'clusterctl stack rebuild \(stack)'"
            throw Failure(
                "the managers do not have the source of \(stack)", hint: "\(command), and the managers will store it.")
        }
        let edited = try await EditedSource(source, of: basis, stored, self)
        // The leader also makes edits, and a large source keeps a thread busy for long.
        var release = try await runOnThread(named: "compose") { [settings] in
            try StackDefinition(again: edited.source, of: edited.former, settings: settings).release(prunes: true)
        }
        release.formerDefinitions = edited.definitions
        release.source = basis.spec.source
        release.checkout = basis.spec.checkout
        release.basis = ReleaseSpec.Basis(stored.stack, newest: basis.releases.last)
        release.reason = reason
        release.continue(as: .edit, after: basis.releases)
        return release
    }
}

/// The source that an edit changes: the one in force, with the services that only a failed release has created.
private struct EditedSource {
    var source: StackSource
    /// The release in force, with these services.
    var former: ReleaseSpec
    /// See `ReleaseSpec.formerDefinitions`.
    var definitions: [String: ServiceSpec] = [:]

    /// - Parameter settings: as they are before the edit.
    init(_ inForce: StackSource, of basis: StackBasis, _ settings: PushSettings, _ engine: EngineClient) async throws {
        source = inForce
        former = basis.spec
        guard !basis.unfinished.isEmpty,
            let plain = try? StackDefinition(again: inForce, of: former, settings: settings).stack.services
        else { return }
        let present = try await engine.services(inStack: former.stack.name).byName
        var names = Set(plain.map(\.name))
        var wider = self
        for (release, spec) in zip(basis.releases.unfinished, basis.unfinished).reversed() {
            let created = spec.stack.services.filter { present[$0.name] != nil && !names.contains($0.name) }
            guard !created.isEmpty, let failed = try? await engine.source(of: release) else { continue }
            names.formUnion(created.map(\.name))
            wider.add(created, of: spec, from: failed)
        }
        // If the two sources do not fit together, the edit cannot name these services, and leaves them alone.
        guard wider.source != source,
            let all = try? StackDefinition(again: wider.source, of: wider.former, settings: settings).stack.services
        else { return }
        self = wider
        // The addition must not count as a change of the edit, not even where it affects other services.
        let known = basis.spec.definedSpecs
        let without = Dictionary(plain.map { ($0.name, $0.spec) }) { first, _ in first }
        for service in all {
            definitions[service.name] =
                try without[service.name].flatMap {
                    try known[service.name]?.applying(changesFrom: $0, to: service.spec)
                }
                ?? service.spec
        }
    }

    private mutating func add(_ services: [StackService], of spec: ReleaseSpec, from failed: StackSource) {
        source.project = ProjectText.adding(services.map(\.key), from: failed.project, to: source.project)
        source.projectPaths = Set(source.projectPaths + failed.projectPaths).sorted()
        source.hiddenValues = Set(source.hiddenValues + failed.hiddenValues).sorted()
        former.stack.services += services
        former.stack.files += spec.stack.files
    }
}

extension EngineError {
    /// The refusal of a step whose stack has been changed since the step began.
    package static func overtaken(in stack: String) -> EngineError {
        EngineError(status: 412, message: "the stack \(stack) was changed in the meantime. Try again")
    }
}

extension Retry {
    /// Begins a step again if the leader refuses its release because another step has changed the stack first.
    package static func whileOvertaken<Value>(_ step: () async throws -> Value) async throws -> Value {
        for _ in 1..<attempts {
            do { return try await step() } catch let error as EngineError where error.status == 412 { continue }
        }
        return try await step()
    }
}
