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

    @Test func anEndedTaskGetsNoTrafficWithoutAManagerAndAfterARestart() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, networking) = try await openWorker(node)
        let tasks = [makeTask("exit 1", id: "ends"), makeTask("sleep 600", id: "lasts")]
        await worker.apply(AssignmentSet(sequence: 1, tasks: tasks, networkState: try state(1, ["ends", "lasts"])))
        try await eventually { networking.ready.withLock { $0 } == ["lasts"] }
        try await eventually { await taskState(worker, "lasts") == .running }
        try await eventually { networking.sandboxes == ["lasts"] }

        await worker.apply(AssignmentChanges(sequence: 2, networkState: try state(2, ["ends", "lasts"])))
        #expect(networking.ready.withLock { $0 } == ["lasts"])
        // Later changes from the managers are based on their own state.
        #expect(await worker.networks.flatMap(\.endpoints).map(\.isReady) == [true, true])

        let (_, restarted) = try await openWorker(node)
        #expect(restarted.ready.withLock { $0 } == ["lasts"])
        await node.close()
    }
}
