import Model
import Platform
import TestSupport
import Testing

@Suite struct BinaryMessageTests {
    private static let time = Timestamp(seconds: 1_800_000_000, nanoseconds: 5)
    private static let task = ClusterTask(
        id: "t", createdAt: time, spec: TaskSpec(containerSpec: ContainerSpec(image: "a:1")), serviceID: "s",
        serviceName: "web", slot: 1)

    private func check<Message: Equatable>(
        _ message: Message, _ encode: () throws -> [UInt8]?, _ decode: ([UInt8]) throws -> Message
    ) throws {
        let whole = try #require(try encode())
        #expect(try decode(whole) == message)
        #expect((try? decode(whole + [0])) == nil)
        #expect(whole.indices.allSatisfy { (try? decode(Array(whole[..<$0]))) == nil })
        var random = Seeded(80)
        for _ in 0..<500 {
            var bytes = whole
            bytes[Int.random(in: bytes.indices, using: &random)] = UInt8.random(in: 0...255, using: &random)
            _ = try? decode(bytes)
        }
    }

    @Test func messagesOfAgentsAreReadBackAndDamageIsSurvived() throws {
        let statuses = [Self.task.status, TaskStatus(timestamp: Self.time, state: .failed, error: "ä")]
        let messages: [AgentMessage] = [
            .heartbeat(sessionID: "s"), .heartbeat(sessionID: "s", clock: Self.time), .networksApplied(revision: 7),
            .taskStatuses(statuses.map { TaskStatusUpdate(taskID: "t", status: $0) }),
        ]
        for message in messages { try check(message, message.bytes, AgentMessage.init(bytes:)) }
    }

    @Test func networkChangesAreReadBackAndKeepTheirJSON() throws {
        let address = IPv4Address(10, 0, 0, 2)
        let endpoint = Endpoint(
            taskID: "t", taskName: "web.1.t", serviceID: "s", serviceName: "web", nodeID: "n", tunnelAddress: address,
            address: address, isReady: false)
        var first = OverlayNetworkChanges(id: "a", unready: ["u"])
        first.packedEndpoints = Shared(wrappedValue: PackedEndpoints([endpoint]))
        let networks = [first, OverlayNetworkChanges(id: "b", ready: ["t"])]
        for removed in [[], ["c"]] {
            let changes = NetworkStateChanges(base: 1, revision: 2, networks: networks, removedNetworks: removed)
            let message = ManagerMessage.assignmentChanges(AssignmentChanges(sequence: 2, networkChanges: changes))
            try check(message, message.bytes, ManagerMessage.init(bytes:))
            struct Released: Decodable { let networks: [OverlayNetworkChanges] }
            #expect(try JSON.decode(Released.self, from: JSON.encode(changes)).networks == networks)
        }
    }

    @Test func messagesOfManagersAreReadBackAndDamageIsSurvived() throws {
        let tasks = [Self.task, Self.task]
        let messages: [ManagerMessage] = [
            .heartbeat(periodNanoseconds: 2), .assignmentChanges(AssignmentChanges(sequence: 2, updatedTasks: tasks)),
            .assignments(AssignmentSet(sequence: 1, tasks: tasks, networkState: NetworkState(), files: ["f"])),
            .assignmentChanges(AssignmentChanges(sequence: 3, updatedTasks: tasks, removedTasks: ["r"])),
        ]
        for message in messages { try check(message, message.bytes, ManagerMessage.init(bytes:)) }
    }
}
