import ContainerTestSupport
import DockerAPI
import Engine
import Foundation
import Glibc
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Agent

/// Sandboxes that are bare network namespaces in a folder.
final class BareNetworking: TaskNetworking {
    private let folder: String
    let applied = Mutex<[UInt64]>([])
    /// The tasks that get traffic in the last state.
    let ready = Mutex<[String]>([])
    /// The last state.
    let state = Mutex(NetworkState())
    /// The token of each call of `openDiscovery`.
    let tokens = Mutex<[String]>([])

    init(folder: String) throws {
        self.folder = folder
        try Files.createDirectories(folder)
    }

    var sandboxes: [String] { ((try? Files.list(folder)) ?? []).sorted() }

    func apply(_ state: NetworkState) async throws {
        applied.withLock { $0.append(state.revision) }
        self.state.withLock { $0 = state }
        ready.withLock { $0 = state.networks.flatMap(\.endpoints).filter(\.isReady).map(\.taskID) }
    }

    func openDiscovery(for task: TaskCaller, token: String, sandboxID: String, path: String) async throws {
        tokens.withLock { $0.append(token) }
    }

    func beginAnew() async { applied.withLock { $0.append(0) } }

    func attach(_ task: ClusterTask) async throws -> ContainerNetwork {
        let path = "\(folder)/\(task.id)"
        let namespace = NetworkNamespace.open(path)
        if !namespace.exists { _ = try NetworkNamespace.create(at: path) }
        return ContainerNetwork(
            namespacePath: path, hosts: "127.0.0.1 localhost\n", resolverConfiguration: "nameserver 127.0.0.11\n")
    }

    func detach(_ taskID: String) async throws {
        let namespace = NetworkNamespace.open("\(folder)/\(taskID)")
        if namespace.exists { try namespace.remove() }
    }

    /// By container, the networks that it is on.
    let containers = Mutex<[String: [String]]>([:])

    func connect(_ container: OverlaySandbox, as tasks: [ClusterTask]) async throws -> OverlayPlace {
        let networks = tasks.flatMap { $0.networksAttachments ?? [] }.map(\.network.spec.name)
        containers.withLock { $0[container.containerID] = networks.isEmpty ? nil : networks }
        return OverlayPlace(endpoints: tasks.flatMap { $0.endpoints() })
    }

    func sweep(keeping taskIDs: Set<String>, containers: Set<String>) async throws {
        for name in sandboxes where !taskIDs.contains(name) { try await detach(name) }
    }
}

/// A manager's end of an in-memory connection, and what connects to it.
final class FakeManager: DispatcherConnector {
    private struct State {
        var connections: [MemoryConnection] = []
        var received: [AgentMessage] = []
    }

    private let state = Mutex(State())
    private let greeting: @Sendable (AgentMessage) -> [ManagerMessage]

    /// - Parameter greeting: what is answered to each message.
    init(greeting: @escaping @Sendable (AgentMessage) -> [ManagerMessage]) { self.greeting = greeting }

    var received: [AgentMessage] { state.withLock { $0.received } }
    var registrations: [Registration] {
        received.compactMap { message in
            if case .register(let registration) = message { return registration }
            return nil
        }
    }

    func connect(to managers: [ManagerEndpoint], turn: Duration) async throws -> any DispatcherConnection {
        let connection = MemoryConnection { [self] message, feed in
            // Together: who has seen the message and says something is heard after the answer.
            state.withLock { state in
                state.received.append(message)
                for reply in greeting(message) { feed.yield(reply) }
            }
        }
        state.withLock { $0.connections.append(connection) }
        return connection
    }

    func say(_ message: ManagerMessage) { state.withLock { $0.connections.last }?.deliver(message) }

    /// The last status reported of each task.
    var statuses: [String: TaskStatus] {
        var result: [String: TaskStatus] = [:]
        for case .taskStatuses(let updates) in received {
            for update in updates { result[update.taskID] = update.status }
        }
        return result
    }

    final class MemoryConnection: DispatcherConnection {
        private let inbox: AsyncStream<ManagerMessage>
        private let feed: AsyncStream<ManagerMessage>.Continuation
        private let answer: @Sendable (AgentMessage, AsyncStream<ManagerMessage>.Continuation) -> Void

        init(answer: @escaping @Sendable (AgentMessage, AsyncStream<ManagerMessage>.Continuation) -> Void) {
            (inbox, feed) = AsyncStream.makeStream()
            self.answer = answer
        }

        func deliver(_ message: ManagerMessage) { feed.yield(message) }
        func send(_ message: AgentMessage) async throws { answer(message, feed) }
        func receive() async throws -> ManagerMessage? {
            var iterator = inbox.makeAsyncIterator()
            return await iterator.next()
        }
        func close() { feed.finish() }
    }
}

func makeTask(
    _ script: String, id: String = Identifier.random(), desired: TaskState = .running, image: String = TestImage.tag
) -> ClusterTask {
    var spec = ContainerSpec(image: image, command: ["/bin/sh", "-c", script])
    spec.stopGracePeriod = 100_000_000
    var task = ClusterTask(
        id: id, createdAt: WallClock.now(), spec: TaskSpec(containerSpec: spec), serviceID: "s1", serviceName: "web",
        slot: 1, nodeID: "n1", desiredState: desired)
    task.status = TaskStatus(timestamp: WallClock.now(), state: .assigned)
    return task
}

func openWorker(_ node: TestNode, loop: EventLoop? = nil) async throws -> (Worker, BareNetworking) {
    let networking = try BareNetworking(folder: node.folder.path + "/net")
    let worker = try await Worker.open(
        nodeID: "n1", path: node.folder.path + "/data/tasks.db", engine: node.engine, networking: networking,
        loop: loop ?? node.loop)
    return (worker, networking)
}

func taskState(_ worker: Worker, _ id: String) async -> TaskState? {
    await worker.tasks().first { $0.id == id }?.status.state
}
