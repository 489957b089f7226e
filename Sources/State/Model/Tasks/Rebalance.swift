public import Platform

/// The latest run of moves between nodes, and whether the leader starts such runs by itself. There is one object.
public struct Rebalance: ClusterObject {
    public static let table = "rebalance"
    /// Of the only object.
    public static let onlyID = "rebalance"

    public var id = Rebalance.onlyID
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    /// Whether the leader moves tasks off overloaded and faulty nodes, and spreads replicas that share a node.
    public var isAutomatic: Bool
    /// True once a user has set `isAutomatic`, so that `status` no longer offers it. An extra field, as is the next.
    public var isChosen: Bool?
    /// The moves of earlier runs in the last day. They keep tasks from moving back and forth.
    public var history: [TaskMove]?
    /// In the order in which they are carried out, one at a time.
    public var moves: [TaskMove]

    public var name: String? { nil }

    public init(createdAt: Timestamp, isAutomatic: Bool = false, moves: [TaskMove] = []) {
        self.createdAt = createdAt
        self.updatedAt = createdAt
        self.isAutomatic = isAutomatic
        self.moves = moves
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case isAutomatic = "Automatic"
        case isChosen = "Chosen"
        case history = "History"
        case moves = "Moves"
    }

    /// Whether a move has yet to finish.
    public var isUnderWay: Bool { moves.contains { !$0.isOver } }
}

/// A task that gives its place to one on another node.
public struct TaskMove: Codable, Sendable, Equatable {
    /// How far a move has come.
    public enum State: String, Codable, Sendable {
        case planned
        /// The new task is on its way, or the old one is stopping.
        case moving
        case done
        /// The old task stayed, as `message` says.
        case failed
    }

    public var taskID: String
    /// `web.1`
    public var taskName: String
    public var serviceID: String
    /// Nodes by their ids.
    public var from: String
    public var to: String
    /// The benefit of the move.
    public var reason: String
    public var state: State
    /// The task that takes the place of the old one. Known before it exists, so that no leader makes another.
    public var successorID: String?
    public var startedAt: Timestamp?
    public var message: String?
    /// True if the leader has started it by itself. It then follows the service's update order. An extra field.
    public var isAutomatic: Bool?
    /// True if the new task failed or did not start in time, unlike a move that an update or a lost node interrupted. An extra field.
    public var isTargetAtFault: Bool?

    public init(
        taskID: String, taskName: String, serviceID: String, from: String, to: String, reason: String,
        state: State = .planned
    ) {
        self.taskID = taskID
        self.taskName = taskName
        self.serviceID = serviceID
        self.from = from
        self.to = to
        self.reason = reason
        self.state = state
    }

    /// Whether nothing is left to be done for it.
    public var isOver: Bool { state == .done || state == .failed }

    enum CodingKeys: String, CodingKey {
        case taskID = "TaskID"
        case taskName = "TaskName"
        case serviceID = "ServiceID"
        case from = "From"
        case to = "To"
        case reason = "Reason"
        case state = "State"
        case successorID = "SuccessorID"
        case startedAt = "StartedAt"
        case message = "Message"
        case isAutomatic = "Automatic"
        case isTargetAtFault = "TargetAtFault"
    }
}

/// The body of `POST /cluster/rebalance`; members that are nil change nothing.
public struct RebalanceRequest: Codable, Sendable, Equatable {
    /// Moves to begin, as `GET /cluster/rebalance/plan` gave them.
    public var moves: [TaskMove]?
    public var isAutomatic: Bool?

    public init(moves: [TaskMove]? = nil, isAutomatic: Bool? = nil) {
        self.moves = moves
        self.isAutomatic = isAutomatic
    }

    enum CodingKeys: String, CodingKey {
        case moves = "Moves"
        case isAutomatic = "Automatic"
    }
}
