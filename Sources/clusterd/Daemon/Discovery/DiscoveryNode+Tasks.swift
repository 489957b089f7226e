import Access
import Discovery
import HTTP
import Model
import Platform

/// Requests of tasks. They arrive from `TaskSockets` on the task's node, and from `DiscoveryHost` on the leader.
extension DiscoveryNode {
    private enum Limits {
        /// How long a request waits for a daemon that is starting.
        static let start: Duration = .seconds(15)
        static let startPoll: Duration = .milliseconds(20)
    }

    /// Answers a request from the socket of a task of this node, whose token was checked.
    nonisolated(nonsending) func respond(onSocket request: HTTPRequest, of task: TaskCaller) async -> HTTPResponse {
        // A client's retry after a restart of the daemon must succeed.
        if !hasStarted {
            _ = try? await loop.time.poll(every: Limits.startPoll, within: Limits.start) { [self] in hasStarted }
        }
        do {
            return try await requestLimit.respond(to: request, of: task) { request in
                await audited(request, by: Caller(task)) { await respond(to: $0, of: task) }
            }
        } catch {
            return failure(error)
        }
    }

    /// Answers a task. Every request passes here on the task's node, and again on the leader if it is forwarded.
    nonisolated(nonsending) func respond(to request: HTTPRequest, of task: TaskCaller) async -> HTTPResponse {
        if let methods = DiscoveryAPI.methods(for: request) { return methods }
        do {
            let rights = try admit(request, of: task)
            var request = request
            try await Caller(task).checkTransaction(&request)
            // Only the leader makes changes for a task, so that it always knows the caller.
            if let member, !member.isLeading, !request.method.isSafe, !Self.isLocal(request) {
                guard let reach = worker.reach else { throw DiscoveryMember.noLeader }
                return try await handOn(request, of: task, by: reach)
            }
            return await respond(to: request, within: rights)
        } catch {
            return failure(error)
        }
    }

    /// Answers a plain put or read of a task on the leader, without leaving the event loop's callback.
    func respondDirectly(
        to request: HTTPRequest, of task: TaskCaller, body: [UInt8], reply: @escaping DirectAnswer.Reply
    ) -> DirectAnswer {
        guard DiscoveryAPI.isPlain(request), let member, member.isLeading, request.method == .get || !isAudited else {
            return .declined
        }
        do {
            let api = DiscoveryAPI(cluster: member, within: try admit(request, of: task))
            return try requestLimit.respondDirectly(to: task, bytes: body.count) {
                try api.respondDirectly(to: request, body: body, reply: reply)
            }
        } catch {
            return .declined
        }
    }

    /// Checks the path of a task's request. The routes check names and IDs against the returned permissions.
    ///
    /// - Throws: `HTTPError` 403.
    private func admit(_ request: HTTPRequest, of task: TaskCaller) throws(HTTPError) -> CatalogRights {
        let part = (request.path.after(bytes: "/v1/") ?? "").cut(byte: "/").before
        switch part {
        case "kv", "txn":
            do { _ = try Caller(task).catalogRights(for: request) } catch {
                throw HTTPError(
                    .forbidden,
                    "\(error.message). Use a key below \(task.owner.prefix), or grant more with the labels "
                        + "\(Label.discovery).keys.read and .write")
            }
        case "agent", "catalog", "health", "session", "status": break
        default: throw HTTPError(.forbidden, "Permission denied: tasks cannot use \(request.path.prefix(200))")
        }
        return CatalogRights(of: task)
    }
}
