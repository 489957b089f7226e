package import APIClient
import Compose
import HTTP
package import Model

/// A release with what it keeps of the running stack, and what its user must know of that.
package struct Continuation {
    package var release: ReleaseSpec
    /// Warnings that come before all else: that the stack is half deployed, and where its databases are published.
    package var notes: [String] = []
    /// See `ReleaseSpec.hazards`.
    package var hazards: [String] = []
    /// See `ReleaseSpec.changesSetBack`.
    package var setBack: [String] = []
    /// See `ReleaseSpec.servicesToRefresh`.
    package var refreshed: [Service] = []
}

extension EngineClient {
    /// The path of a stack's releases.
    package static func releases(of stack: String) -> [String] { ["cluster", "stacks", stack, "releases"] }

    /// The releases of a stack that the caller may see, the oldest first.
    package func releases(of stack: String) async throws -> [StackRelease] {
        try await fetch([StackRelease].self, Self.releases(of: stack))
    }

    /// The commit that a stack runs or is about to run. A new staging stack starts with that of production.
    package func runningCommit(of stack: String) async throws -> StackRelease.Source? {
        var all = try await releases(of: stack)
        if all.isEmpty, let production = try await settings(of: stack).stack.staging?.production {
            all = try await releases(of: production)
        }
        return (all.current ?? all.last)?.source
    }

    /// The source of a release; nil if the managers keep none.
    package func source(of release: StackRelease) async throws -> StackSource? {
        guard release.sourceID != nil else { return nil }
        return try await fetch(StackSource.self, Self.releases(of: release.stack) + ["\(release.number)", "source"])
    }

    /// Completes a release with what it keeps of the running stack. Plans and deployments both begin with this.
    package func continuation(of given: ReleaseSpec) async throws -> Continuation {
        var result = Continuation(release: given)
        try await result.release.stack.keepUpdatedImages(self)
        var state = try await StackState.load(self)
        let present = state.services(of: given.stack.name)
        if present.isEmpty { try given.stack.checkSupport() }
        let basis = try await basis(of: given.stack.name)
        if let basis, given.keepsChanges == true {
            let doubtful = basis.touched.union(basis.spec.spared)
            state.tasks = try await taskHistory(of: present.filter { doubtful.contains($0.name ?? "") })
            result.notes = [basis.releases.halfDeployedNote].compactMap(\.self)
        }
        result.notes += result.release.stack.keepOpenDatabasePorts(of: present)
        try result.release.continuing(basis, in: state)
        if let basis, given.keepsChanges != true {
            result.setBack = try result.release.changesSetBack(since: basis, in: state)
        }
        result.refreshed = result.release.servicesToRefresh(after: basis, in: state)
        result.hazards = await hazards(of: result.release, over: present)
        return result
    }

    /// See `ReleaseSpec.hazards`.
    package func hazards(of release: ReleaseSpec, over present: [Service], returnsData: Bool? = nil) async -> [String] {
        let all = [true, false].map { release.hazards(over: present, readsTraefikLabels: $0, returnsData: returnsData) }
        guard all[0] != all[1] else { return all[0] }
        return all[(try? await settings(of: release.stack.name).readsTraefikLabels) == true ? 0 : 1]
    }

    /// The settings of a release.
    package func spec(of release: StackRelease) async throws -> ReleaseSpec {
        try await fetch(ReleaseSpec.self, Self.releases(of: release.stack) + ["\(release.number)", "spec"])
    }
}

extension Stack {
    /// Refuses a stack that would send traffic or data elsewhere than its files say.
    fileprivate func checkSupport() throws(Failure) {
        let diverting = notices.filter(\.divertsData)
        guard !diverting.isEmpty, !ignoresUnsupported else { return }
        throw Failure(
            Notice.summary(of: diverting).joined(separator: "\n"),
            hint:
                "Traffic or data would not go where the Compose files specify, so nothing was deployed. "
                + "To deploy without these settings, use --ignore-unsupported, or add 'x-martlet: "
                + "{ignore_unsupported: true}' to the file.")
    }
}
