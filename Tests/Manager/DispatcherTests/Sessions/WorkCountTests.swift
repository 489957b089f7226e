import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning
@testable import Reconciliation

/// Counts the work of a leader with its real control plane and dispatcher. Unlike times, counts do not depend on the machine.
@Suite(.timeLimit(.minutes(15))) struct WorkCountTests {
    @Test func joinAndTaskTakeTheSameEntriesAndMessagesInATenTimesLargerCluster() async throws {
        let small = try await CountedLeader(nodes: 40, services: 2).measure()
        let large = try await CountedLeader(nodes: 400, services: 20).measure()
        check("entries of a join", small.join.entries, large.join.entries, count: 3, bytes: 3_500)
        // The registration, the session, the volume orders, the sites and the assignments.
        check("messages of a join", small.join.messages, large.join.messages, count: 5, bytes: 8_000)
        check("entries of a task", small.task.entries, large.task.entries, count: 2, bytes: 3_000)
        check("messages of a task", small.task.messages, large.task.messages, count: 2, bytes: 2_000)
    }

    private func check(_ subject: String, _ small: [Int], _ large: [Int], count: Int, bytes: Int) {
        let measured: Comment = "bytes of the \(subject): \(small), and \(large) in the larger cluster"
        let (smallBytes, largeBytes) = (small.reduce(0, +), large.reduce(0, +))
        #expect(large.count <= count && largeBytes <= bytes, measured)
        #expect(large.count == small.count, measured)
        // Revisions and addresses have more digits.
        #expect(abs(largeBytes - smallBytes) <= smallBytes / 20, measured)
    }
}

/// The sizes of Raft entries, and of the messages between the leader and all agents, in bytes.
private struct Work {
    var entries: [Int] = []
    var messages: [Int] = []
}

/// A leader whose proposals and messages are counted. Each step waits for the former one, so that no batch depends on timing.
private final class CountedLeader: Proposer {
    private struct Link: DispatchConnection {
        let agent = TestLink()
        let leader: CountedLeader

        func send(_ message: ManagerMessage) async throws {
            let bytes = try message.bytes() ?? JSON.encode(message)
            leader.work.withLock { $0.messages.append(bytes.count) }
            try await agent.send(message)
        }

        func receive() async throws -> AgentMessage? {
            guard let message = try await agent.receive() else { return nil }
            let bytes = try message.bytes() ?? JSON.encode(message)
            leader.work.withLock { $0.messages.append(bytes.count) }
            return message
        }

        func close() { agent.close() }
    }

    private let cluster: TestCluster
    private let nodeIDs: [String]
    private let work = Mutex(Work())

    init(nodes: Int, services: Int) async throws {
        let cluster = try await TestCluster()
        let nodeIDs = (0..<nodes).map { "n\(1_000 + $0)" }
        for id in nodeIDs {
            try await cluster.addNode(id)
        }
        for number in 0..<services { try await cluster.addService("other\(number)") }
        self.cluster = cluster
        self.nodeIDs = nodeIDs
    }

    func propose(_ command: [UInt8]) async throws -> [UInt8] {
        work.withLock { $0.entries.append(command.count) }
        return try await cluster.proposer.propose(command)
    }

    /// Joins a node and runs a task on it, while a tenth of the other nodes are connected.
    func measure() async throws -> (join: Work, task: Work) {
        let controlPlane = ControlPlane(
            store: cluster.store, proposer: self, clock: cluster.time, identifiers: RandomIdentifiers())
        let dispatcher = Dispatcher(
            store: cluster.store, proposer: self, clock: cluster.time, members: cluster.members, logs: LogBroker())
        let loops = [Task { await controlPlane.run() }, Task { await dispatcher.run() }]
        defer { for loop in loops { loop.cancel() } }
        try await settle(dispatcher)
        for id in nodeIDs.prefix(nodeIDs.count / 10) { _ = try await register(id, at: dispatcher) }
        try await settle(dispatcher)
        _ = takeWork()

        try await Admission(store: cluster.store, proposer: self, clock: cluster.time).admit(
            Joiner(
                nodeID: "new", role: .worker, description: TestCluster.description("new"), availability: .active,
                address: "192.0.2.1:2377", dataPathAddress: "192.0.2.1"))
        try await settle(dispatcher)
        let agent = try await register("new", at: dispatcher)
        try await settle(dispatcher)
        let join = takeWork()
        try #require(join.entries.count >= 3, "admission, ingress network and registration: \(join)")

        var template = TaskSpec(containerSpec: ContainerSpec(image: "bb:1"))
        template.placement = Placement(constraints: ["node.id==new"])
        let spec = ServiceSpec(name: "web", taskTemplate: template, mode: .replicated(1))
        // The entry of the service itself is not counted.
        try await cluster.write { try $0.put(Service(id: "web", createdAt: start, spec: spec)) }
        let changes = await agent.changes()
        let task = try #require(changes?.updatedTasks.first)
        try await settle(dispatcher)
        agent.report(task.id, .running)
        try await eventually { cluster.state(of: task.id) == .running }
        try await settle(dispatcher)
        return (join, takeWork())
    }

    private func takeWork() -> Work { work.withLock { exchange(&$0, with: Work()) } }

    /// Returns once the agent has its first assignments.
    private func register(_ nodeID: String, at dispatcher: Dispatcher) async throws -> TestLink {
        let link = Link(leader: self)
        // Ends with the link, which the dispatcher closes at its end.
        Task {
            try? await dispatcher.serve(link, nodeID: nodeID)
            link.close()
        }
        link.agent.register(nodeID)
        _ = try #require(await link.agent.assignments())
        return link.agent
    }

    /// Waits until the dispatcher has read the present state, and the planners have nothing more to write.
    private func settle(_ dispatcher: Dispatcher) async throws {
        try await eventually {
            let snapshot = cluster.snapshot
            guard await dispatcher.plan?.revision == snapshot.revision else { return false }
            var reconciler = Reconciler()
            let draft = reconciler.plan(
                snapshot, .all, now: cluster.time.wall, monotonic: cluster.time.monotonic,
                identifiers: RandomIdentifiers())
            return draft.transaction.isEmpty
        }
    }
}
