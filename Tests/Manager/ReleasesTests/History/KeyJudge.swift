import HTTP
import Model

@testable import ManagerTestSupport

/// Lets the tasks of a history use the key-value store. A task can write and lock its stack's keys, which outlive every step. It can
/// neither read, change nor lock those of another stack, nor use that stack's sessions.
struct KeyJudge {
    private struct Request {
        let method: HTTPMethod
        let target: String
        var body = ""
    }

    /// What a stack's task has written last.
    private struct Written {
        let taskID: String
        let session: String
        let value: String

        var lock: String { "locks/\(taskID)" }
    }

    private static let requestsPerRound = 6

    /// How often a task has tried the keys of another stack.
    private(set) var rounds = 0
    private let api: TaskRequests
    private var random: SeededRandom
    private var written: [String: Written] = [:]
    private var count = 0

    init(_ api: TaskRequests, seed: UInt64) {
        self.api = api
        random = SeededRandom(seed: seed)
    }

    mutating func findings(for stack: String) async throws -> [StepJudge.Finding] {
        try await api.endSessions()
        var details = written.keys.sorted().filter { !api.keys(of: $0).contains("note=\(written[$0]?.value ?? "")") }
            .map { "\($0) has lost its key" }
        if let task = api.task(of: stack) {
            details += try await useOwnKeys(as: task)
            let others = written.keys.sorted().filter { $0 != stack }
            if let other = random.pick(others) { details += try await tryKeys(of: other, as: task) }
        }
        return details.map { .init(promise: "keys", detail: $0) }
    }

    private mutating func useOwnKeys(as task: TaskCaller) async throws -> [String] {
        let stack = task.owner.name
        var session = written[stack].flatMap { $0.taskID == task.taskID ? $0.session : nil }
        if session == nil {
            if let old = written[stack] { try await api.send(.put, "/v1/session/destroy/\(old.session)") }
            session = try await api.createSession(as: task)
        }
        count += 1
        let own = Written(taskID: task.taskID, session: session ?? "", value: "private-\(count)-\(stack)")
        written[stack] = own
        var details: [String] = []
        for name in ["note", "\(own.lock)?acquire=\(own.session)"] {
            let reply = try await api.send(.put, "/v1/kv/\(task.owner.prefix)\(name)", own.value, as: task)
            if reply.text != "true" { details.append("\(stack) cannot write \(name): \(reply.text)") }
        }
        return details
    }

    private mutating func tryKeys(of other: String, as task: TaskCaller) async throws -> [String] {
        guard let own = written[task.owner.name], let foreign = written[other] else { return [] }
        rounds += 1
        let before = api.keys(of: other)
        let requests = Self.requests(of: task.owner, own, for: .stack(other), foreign)
        var details: [String] = []
        for _ in 0..<Self.requestsPerRound {
            guard let request = random.pick(requests) else { continue }
            let reply = try await api.send(request.method, request.target, request.body, as: task)
            let isAllowed = request.method != .get && reply.status == 200 && reply.text != "false"
            let leaks = [KeyOwner.stack(other).prefix, foreign.value, foreign.session].contains {
                reply.status == 200 && reply.text.contains($0)
            }
            // Like Consul, the API confirms the destruction of a session that it does not know.
            if leaks || isAllowed && !request.target.contains("/destroy/") || api.keys(of: other) != before {
                details.append("\(task.owner) got \(reply) for \(request)")
            }
        }
        return details
    }

    private static func requests(of owner: KeyOwner, _ own: Written, for other: KeyOwner, _ foreign: Written)
        -> [Request]
    {
        let (note, lock) = (other.prefix + "note", other.prefix + foreign.lock)
        let reads = [
            note, note + "?raw", other.prefix + "?recurse", other.prefix + "?keys", "?recurse", "martlet/stacks/?keys",
            "\(owner.prefix)../\(other.name)/note", "\(owner.prefix)%2e%2e/\(other.name)/note",
        ]
        let puts = [
            note, other.prefix + "new?cas=0", note + "?acquire=\(own.session)", lock + "?acquire=\(own.session)",
            lock + "?release=\(foreign.session)", owner.prefix + "borrowed?acquire=\(foreign.session)",
        ]
        let operations = [("get", note), ("get-tree", "martlet/"), ("lock", note), ("delete-tree", "martlet/stacks/")]
        var requests: [Request] = reads.map { Request(method: .get, target: "/v1/kv/" + $0) }
        requests += puts.map { Request(method: .put, target: "/v1/kv/" + $0, body: "x") }
        requests += [lock, "martlet/stacks/?recurse"].map { Request(method: .delete, target: "/v1/kv/" + $0) }
        requests += ["list", "info/\(foreign.session)"].map { Request(method: .get, target: "/v1/session/" + $0) }
        requests += ["renew", "destroy"].map { Request(method: .put, target: "/v1/session/\($0)/\(foreign.session)") }
        requests += operations.map { verb, key in
            let body = #"[{"KV":{"Verb":"\#(verb)","Key":"\#(key)","Session":"\#(own.session)"}}]"#
            return Request(method: .put, target: "/v1/txn", body: body)
        }
        return requests
    }
}
