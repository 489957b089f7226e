package import Model
import Planning
package import Store

/// A reason to take tasks off a node.
package struct NodeStrain: Hashable {
    enum Limits {
        /// The percentage of its memory or CPU from which a node is overloaded.
        static let overloaded: Int64 = 90
        /// The percentage that moves bring it down to, and that they do not take another node above.
        static let relieved: Int64 = 85
    }

    package enum Cause: Hashable {
        case memory
        /// Any condition but memory pressure, which only needs the moves that relieve the node's memory.
        case condition
        case cpu

        /// The resource by which tasks are chosen.
        package func amount(_ size: ComputeSize) -> Int64 { self == .cpu ? size.milliCPUs : size.memoryBytes }
    }

    package let nodeID: String
    package let cause: Cause

    /// The strains of the nodes that are ready, the most harmful kind first.
    package static func all(in snapshot: Snapshot, _ survey: UsageSurvey) -> [NodeStrain] {
        all(in: snapshot, survey, from: Limits.overloaded)
    }

    static func all(in snapshot: Snapshot, _ survey: UsageSurvey, from percentage: Int64) -> [NodeStrain] {
        let nodes = snapshot.all(Node.self) { $0.status.state == .ready }
        return [Cause.memory, .condition, .cpu].flatMap { cause in
            nodes.filter { node in
                cause == .condition
                    ? node.conditions?.contains { $0.kind != .memoryPressure } == true
                    : survey.percentage(of: cause, on: node.id) >= percentage
            }.map { NodeStrain(nodeID: $0.id, cause: cause) }
        }
    }

    /// `host1 uses 93 % of its memory`
    package func text(_ snapshot: Snapshot, _ survey: UsageSurvey) -> String {
        let name = snapshot.hostname(of: nodeID)
        guard cause == .condition else {
            let percentage = min(100, survey.percentage(of: cause, on: nodeID))
            return "\(name) uses \(percentage) % of its \(cause == .cpu ? "CPUs" : "memory")"
        }
        let kinds = snapshot.get(Node.self, nodeID)?.conditions?.map(\.kind.rawValue) ?? []
        return "\(name) has the condition \(kinds.joined(separator: ", "))"
    }
}

extension UsageSurvey {
    /// Zero for a node that has not reported.
    fileprivate func percentage(of cause: NodeStrain.Cause, on nodeID: String) -> Int64 {
        guard let use = nodes[nodeID], cause.amount(use.size) > 0 else { return 0 }
        return 100 * cause.amount(use.total) / cause.amount(use.size)
    }
}
