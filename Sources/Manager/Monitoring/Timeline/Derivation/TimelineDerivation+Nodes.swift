import Model
import Planning
import Platform

/// The records of nodes.
extension TimelineDerivation {
    /// The state `unknown` gives no record: all nodes have it for a moment after each election.
    mutating func record(from old: Node?, to node: Node, key: String) -> TimelineRecord? {
        let known = KnownNode(node)
        nodes[node.id] = known
        guard let old else {
            return record(of: known, key: key, at: node.updatedAt, "joined as a \(node.currentRole.rawValue)")
        }
        var events: [String] = []
        var isLost = false
        if node.status.hasLeft {
            if !old.status.hasLeft { events.append("left the cluster") }
        } else if node.status.state == .down, old.status.state != .down {
            isLost = !node.isDrained
            events.append("is down" + (node.status.message.map { " (\($0))" } ?? ""))
        } else if node.status.state != .down, old.status.state == .down || old.isShuttingDown != node.isShuttingDown {
            events.append(node.isShuttingDown == true ? "is shutting down" : "is back")
        }
        if old.spec.availability != node.spec.availability {
            let words: [NodeAvailability: String] = [.active: "activated", .pause: "paused", .drain: "drained"]
            events.append("was \(words[node.spec.availability] ?? "changed")")
        }
        if old.currentRole != node.currentRole { events.append("became a \(node.currentRole.rawValue)") }
        guard !events.isEmpty else { return nil }
        var record = record(of: known, key: key, at: node.updatedAt, events.joined(separator: " and "))
        record.entry.severity = isLost ? .critical : nil
        return record
    }

    mutating func record(of removed: RemovedNode) -> TimelineRecord? {
        nodes.removeValue(forKey: removed.id).map {
            record(of: $0, key: "removed/\(removed.id)", at: removed.createdAt, "was removed")
        }
    }

    private func record(of node: KnownNode, key: String, at time: Timestamp, _ event: String) -> TimelineRecord {
        var record = TimelineRecord(
            .node, key: key, at: time, about: node.name, for: .init(.node, labels: node.labels),
            "Node \(node.name) \(event)")
        record.entry.node = node.name
        record.nodeID = node.id
        return record
    }
}
