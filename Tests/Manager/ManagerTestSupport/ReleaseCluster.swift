import Compose
import HTTP
import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import APIClient
@testable import ControlAPI
@testable import Planning
@testable import Releases
@testable import Stacks

/// The leader's routes and its release loop over a state in memory. Unless its clock runs the planners, a service without replicas
/// converges at once, and one with replicas never does.
final class ReleaseCluster: Sendable {
    /// Each look at it is a millisecond later, and loops do not wait.
    private final class Clock: TimeSource {
        private let ticks = Atomic<Int64>(0)

        var nanoseconds: Int64 { ticks.add(1_000_000, ordering: .relaxed).newValue }
        var wall: Timestamp { start + .nanoseconds(nanoseconds) }
        func sleep(for duration: Duration) async throws { try await pause(for: duration) }
        func pause(for duration: Duration) async throws { try await Task.sleep(for: .milliseconds(1)) }
    }

    /// The proposer of one term. It loses the leadership at a proposal, which may still be applied.
    private struct Term: Proposer {
        let proposer: LocalProposer
        let left: Counter
        let appliesLast: Bool
        let lose: @Sendable () -> Void

        func propose(_ command: [UInt8]) async throws -> [UInt8] {
            let rest = left.value.subtract(1, ordering: .relaxed).newValue
            if rest > 0 { return try await proposer.propose(command) }
            if rest == 0, appliesLast { _ = try await proposer.propose(command) }
            lose()
            throw LocalProposer.NoQuorum()
        }
    }

    private final class Counter: Sendable {
        let value: Atomic<Int>
        init(_ count: Int) { value = Atomic(count) }
    }

    let cluster: TestCluster
    private let clock: any TimeSource

    private let nodeClient: ClusterAPI.NodeClient?

    convenience init(nodeClient: ClusterAPI.NodeClient? = nil) async throws {
        self.init(try await TestCluster(), clock: nil, nodeClient: nodeClient)
    }

    /// - Parameter clock: the clock by which releases wait; nil for one that moves a millisecond with each reading.
    init(_ cluster: TestCluster, clock: (any TimeSource)?, nodeClient: ClusterAPI.NodeClient?) {
        self.cluster = cluster
        self.clock = clock ?? Clock()
        self.nodeClient = nodeClient
    }

    var releases: [StackRelease] { cluster.snapshot.releases(of: "shop") }
    var states: [String] { releases.map { "\($0.number) \($0.state.rawValue)" } }
    var services: [String: Service] { cluster.snapshot.all(Service.self).byName }

    /// The variable `V` of each service, by its name in the files.
    var versions: [String: String] {
        Dictionary(
            uniqueKeysWithValues: services.map {
                (String($0.dropFirst(5)), $1.spec.taskTemplate.containerSpec?.env?.first ?? "")
            })
    }

    /// - Parameter configure: can give the leader a feature that works.
    func engine(as token: String? = nil, configure: (inout ClusterAPI) -> Void = { _ in }) -> EngineClient {
        var api = api(cluster.proposer)
        configure(&api)
        // No time limit for an answer of a node ends by itself.
        if nodeClient != nil { api.clock = cluster.time }
        return EngineClient(api, as: ReleaseAuthor(name: "jane", tokenID: token))
    }

    private func api(_ proposer: any Proposer) -> ClusterAPI {
        var api = ClusterAPI(store: cluster.store, proposer: proposer, operations: cluster.members) { [clock] in
            clock.wall
        }
        api.clock = clock
        api.nodeClient = nodeClient
        return api
    }

    static func spec(_ text: String) throws -> ReleaseSpec {
        let sources = ProjectSources(folder: "/work") { _ in
            nil
        } read: { path, _ in
            path == "/work/compose.yaml" ? Array(text.utf8) : nil
        }
        var spec = ReleaseSpec(
            try Stack("shop", of: try Project(.init(files: ["compose.yaml"]), from: sources), from: sources),
            prunes: true)
        spec.timeoutNanoseconds = 100_000_000
        return spec
    }

    /// Sends a Compose file as a release of the stack `shop`.
    @discardableResult
    func send(_ text: String, as token: String? = nil, digest: String? = nil) async throws -> StackRelease {
        var spec = try Self.spec(text)
        for service in spec.stack.services {
            spec.images[service.name] = .init(
                name: "web:1" + (digest.map { "@sha256:" + String(repeating: $0, count: 64) } ?? ""))
        }
        return try await engine(as: token).fetch(
            ReleaseProgress.self, EngineClient.releases(of: "shop"), method: .post, json: spec
        ).release
    }

    /// Leads until no release is under way, or until a number of proposals is used up.
    func lead(for proposals: Int = .max, appliesLast: Bool = false) async throws {
        let lost = Counter(0)
        let term = Term(proposer: cluster.proposer, left: Counter(proposals), appliesLast: appliesLast) {
            lost.value.store(1, ordering: .relaxed)
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await ReleaseLoop(api: self.api(term), clock: self.clock, logs: RolloutLogs()).run() }
            try await eventually {
                lost.value.load(ordering: .relaxed) == 1
                    || !cluster.snapshot.contains(StackRelease.self, where: \.isUnderWay)
            }
            group.cancelAll()
        }
    }

    func deploy(_ text: String, as token: String? = nil, digest: String? = nil) async throws {
        try await send(text, as: token, digest: digest)
        try await lead()
    }

    /// Removes a service as a user does.
    func remove(_ service: String) async throws {
        _ = try await api(cluster.proposer).router().respond(to: HTTPRequest(.delete, "/services/\(service)"))
    }

    func addToken(_ name: String) async throws {
        let policy = AccessPolicy(rules: [.init(kind: .any, access: .write, labels: ["team=\(name)"])])
        try await cluster.write {
            try $0.put(AccessToken(id: name, createdAt: start, name: name, hash: name, policy: policy))
        }
    }
}
