/// Whom a change of a table wakes on the leader, besides the loops that name the table themselves.
public struct TableWakes: OptionSet, Sendable {
    public let rawValue: UInt8

    public init(rawValue: UInt8) { self.rawValue = rawValue }

    /// The planners of all services.
    public static let allPlanners = TableWakes(rawValue: 1)
    /// The planners of volumes, and of the tasks that wait.
    public static let volumePlanners = TableWakes(rawValue: 2)
    /// The planners that `Scope` derives from the changed row.
    public static let plannersOfRow = TableWakes(rawValue: 4)
    /// The sessions of all agents, which compare their assignments and orders.
    public static let allAgents = TableWakes(rawValue: 8)
    /// The sessions that `ConcernedNodes` derives from the changed row.
    public static let agentsOfRow = TableWakes(rawValue: 16)
}

extension Change {
    private static let declared = Dictionary(uniqueKeysWithValues: Schema.clusterTables.map { ($0.name, $0.wakes) })

    /// What the table of this change declares.
    public var wakes: TableWakes { Self.declared[table] ?? [] }
}
