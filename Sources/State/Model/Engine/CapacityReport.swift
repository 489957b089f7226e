/// What the nodes have, what the tasks need, and what the loss of a node would cause: the response to `GET /cluster/capacity`.
public struct CapacityReport: Codable, Sendable, Equatable {
    /// Sorted by name.
    public var nodes: [NodeCapacity] = []
    /// The losses of sites, then of nodes, the most loaded first. A large cluster has only the first ones.
    public var losses: [Outcome] = []
    /// The number of nodes and sites whose loss was not computed.
    public var skippedLosses = 0
    public var advice: [Advice] = []
    /// One line for each thing that needs a person, with the command for it.
    public var warnings: [String] = []

    public init() {}

    enum CodingKeys: String, CodingKey {
        case nodes = "Nodes"
        case losses = "Losses"
        case skippedLosses = "SkippedLosses"
        case advice = "Advice"
        case warnings = "Warnings"
    }

    /// A node with its tasks.
    public struct NodeCapacity: Codable, Sendable, Equatable {
        public var id: String
        public var name: String
        /// Nil for the first site.
        public var site: String?
        /// Why it takes no new tasks, such as `drained`; nil if it does.
        public var unavailability: String?
        /// The messages of its conditions.
        public var conditions: [String] = []
        /// The limit for all of its containers.
        public var size = ComputeSize.zero
        /// The part of its size that programs use which are not tasks.
        public var others = ComputeSize.zero
        /// The current use of its tasks; nil if the node has not reported it.
        public var used: ComputeSize?
        /// The sum of the learned needs of its tasks.
        public var needed = ComputeSize.zero
        public var reserved = ComputeSize.zero
        /// The largest first. Empty in a cluster with very many tasks.
        public var tasks: [TaskCapacity] = []

        public init(id: String, name: String) {
            self.id = id
            self.name = name
        }

        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case name = "Name"
            case site = "Site"
            case unavailability = "Unavailability"
            case conditions = "Conditions"
            case size = "Size"
            case others = "Others"
            case used = "Used"
            case needed = "Needed"
            case reserved = "Reserved"
            case tasks = "Tasks"
        }
    }

    /// A task on a node.
    public struct TaskCapacity: Codable, Sendable, Equatable {
        /// `web.1`
        public var name: String
        public var serviceID: String
        /// Nil until a task of its service has been measured.
        public var needed: ComputeSize?
        /// Whether it keeps data on its node.
        public var hasData: Bool

        public init(name: String, serviceID: String, needed: ComputeSize?, hasData: Bool) {
            self.name = name
            self.serviceID = serviceID
            self.needed = needed
            self.hasData = hasData
        }

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case serviceID = "ServiceID"
            case needed = "Needed"
            case hasData = "HasData"
        }
    }

    /// What happens if nodes are lost or drained. It is also the response to `GET /cluster/capacity/drain`.
    public struct Outcome: Codable, Sendable, Equatable {
        /// `host1`, or `site berlin`.
        public var name: String
        public var nodeIDs: [String]
        /// True if the remaining managers have no majority, so that no task is replaced.
        public var losesQuorum = false
        /// The names of the services that run now, and would have no running task.
        public var servicesDown: [String] = []
        /// The routes that would get no response, as `HOST/PATH`.
        public var routesDown: [String] = []
        /// What becomes of each replicated task on the nodes, and of each task that is displaced by one.
        public var tasks: [TaskOutcome] = []
        /// The nodes whose tasks would need more than they have, each in a sentence.
        public var overloads: [String] = []

        public init(name: String, nodeIDs: [String]) {
            self.name = name
            self.nodeIDs = nodeIDs
        }

        /// Whether the other nodes have the capacity for all tasks that can move.
        public var fits: Bool { overloads.isEmpty && !tasks.contains { $0.fate == .noCapacity } }

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case nodeIDs = "NodeIDs"
            case losesQuorum = "LosesQuorum"
            case servicesDown = "ServicesDown"
            case routesDown = "RoutesDown"
            case tasks = "Tasks"
            case overloads = "Overloads"
        }
    }

    /// What becomes of a task in an `Outcome`.
    public struct TaskOutcome: Codable, Sendable, Equatable {
        /// Whether the task gets another node, or why not.
        public enum Fate: String, Codable, Sendable {
            case moves
            /// Its volumes fail over to the standby copy on `node`.
            case failsOver = "fails-over"
            /// Another node may run it, but none has its reservations or ports free.
            case noCapacity = "no-capacity"
            /// Its data or its settings allow no other node, or there is no leader that could move it.
            case stays
        }

        public var name: String
        public var fate: Fate
        /// The name of its new node.
        public var node: String?
        /// Why it gets none.
        public var reason: String?

        public init(name: String, fate: Fate, node: String? = nil, reason: String? = nil) {
            self.name = name
            self.fate = fate
            self.node = node
            self.reason = reason
        }

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case fate = "Fate"
            case node = "Node"
            case reason = "Reason"
        }
    }

    /// A limit or a reservation that does not match what the service needs.
    public struct Advice: Codable, Sendable, Equatable {
        public var service: String
        public var reason: String
        /// The lines to put below the service in its Compose file.
        public var composeLines: [String]

        public init(service: String, reason: String, composeLines: [String]) {
            self.service = service
            self.reason = reason
            self.composeLines = composeLines
        }

        enum CodingKeys: String, CodingKey {
            case service = "Service"
            case reason = "Reason"
            case composeLines = "ComposeLines"
        }
    }
}
