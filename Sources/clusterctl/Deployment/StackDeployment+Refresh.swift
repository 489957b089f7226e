import APIClient
import Compose
import Model
import Stacks

/// New builds of tags that the files have not changed.
extension StackDeployment {
    /// The deployment with the registries' answers for `Continuation.refreshed`. Asking first keeps unchanged images out of the plan.
    func askingRegistries(_ continuation: Continuation, _ session: Session) async -> StackDeployment {
        guard !continuation.refreshed.isEmpty else { return self }
        let names = continuation.refreshed.compactMap(\.name)
        let upgrade = try? await StackUpgradeCommand.plan(
            of: continuation.release.stack.name, query: [("services", names.joined(separator: ","))], session)
        session.console.warn(of: Set(upgrade?.problems ?? []).sorted())
        var deployment = self
        deployment.newerBuilds.merge(upgrade?.builds ?? [:]) { $1 }
        // The manager that gets the release asks once more, with the user's present login.
        if upgrade?.problems.isEmpty != true {
            deployment.unanswered = continuation.refreshed.filter { upgrade?.builds[$0.name ?? ""] == nil }
        }
        return deployment
    }

    /// Notes new builds in a release. Services without a digest need more, because their settings show no difference.
    func noting(
        _ builds: [String: String], in release: inout ReleaseSpec, _ changes: StackChanges, from state: StackState
    ) throws -> StackChanges {
        let reruns = release.reruns
        release.take(builds: builds)
        release.restartUnpinned(among: builds, in: state)
        // The manager then pulls the image once for all nodes.
        for name in builds.keys { release.images[name]?.needsLookup = true }
        let unpinned = unanswered.filter { $0.spec.pinnedImage.digest == nil }.map(\.name)
        let open = release.stack.services.filter { !$0.pullsAlways && unpinned.contains($0.name) }.map(\.name)
        release.unresolved = open.isEmpty ? nil : open.sorted()
        return release.reruns == reruns ? changes : try release.changes(from: state)
    }
}
