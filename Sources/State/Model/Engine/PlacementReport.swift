/// Why the tasks of a service are where they are, or nowhere: the answer to `GET /cluster/explain/{name}`.
public struct PlacementReport: Codable, Sendable, Equatable {
    public var serviceID: String
    public var serviceName: String
    /// 0 to 100: a task may displace others whose priority is at least ten lower.
    public var priority: Int
    /// The task that was asked for; nil if it was the service.
    public var taskName: String?
    /// Tasks that run or are to run, in the order of their slots.
    public var tasks: [Place]
    /// The verdict of each node on one more task of the service, or on the task that was asked for; the first choice
    /// first.
    public var nodes: [Verdict]
    /// Further reasons, each a heading with its lines: the last update, decisions of the autoscaler.
    public var sections: [Section]

    public init(
        serviceID: String, serviceName: String, priority: Int, taskName: String?, tasks: [Place], nodes: [Verdict],
        sections: [Section]
    ) {
        self.serviceID = serviceID
        self.serviceName = serviceName
        self.priority = priority
        self.taskName = taskName
        self.tasks = tasks
        self.nodes = nodes
        self.sections = sections
    }

    enum CodingKeys: String, CodingKey {
        case serviceID = "ServiceID"
        case serviceName = "ServiceName"
        case priority = "Priority"
        case taskName = "TaskName"
        case tasks = "Tasks"
        case nodes = "Nodes"
        case sections = "Sections"
    }

    /// A task and its node.
    public struct Place: Codable, Sendable, Equatable {
        public var id: String
        /// `web.1`
        public var name: String
        public var state: TaskState
        /// The name of its node; nil while it has none.
        public var node: String?
        /// Why it has none, or not the one it should have.
        public var reason: String?

        public init(id: String, name: String, state: TaskState, node: String?, reason: String?) {
            self.id = id
            self.name = name
            self.state = state
            self.node = node
            self.reason = reason
        }

        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case name = "Name"
            case state = "State"
            case node = "Node"
            case reason = "Reason"
        }
    }

    /// Reasons for or against a node.
    public struct Verdict: Codable, Sendable, Equatable {
        public var nodeID: String
        public var node: String
        /// From 1: the order in which the nodes that fit are chosen; nil for one that does not fit.
        public var rank: Int?
        /// Every rule that the node breaks, with its figures; or what decided the rank.
        public var reasons: [String]

        public init(nodeID: String, node: String, rank: Int?, reasons: [String]) {
            self.nodeID = nodeID
            self.node = node
            self.rank = rank
            self.reasons = reasons
        }

        enum CodingKeys: String, CodingKey {
            case nodeID = "NodeID"
            case node = "Node"
            case rank = "Rank"
            case reasons = "Reasons"
        }
    }

    /// A heading and what stands below it.
    public struct Section: Codable, Sendable, Equatable {
        public var title: String
        public var lines: [String]

        public init(_ title: String, _ lines: [String]) {
            self.title = title
            self.lines = lines
        }

        enum CodingKeys: String, CodingKey {
            case title = "Title"
            case lines = "Lines"
        }
    }
}
