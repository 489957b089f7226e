import Access
import HTTP
import Model
import Planning
import Platform
import Store
import Synchronization

/// Calls that go on: logs that are followed, keys that are watched, queries that wait, commands that run in containers. Each is cut
/// off when its token is taken back, ends, or does not allow it any more. It also ends with the client's certificate; connections
/// of one that is taken back are closed.
final class OpenCalls: Sendable {
    private struct Call {
        let caller: Caller
        let request: HTTPRequest
        let rights: RouteRights
        let end: AsyncStream<HTTPError>.Continuation
        /// The IDs of the services that a caller with labels had access to at the beginning. The call may be about any of them.
        let services: [String]

        /// Why it must not go on; nil if it may.
        func refusal(_ known: AccessTokens?) -> HTTPError? {
            guard caller.tokenID != nil else { return nil }
            guard let known else { return OpenCalls.noManager }
            guard caller.mayGoOn(with: request, needing: rights, known) else { return OpenCalls.ended }
            guard let need = rights.need, let token = caller.tokenID.flatMap({ known.tokens[$0] }),
                Caller(token).isBoundToLabels(by: rights),
                let view = known.view(ofToken: token.id)
            else { return nil }
            let hasLost =
                !caller.isBoundToLabels(by: rights)
                || services.contains { id in
                    view.snapshot.get(Service.self, id).map { view.reaches($0, need) } == false
                }
            return hasLost ? OpenCalls.lost : nil
        }
    }

    private struct State {
        var calls: [UInt64: Call] = [:]
        var next: UInt64 = 0
    }

    fileprivate static let ended = HTTPError(
        .forbidden, "Permission denied: the token was removed or is expired, or the session has ended")

    private static let lost = HTTPError(.forbidden, "Permission denied: the caller has lost its access to a service")
    /// The error while no manager can confirm the token. Another manager takes it.
    private static let noManager = HTTPError(
        .serviceUnavailable, "this node is no longer a manager, or is stopping. Use another manager")

    private let state = Mutex(State())
    let time: any TimeSource

    init(time: any TimeSource) { self.time = time }

    /// Cuts off what would not be let in any more.
    ///
    /// - Parameter known: nil if the node is no manager any more.
    func review(_ known: AccessTokens?) {
        let calls = state.withLock { Array($0.calls.values) }
        for call in calls { if let reason = call.refusal(known) { call.end.yield(reason) } }
    }

    /// Answers a call, and holds what of it takes its time to who makes it.
    ///
    /// - Parameters:
    ///   - caller: one with a token, or whose right ends by itself.
    ///   - known: the tokens of this moment.
    func answer(
        _ request: HTTPRequest, needing rights: RouteRights, by caller: Caller,
        known: @escaping @Sendable () -> AccessTokens?, _ handler: @escaping HTTPHandler
    ) async throws -> HTTPResponse {
        let hold = Hold(calls: self, caller: caller, request: request, rights: rights, known: known)
        let response =
            Self.mayWait(request) ? try await hold.run { try await handler(request) } : try await handler(request)
        return response.held { body in try await hold.run { try await body() } }
    }

    /// Runs `body` for as long as the caller may make the call.
    ///
    /// - Throws: `HTTPError` 403 once its token does not allow it any more, 503 once the node is no manager.
    func hold(
        _ request: HTTPRequest, needing rights: RouteRights, by caller: Caller,
        known: @escaping @Sendable () -> AccessTokens?, _ body: @escaping @Sendable () async throws -> Void
    ) async throws {
        try await Hold(calls: self, caller: caller, request: request, rights: rights, known: known).run(body)
    }

    /// Consul's blocking queries.
    private static func mayWait(_ request: HTTPRequest) -> Bool {
        request.query["index"] != nil || request.query["wait"] != nil
    }

    /// One call's bound.
    private struct Hold: Sendable {
        let calls: OpenCalls
        let caller: Caller
        let request: HTTPRequest
        let rights: RouteRights
        let known: @Sendable () -> AccessTokens?

        func run<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async throws -> Value {
            let (ends, end) = AsyncStream<HTTPError>.makeStream(bufferingPolicy: .bufferingNewest(1))
            var services: [String] = []
            if caller.isBoundToLabels(by: rights), let need = rights.need,
                let view = caller.tokenID.flatMap({ known()?.view(ofToken: $0) })
            {
                services = view.snapshot.all(Service.self) { view.reaches($0, need) }.map(\.id)
            }
            let call = Call(caller: caller, request: request, rights: rights, end: end, services: services)
            let number = calls.enter(call)
            defer { calls.leave(number) }
            // It may have been taken back before anybody knew of this call.
            if let reason = call.refusal(known()) { throw reason }
            return try await withThrowingTaskGroup(of: Value.self) { group in
                group.addTask { try await body() }
                group.addTask {
                    for await reason in ends { throw reason }
                    throw CancellationError()
                }
                if let endsAt = caller.endsAt {
                    group.addTask { [time = calls.time] in
                        // In steps, because the time of day may be set.
                        while true {
                            let left = endsAt - time.wall
                            guard left > .zero else { throw caller.hasEnded }
                            try await time.sleep(for: min(left, .seconds(60)))
                        }
                    }
                }
                defer { group.cancelAll() }
                guard let value = try await group.next() else { throw CancellationError() }
                return value
            }
        }
    }

    private func enter(_ call: Call) -> UInt64 {
        state.withLock { state in
            state.next += 1
            state.calls[state.next] = call
            return state.next
        }
    }

    private func leave(_ number: UInt64) { state.withLock { $0.calls[number] = nil } }

    /// Calls that are open.
    var count: Int { state.withLock { $0.calls.count } }
}

extension Caller {
    /// Why its calls end when its time is over.
    fileprivate var hasEnded: HTTPError {
        tokenID == nil ? HTTPError(.unauthorized, "the client certificate is expired") : OpenCalls.ended
    }
}

extension AccessView {
    /// Whether the caller has what a call needs for the objects that have the labels of a service: its tasks, containers and volumes.
    fileprivate func reaches(_ service: Service, _ need: RouteRights.Need) -> Bool {
        policy?.allows(need.access, need.kind, labels: service.spec.labels ?? [:]) ?? true
    }
}
