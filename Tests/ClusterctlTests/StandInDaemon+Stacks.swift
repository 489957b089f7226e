import Compose
import HTTP
import Model
import Platform
import Stacks
import Synchronization

@testable import APIClient
@testable import clusterctl

/// Its stacks. It rolls a release out with the leader's code, but stores no history and no settings.
extension StandInDaemon {
    func addStacks(_ router: inout Router) {
        router.get("/cluster/volumes") { _ in try .json([VolumeSummary]()) }
        router.get("/cluster/stacks") { _ in try .json([StackRelease]()) }
        router.get("/cluster/stacks/{name}/releases") { _ in try .json([StackRelease]()) }
        router.post("/cluster/stacks/{name}/releases") { [unowned self] request in
            try .json(await apply(try await request.decode(ReleaseSpec.self, upTo: 1 << 20)))
        }
        router.get("/cluster/stacks/{name}/releases/{number}") { [unowned self] _ in try .json(await settle()) }
        router.get("/cluster/stacks/{name}/settings") { request in
            let stack = StackSettings(of: try request.capture("name"), at: .zero)
            return try .json(PushSettings(stack: stack, cluster: GitSettings(at: .zero)))
        }
        router.get("/cluster/stacks/{name}/keys") { _ in try .json(["Keys": 0]) }
        router.post("/cluster/stacks/{name}/images/look") { _ in try .json([NewerImages]()) }
        router.delete("/cluster/stacks/{name}") { _ in
            throw HTTPError(.notFound, "the stack has no releases and no settings")
        }
    }

    private func ownEngine() throws -> EngineClient {
        let endpoint = try Endpoint("\(address)")
        let client = try endpoint.client(nil, loop, connectTimeout: nil)
        return EngineClient(endpoint: endpoint) { try await client.send($0) }
    }

    /// Writes the objects of a release. Tasks run at once here, so it also prunes before it responds.
    private func apply(_ spec: ReleaseSpec) async throws -> ReleaseProgress {
        let (number, known) = state.withLock { state in
            ((state.release?.record.number ?? 0) + 1, Set(state.secrets.map(\.id) + state.configs.map(\.id)))
        }
        var release = StackRelease(stack: spec.stack.name, number: number, reason: "deploy", at: WallClock.now())
        let lines = Mutex<[ReleaseProgress.Line]>([])
        var rollout = StackRollout(spec, try ownEngine(), clock: SystemTime()) { line in
            lines.withLock { $0.append(line) }
        }
        do {
            release.awaited = try await rollout.run()
            try await rollout.prune()
            try await rollout.removeOutdatedFiles { known.contains($0.id) }
            release.state = .settling
        } catch {
            release.state = .failed
            release.failure = "\(error)"
        }
        state.withLock { [release] in $0.release = (release, spec.timeout) }
        return ReleaseProgress(release, lines: lines.withLock { $0 }, position: "end")
    }

    /// Waits for the tasks of the newest release.
    private func settle() async throws -> ReleaseProgress {
        guard let newest = state.withLock({ $0.release }) else { throw HTTPError(.notFound, "no release") }
        var release = newest.record
        var watch = ConvergenceWatch(try ownEngine(), clock: SystemTime(), timeout: newest.timeout)
        watch.stack = release.stack
        release.failure = try await watch.run(release.awaited ?? []).first?.description
        release.state = release.failure == nil ? .done : .failed
        return ReleaseProgress(release, position: "end")
    }
}
