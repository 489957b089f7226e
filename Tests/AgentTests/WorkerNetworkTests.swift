import ContainerTestSupport
import Engine
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Agent

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct WorkerNetworkTests {
    /// A network on which the managers take all these tasks for ready.
    private func state(_ revision: UInt64, _ taskIDs: [String]) throws -> NetworkState {
        let endpoints = taskIDs.enumerated().map { number, id in
            Endpoint(
                taskID: id, taskName: id, serviceID: "s1", serviceName: "web", nodeID: "n1",
                tunnelAddress: IPv4Address(192, 0, 2, 1), address: IPv4Address(10, 1, 0, 3).advanced(by: number),
                isReady: true)
        }
        let network = OverlayNetwork(
            id: "app", name: "app", vni: 5000, subnet: try #require(IPv4Prefix("10.1.0.0/24")),
            gateway: IPv4Address(10, 1, 0, 1), endpoints: endpoints)
        return NetworkState(revision: revision, networks: [network])
    }

    @Test func connectionsWaitOnTheNodeOfAPreviousLeaderWithoutAManager() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, networking) = try await openWorker(node)
        let tasks = [makeTask("sleep 600", id: "led")]
        await worker.apply(AssignmentSet(sequence: 1, tasks: tasks, networkState: try state(1, [])))
        try await eventually { await taskState(worker, "led") == .running }

        // The task has no claim, and the managers still take it for the leader.
        var stale = try state(2, ["led"])
        stale.networks[0].endpoints[0].role = .leader
        stale.networks[0].services = ["s1", "s2"].map { VirtualService(id: $0, name: $0, address: nil) }
        stale.publishedPorts = [
            PublishedPort(serviceID: "s1", transport: .tcp, port: 8001, targetPort: 80),
            PublishedPort(serviceID: "s2", transport: .tcp, port: 8002, targetPort: 80),
        ]
        await worker.apply(AssignmentSet(sequence: 2, tasks: tasks, networkState: stale))
        try await eventually { networking.state.withLock { $0.revision } == 2 }
        let applied = networking.state.withLock { $0 }
        #expect(applied.networks[0].endpoints.map(\.isReady) == [false])
        #expect(applied.networks[0].services.map(\.expectsTask) == [true, nil])
        #expect(applied.publishedPorts.map(\.expectsTask) == [true, nil])
        await node.close()
    }

    @Test func anEndedTaskGetsNoTrafficWithoutAManagerAndAfterARestart() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, networking) = try await openWorker(node)
        let tasks = [makeTask("exit 1", id: "ends"), makeTask("sleep 600", id: "lasts")]
        await worker.apply(AssignmentSet(sequence: 1, tasks: tasks, networkState: try state(1, ["ends", "lasts"])))
        try await eventually { networking.ready.withLock { $0 } == ["lasts"] }
        try await eventually { await taskState(worker, "lasts") == .running }
        try await eventually { networking.sandboxes == ["lasts"] }

        await worker.apply(AssignmentSet(sequence: 2, tasks: tasks, networkState: try state(2, ["ends", "lasts"])))
        #expect(networking.ready.withLock { $0 } == ["lasts"])
        // Later changes from the managers are based on their own state.
        #expect(await worker.networks.flatMap(\.endpoints).map(\.isReady) == [true, true])

        let (_, restarted) = try await openWorker(node)
        #expect(restarted.ready.withLock { $0 } == ["lasts"])
        await node.close()
    }
}
