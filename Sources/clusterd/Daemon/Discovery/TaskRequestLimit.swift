import Discovery
import HTTP
import Model
import Platform
import Synchronization

/// Applies `RequestPacer` to the requests of this node's tasks.
///
/// Requests wait on the node and not on the leader, where they would hold the connections that all renewals of the node need.
final class TaskRequestLimit: Sendable {
    private let time: any TimeSource
    private let pacer = Mutex(RequestPacer())

    init(time: any TimeSource) { self.time = time }

    /// Calls the handler when the task's rate allows it.
    ///
    /// - Throws: `HTTPError` 429, but never for the renewal of a session.
    nonisolated(nonsending) func respond(
        to request: HTTPRequest, of task: TaskCaller,
        _ handler: nonisolated(nonsending) (HTTPRequest) async -> HTTPResponse
    ) async throws -> HTTPResponse {
        if RequestPacer.isKeepAlive(request) {
            let wait = pacer.withLock { $0.admitKeepAlive(of: task, now: time.monotonic) }
            if wait > .zero { try await time.sleep(for: wait) }
            return await handler(request)
        }
        var request = request
        if request.body.length == nil {
            request.body = HTTPBody(try await request.body.collect(upTo: DiscoveryAPI.transactionBytes))
        }
        let bytes = min(request.body.length ?? 0, DiscoveryAPI.transactionBytes)
        guard let wait = pacer.withLock({ $0.admit(of: task, bytes: bytes, now: time.monotonic) }) else {
            throw RequestPacer.refusal(of: task)
        }
        var responseBytes = 0
        defer { finish(task, bytes: responseBytes) }
        if wait > .zero { try await time.sleep(for: wait) }
        let response = await handler(request)
        responseBytes = response.body.length ?? 0
        return response
    }

    /// Calls the handler of a direct request, or declines the request if it would have to wait.
    func respondDirectly(to task: TaskCaller, bytes: Int, _ handler: () throws -> DirectAnswer) rethrows -> DirectAnswer
    {
        guard pacer.withLock({ $0.admit(of: task, bytes: bytes, mayWait: false, now: time.monotonic) }) != nil else {
            return .declined
        }
        var responseBytes = 0
        defer { finish(task, bytes: responseBytes) }
        let answer = try handler()
        if case .response(let response) = answer { responseBytes = response.body.length ?? 0 }
        return answer
    }

    private func finish(_ task: TaskCaller, bytes: Int) {
        pacer.withLock { $0.finish(of: task, bytes: bytes, now: time.monotonic) }
    }
}
