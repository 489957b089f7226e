import Agent
import Discovery
import Glibc
import HTTP
import Model
import Platform
import Synchronization

/// Serves the Consul HTTP API on 127.0.0.1 in the sandboxes of tasks.
///
/// A token is valid only on the socket of its own sandbox. The tasks of a group share a socket, and their tokens tell them apart.
final class TaskSockets: TaskDiscovery {
    private enum Limits {
        /// Per sandbox. Each blocking query holds a connection.
        static let connections = 256
        /// For requests that are in progress when a socket closes.
        static let shutdown: Duration = .milliseconds(100)
    }

    private struct Sandbox {
        let path: String
        let server: HTTPServer
        let callers: Callers
    }

    /// The tasks of one sandbox, and the handler of their requests.
    private final class Callers: DirectHandler {
        let node: DiscoveryNode
        let tasks = Mutex<[(token: [UInt8], task: TaskCaller)]>([])

        init(node: DiscoveryNode) { self.node = node }

        func serves(target: String) -> Bool { node.serves(target: target) }

        func respondDirectly(to request: HTTPRequest, body: [UInt8], reply: @escaping DirectAnswer.Reply)
            -> DirectAnswer
        {
            task(of: request).map { node.respondDirectly(to: request, of: $0, body: body, reply: reply) } ?? .declined
        }

        nonisolated(nonsending) func respond(to request: HTTPRequest) async -> HTTPResponse {
            guard let task = task(of: request) else { return node.failure(TaskSockets.wrongToken) }
            return await node.respond(onSocket: request, of: task)
        }

        func has(_ taskID: String) -> Bool { tasks.withLock { $0.contains { $0.task.taskID == taskID } } }

        private func task(of request: HTTPRequest) -> TaskCaller? {
            guard let token = DiscoveryAPI.token(of: request).map({ Array($0.utf8) }) else {
                return TokenlessRequests.contains(request) ? tasks.withLock { $0.count == 1 ? $0[0].task : nil } : nil
            }
            return tasks.withLock { $0.first { Digest.constantTimeEqual($0.token, token) }?.task }
        }
    }

    /// The first words are Consul's, and clients look for them.
    private static let wrongToken = HTTPError(
        .forbidden, "ACL not found: send the value of \(DiscoveryLabel.tokenVariable) in the header X-Consul-Token")

    private let node: DiscoveryNode
    private let workers: LoopPool?
    /// The sandboxes by the inode of their network namespace. A task that restarts has a new namespace at the same path.
    private let sandboxes = Mutex<[UInt64: Sandbox]>([:])

    /// - Parameter workers: serve the connections; the node's loop if nil.
    init(node: DiscoveryNode, workers: LoopPool? = nil) {
        self.node = node
        self.workers = workers
    }

    func open(for task: TaskCaller, token: String, in path: String) async throws {
        var status = stat()
        try checked(stat(path, &status), "stat", path)
        let inode = UInt64(status.st_ino)
        try await NetworkNamespace.open(path).perform { [self] in
            try sandboxes.withLock { sandboxes in
                let sandbox = try sandboxes[inode] ?? listen(in: path)
                sandboxes[inode] = sandbox
                sandbox.callers.tasks.withLock { tasks in
                    tasks.removeAll { $0.task.taskID == task.taskID }
                    tasks.append((Array(token.utf8), task))
                }
            }
        }
    }

    func close(_ taskID: String) async {
        let unused = sandboxes.withLock { sandboxes in
            var unused: [HTTPServer] = []
            for (inode, sandbox) in sandboxes where sandbox.callers.has(taskID) {
                let isEmpty = sandbox.callers.tasks.withLock { tasks in
                    tasks.removeAll { $0.task.taskID == taskID }
                    return tasks.isEmpty
                }
                guard isEmpty else { continue }
                unused.append(sandbox.server)
                sandboxes[inode] = nil
            }
            return unused
        }
        for server in unused { await server.shutdown(within: .zero) }
    }

    /// Closes all sockets because the daemon stops. The tasks keep their tokens.
    func stop() async {
        let servers = sandboxes.withLock { $0.values.map(\.server) }
        await withTaskGroup(of: Void.self) { group in
            for server in servers { group.addTask { await server.shutdown(within: Limits.shutdown) } }
        }
    }

    /// The path of the network namespace of a task that is served here; nil once it has exited.
    func namespacePath(of taskID: String) -> String? {
        sandboxes.withLock { $0.values.first { $0.callers.has(taskID) }?.path }
    }

    /// Runs on a thread in the sandbox's network namespace.
    private func listen(in path: String) throws -> Sandbox {
        let callers = Callers(node: node)
        var limits = HTTPLimits()
        limits.connections = Limits.connections
        let server = HTTPServer(
            loop: node.loop, workers: workers, limits: limits, direct: callers,
            render: { DiscoveryAPI.failure($0, knowsLeader: false) }, handler: { await callers.respond(to: $0) })
        try server.listen(on: .ipv4(.loopback, DiscoveryLabel.port))
        return Sandbox(path: path, server: server, callers: callers)
    }
}
