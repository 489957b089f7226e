package import Model
import Platform
package import Store

/// Queries about operations on volumes, and about the nodes that take part in them.
extension Snapshot {
    /// Oldest first.
    package var operations: [VolumeOperation] {
        all(VolumeOperation.self).sorted { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
    }

    /// Whether a node has yet to clean up after an operation, or to do its part in it.
    package func awaits(_ nodeID: String, in operation: VolumeOperation) -> Bool {
        (nodeID == operation.sourceID || nodeID == operation.targetID)
            && !(operation.phase.isOver && operation.steps[nodeID]?.phase == operation.phase)
            && read(Node.self, nodeID, \.status.hasLeft) == false
    }

    /// Whether an operation on the volume with this name awaits the node.
    package func hasOpenOperation(for volume: String, on nodeID: String) -> Bool {
        operations.contains { $0.concerns(volume, on: nodeID) && awaits(nodeID, in: $0) }
    }

    package func isSettled(_ operation: VolumeOperation) -> Bool {
        operation.phase.isOver && !awaits(operation.sourceID, in: operation)
            && !awaits(operation.targetID, in: operation)
    }

    /// True also while a new leader or a restart of its daemon leaves that open.
    package func isUp(_ nodeID: String) -> Bool {
        read(Node.self, nodeID) { $0.status.state != .down && !$0.status.hasLeft } ?? false
    }

    package func hostname(of nodeID: String) -> String {
        read(Node.self, nodeID, \.description.hostname) ?? "a removed node"
    }
}
