import HTTP
import Model
import Platform
import Store

@testable import Daemon
@testable import Discovery
@testable import ManagerTestSupport

/// The Consul HTTP API on the leader of a test cluster, with the daemon's checks of a calling task.
final class TaskRequests: DiscoveryCluster {
    struct Reply {
        let status: Int
        let text: String
    }

    let store: Store
    let proposer: any Proposer
    let watches: WatchHub
    let sessions: SessionKeeper
    let servers: [ClusterServer] = []
    let nodeName = "m1"
    private let loop: EventLoop

    init(in cluster: TestCluster) throws {
        store = cluster.store
        proposer = cluster.proposer
        loop = try EventLoop(name: "keys")
        watches = WatchHub(store: cluster.store, loop: loop)
        sessions = SessionKeeper(store: cluster.store, proposer: cluster.proposer, time: cluster.time)
        sessions.count()
    }

    deinit { loop.stop() }

    var isLeading: Bool { true }
    var holdsLease: Bool { true }
    var knowsLeader: Bool { true }
    var lastContact: Duration { .zero }

    func confirmLeadership() async throws {}

    func forward(_ request: HTTPRequest) async throws -> HTTPResponse {
        throw HTTPError(.badGateway, "there is no other manager")
    }

    /// - Parameter task: nil for an administrator.
    @discardableResult
    func send(_ method: HTTPMethod, _ target: String, _ body: String = "", as task: TaskCaller? = nil) async throws
        -> Reply
    {
        var request = HTTPRequest(method, target, body: HTTPBody(body))
        if let task {
            do {
                if !target.hasPrefix("/v1/session/") { _ = try Caller(task).catalogRights(for: request) }
                try await Caller(task).checkTransaction(&request)
            } catch let error as HTTPError { return Reply(status: error.status.code, text: error.message) }
        }
        let rights: CatalogRights = task.map { CatalogRights(of: $0) } ?? .all
        let response = await DiscoveryAPI(cluster: self, within: rights).respond(to: request)
        let bytes = try await response.body.collect(upTo: 1 << 20)
        return Reply(status: response.status.code, text: String(decoding: bytes, as: UTF8.self))
    }

    /// Creates a session without a TTL and without a lock delay, and returns its ID.
    func createSession(behavior: String = "delete", as task: TaskCaller? = nil) async throws -> String {
        let body = #"{"Behavior":"\#(behavior)","LockDelay":"0s","Node":"m1","NodeChecks":[]}"#
        let reply = try await send(.put, "/v1/session/create", body, as: task)
        guard reply.status == 200 else { throw HTTPError(HTTPStatus(reply.status), reply.text) }
        return String(reply.text.dropFirst(#"{"ID":""#.count).dropLast(2))
    }

    /// Ends the sessions of tasks that have exited.
    func endSessions() async throws { try await sessions.endDue() }

    /// The keys of a stack as `NAME=VALUE`, with a star after those that are locked.
    func keys(of stack: String) -> [String] {
        let prefix = ArraySlice(KeyOwner.stack(stack).prefix.utf8)
        var found: [String] = []
        store.snapshot.part(KeyValueState.self).forEach(prefix: prefix) { version in
            guard !version.isDeleted else { return }
            let name = String(decoding: version.key.dropFirst(prefix.count), as: UTF8.self)
            found.append("\(name)=\(String(decoding: version.value, as: UTF8.self))\(version.isHeld ? "*" : "")")
        }
        return found
    }

    /// A running task of a stack that has the API.
    func task(of stack: String) -> TaskCaller? {
        store.snapshot.all(ClusterTask.self, where: { $0.status.state == .running }).compactMap { TaskCaller($0) }
            .first { $0.owner == .stack(stack) }
    }
}
