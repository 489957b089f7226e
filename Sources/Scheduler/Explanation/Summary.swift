/// The error of a task that no node takes, with the nodes counted by cause. It begins as Docker's does.
struct Summary {
    /// The nodes whose first broken rule is the same.
    struct Tally {
        /// Constraints, services and ports that are named; more would fill a screen.
        private static let namedCauses = 3

        fileprivate var count = 0
        fileprivate var nodesByCause: [String: Int] = [:]
        /// The least that is missing on a node.
        fileprivate(set) var shortage = Int64.max

        /// `2 nodes`
        var nodes: String { count == 1 ? "1 node" : "\(count) nodes" }

        /// The most frequent first.
        var causes: String {
            let all = nodesByCause.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map(\.key)
            return all.prefix(Self.namedCauses).joined(separator: ", ") + (all.count > Self.namedCauses ? ", ..." : "")
        }
    }

    private var tallies = [Tally](repeating: Tally(), count: Filter.all.count)

    /// Counts a node by the first rule that it breaks.
    mutating func add(_ node: NodeLoad, _ request: Request) {
        for index in request.filters {
            guard let objection = Filter.all[index].check(request, node).first else { continue }
            tallies[index].count += 1
            if let cause = objection.cause { tallies[index].nodesByCause[cause, default: 0] += 1 }
            if let shortage = objection.shortage { tallies[index].shortage = min(tallies[index].shortage, shortage) }
            return
        }
    }

    /// The most frequent rule first.
    var text: String {
        let parts = tallies.indices.filter { tallies[$0].count > 0 }
            .sorted { (tallies[$1].count, $0) < (tallies[$0].count, $1) }.map { Filter.all[$0].summary(tallies[$0]) }
        return parts.isEmpty ? "no suitable node" : "no suitable node (\(parts.joined(separator: "; ")))"
    }
}
