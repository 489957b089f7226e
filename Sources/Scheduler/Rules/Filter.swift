import Model

/// A hard rule of placement: a node that breaks it does not get the task.
struct Filter: Sendable {
    /// What the rule depends on.
    enum Basis {
        /// The node's `NodeTraits` and the task's `NodeColumns.Demand`. The result is the same for a whole round.
        case traits
        /// The services that run on the node.
        case services
        /// What other tasks hold on the node. Displacing them may help.
        case capacity
    }

    let basis: Basis
    /// False for a task that every node passes, so that the nodes need not be checked.
    var applies: @Sendable (PendingTask) -> Bool = { _ in true }
    /// The part of a waiting task's error that covers the nodes which break this rule.
    let summary: @Sendable (Summary.Tally) -> String
    /// Empty if the node passes.
    let check: @Sendable (Request, NodeLoad) -> [Objection]
}

/// One way in which a node breaks a `Filter`.
struct Objection {
    /// The text for `explain`. It is made on demand, because placement only needs to know that there is an objection.
    let text: () -> String
    /// The constraint, service, port or resource that a summary names.
    let cause: String?
    /// How much of a resource is missing.
    let shortage: Int64?

    init(_ text: @autoclosure @escaping () -> String, cause: String? = nil, shortage: Int64? = nil) {
        self.text = text
        self.cause = cause
        self.shortage = shortage
    }
}

/// A task with its parsed constraints, and the filters that apply to it.
struct Request {
    let task: PendingTask
    let constraints: ConstraintSet
    /// Indices into `Filter.all`.
    let filters: [Int]

    init(_ task: PendingTask) throws(ConstraintError) {
        self.task = task
        constraints = try ConstraintSet(task.placement?.constraints)
        filters = Filter.all.indices.filter { Filter.all[$0].applies(task) }
    }

    /// The filters that apply and have one of these bases.
    func filters(on bases: Filter.Basis...) -> [Filter] {
        filters.map { Filter.all[$0] }.filter { bases.contains($0.basis) }
    }

    /// Every way in which the node breaks a rule, as text.
    func objections(to node: NodeLoad) -> [String] {
        filters.flatMap { Filter.all[$0].check(self, node) }.map { $0.text() }
    }

    func passes(_ filters: [Filter], on node: NodeLoad) -> Bool {
        for filter in filters where !filter.check(self, node).isEmpty { return false }
        return true
    }
}
