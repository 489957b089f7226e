import Foundation
import Raft
import RaftSimulation

/// A group of members with real threads and files, in a temporary folder that goes at the end.
final class NodeGroup: Sendable {
    let network = LocalNetwork()
    let folder = FileManager.default.temporaryDirectory.appendingPathComponent("raft-\(UUID().uuidString)").path

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    func start(
        _ number: UInt64, _ machine: RecordingStateMachine, founding: Bool = false, settings: RaftSettings = .calm
    ) async throws -> RaftNode {
        let id = NodeID(number)
        let founders = founding ? Configuration(voters: [Member(id: id, address: "m\(number)")]) : nil
        let node = try await RaftNode.start(
            .init(id: id, directory: "\(folder)/\(number)", settings: settings, founders: founders),
            stateMachine: machine, transport: network)
        network.attach(node)
        return node
    }

    func kill(_ node: RaftNode) async {
        network.silence(node.id)
        network.detach(node.id)
        await node.stop()
        network.unsilence(node.id)
    }
}
