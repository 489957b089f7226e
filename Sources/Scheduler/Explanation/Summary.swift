/// Why no node takes a task, counted by cause: what a waiting task says of itself. It begins as Docker words it.
struct Summary {
    /// Constraints, services and ports that are named; more would fill a screen.
    private static let namedCauses = 3

    private struct Count {
        var nodes = 0
        /// How many nodes have each cause.
        var causes: [String: Int] = [:]
        /// The least that is missing on a node.
        var shortage: Int64?
        var kind: String?
    }

    private var counts: [Obstacle: Count] = [:]

    /// Counts a node by the first rule that keeps the task from it.
    mutating func add(_ objection: Objection) {
        var count = counts[objection.obstacle] ?? Count()
        count.nodes += 1
        if let cause = objection.cause { count.causes[cause, default: 0] += 1 }
        if let shortage = objection.shortage { count.shortage = min(count.shortage ?? shortage, shortage) }
        if case .otherResource(let kind, _, _) = objection { count.kind = kind }
        counts[objection.obstacle] = count
    }

    /// The most frequent cause first.
    var text: String {
        guard !counts.isEmpty else { return "no suitable node" }
        let parts = counts.sorted { left, right in
            left.value.nodes != right.value.nodes
                ? left.value.nodes > right.value.nodes : left.key.rawValue < right.key.rawValue
        }.map { Self.text($0.key, $0.value) }
        return "no suitable node (\(parts.joined(separator: "; ")))"
    }

    private static func text(_ obstacle: Obstacle, _ count: Count) -> String {
        let several = count.nodes == 1 ? "1 node" : "\(count.nodes) nodes"
        let causes = count.causes.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map(\.key)
        let named = causes.prefix(namedCauses).joined(separator: ", ") + (causes.count > namedCauses ? ", ..." : "")
        let shortage = count.shortage ?? 0
        return switch obstacle {
        case .unavailable: "\(several) not available for new tasks"
        case .platform: "unsupported platform on \(several)"
        case .version: "\(several) to be upgraded first, for options that the version there does not know"
        case .encryption: "no encryption on \(several): install wireguard-tools there"
        case .ipv6: "no IPv6 for containers on \(several)"
        case .btrfs: "no volumes of the driver martlet on \(several): install btrfs-progs there"
        case .isolation: "\(named) on \(several)"
        case .constraints: "scheduling constraints not satisfied on \(several): \(named)"
        case .without: "no task of \(named) on \(several)"
        case .beside: "to be apart from \(named) on \(several)"
        case .processors: "insufficient resources (CPUs) on \(several): \(Amount.processors(shortage)) short"
        case .memory: "insufficient resources (memory) on \(several): \(Amount.memory(shortage)) short"
        case .otherResource:
            "insufficient resources (\(count.kind ?? "")) on \(several): \(shortage) short"
        case .hostPort: "host-mode port already in use on \(several): \(named)"
        case .replicasPerNode: "max replicas per node limit exceed"
        }
    }
}
