/// Usage of a node, a service, a task or a route, as in `GET /cluster/usage`.
public struct UsageRow: Codable, Sendable, Equatable {
    public var id: String
    public var name: String
    /// A node's or a task's state; of a service, how many tasks run of those that should: `2/3`; of a route, its service.
    public var state: String
    /// Of a task, the name of its node.
    public var node: String?
    /// Tasks that run there, or in the service.
    public var tasks: Int?
    /// Billionths of a CPU; nil if nothing is known.
    public var nanoCPUs: Int64?
    /// The CPUs that a node has, or that the tasks may use at most; nil without a limit.
    public var cpuLimit: Int64?
    /// Bytes.
    public var memoryBytes: Int64?
    public var memoryLimit: Int64?
    /// A route's requests and 5xx answers per second, and the mean time until an answer begins.
    public var requests: Double?
    public var errors: Double?
    public var milliseconds: Double?

    public init(id: String, name: String, state: String, node: String? = nil, tasks: Int? = nil) {
        self.id = id
        self.name = name
        self.state = state
        self.node = node
        self.tasks = tasks
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case name = "Name"
        case state = "State"
        case node = "Node"
        case tasks = "Tasks"
        case nanoCPUs = "NanoCPUs"
        case cpuLimit = "CPULimit"
        case memoryBytes = "MemoryBytes"
        case memoryLimit = "MemoryLimit"
        case requests = "Requests"
        case errors = "Errors"
        case milliseconds = "Milliseconds"
    }
}
