package import HTTP
package import Model
import Platform

/// Limits the rate of the requests that tasks send to their node, with a token bucket for each task. Pure.
///
/// The active tasks of a stack get equal parts of its rate, so one that loops does not delay the others. A request above the rate waits, and is
/// refused only if its task sends many at once. Requests that keep a session alive have a bucket of their own, and are never refused.
package struct RequestPacer: Sendable {
    enum Limits {
        /// A task that was idle may send the requests of this time at once.
        static let burst: Duration = .seconds(2)
        /// The most that one request or one response costs. A client that sends one request at a time is therefore never refused.
        static let cost: Duration = .seconds(1)
        static let wait: Duration = cost * 2
        /// Far below the shortest TTL of a session, which is 10 s.
        static let keepAliveWait: Duration = .seconds(1)
        /// Open requests of one task. The other connections of its sandbox remain for renewals.
        static let open = 192
        /// A task that has sent nothing for this time leaves its part to the others.
        static let idle: Duration = .seconds(10)
        /// Each of these in the body of a request counts as one more request. They are written to every manager's disk.
        static let requestBytes = 4 << 10
        /// Each of these in a response counts as one more request.
        static let responseBytes = 64 << 10
    }

    /// A bucket is stored as the monotonic time at which it is full again.
    private struct Account {
        var fullAt: Duration = .zero
        var keepAlivesFullAt: Duration = .zero
        var open = 0
        /// The tasks that shared the rate at its last request.
        var sharers = 1
    }

    /// By task ID.
    private var stacks: [KeyOwner: [String: Account]] = [:]
    private var nextSweep: Duration = .zero

    package init() {}

    /// Whether a request renews a session, or reports to a check on which a session may depend.
    package static func isKeepAlive(_ request: HTTPRequest) -> Bool {
        request.method == .put
            && ["/v1/session/renew/", "/v1/agent/check/pass/", "/v1/agent/check/update/"].contains {
                request.path.hasPrefix(bytes: $0)
            }
    }

    /// Counts a request that `isKeepAlive`, and returns how long it waits.
    package mutating func admitKeepAlive(of task: TaskCaller, now: Duration) -> Duration {
        let rate = max(task.limits[.requests], DiscoveryLimits.Kind.requests.standard)
        return change(task, now: now) { account in
            let start = min(max(account.keepAlivesFullAt, now), now + Limits.burst + Limits.keepAliveWait)
            account.keepAlivesFullAt = start + .seconds(1) / rate
            return max(.zero, start - now - Limits.burst)
        }
    }

    /// Counts any other request. `finish` must follow unless it returns nil.
    ///
    /// - Parameters:
    ///   - bytes: the size of its body.
    ///   - mayWait: false admits it only if it need not wait.
    /// - Returns: how long it waits; nil if it is refused.
    package mutating func admit(of task: TaskCaller, bytes: Int, mayWait: Bool = true, now: Duration) -> Duration? {
        change(task, now: now) { account in
            let wait = max(.zero, account.fullAt - now - Limits.burst)
            guard wait <= (mayWait ? Limits.wait : .zero), account.open < Limits.open else { return nil }
            account.open += 1
            account.fullAt = max(account.fullAt, now) + Self.cost(1 + bytes / Limits.requestBytes, task, account)
            return wait
        }
    }

    /// Ends a request that was admitted.
    ///
    /// - Parameter bytes: the size of its response.
    package mutating func finish(of task: TaskCaller, bytes: Int, now: Duration) {
        change(task, now: now) { account in
            account.open -= 1
            account.fullAt = max(account.fullAt, now) + Self.cost(bytes / Limits.responseBytes, task, account)
        }
    }

    /// The response to a request that `admit` has refused.
    package static func refusal(of task: TaskCaller) -> HTTPError {
        HTTPError(
            .tooManyRequests,
            "rate limit exceeded: the \(task.owner) may send \(task.limits[.requests]) requests per second on each node, and a task "
                + "may have \(Limits.open) open. Send fewer at once, and watch a prefix instead of many keys. "
                + task.advice(toRaise: .requests),
            headers: ["Retry-After": "1"])
    }

    private static func cost(_ requests: Int, _ task: TaskCaller, _ account: Account) -> Duration {
        min(Limits.cost, .seconds(requests) * account.sharers / task.limits[.requests])
    }

    private mutating func change<Value>(_ task: TaskCaller, now: Duration, _ body: (inout Account) -> Value) -> Value {
        if now >= nextSweep { forgetIdleTasks(now: now) }
        let sharers = stacks[task.owner]?.count ?? 1
        func update(_ account: inout Account) -> Value {
            account.sharers = sharers
            return body(&account)
        }
        return update(&stacks[task.owner, default: [:]][task.taskID, default: Account()])
    }

    private mutating func forgetIdleTasks(now: Duration) {
        nextSweep = now + Limits.idle
        stacks = stacks.mapValues { tasks in
            tasks.filter { $1.open > 0 || max($1.fullAt, $1.keepAlivesFullAt) + Limits.idle > now }
        }.filter { !$1.isEmpty }
    }
}
