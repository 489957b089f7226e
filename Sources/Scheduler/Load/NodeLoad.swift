public import Model

/// A node and what is on it, as placement counts it.
public struct NodeLoad: Sendable, Equatable {
    public var traits: NodeTraits
    public let capacity: Reservation
    /// Sum over the tasks on the node that are not over.
    public var reserved: Reservation = .none
    /// Sum over the tasks that are to run.
    public private(set) var need: Need = .none
    /// The part of its capacity that programs use which are not tasks.
    public var others: ComputeSize = .zero
    /// Tasks on the node that are to run.
    public private(set) var taskCount = 0
    /// The number of tasks that are to run, by service.
    public private(set) var tasksByService: [String: Int] = [:]
    /// Those among them that stop once their successor is ready.
    private var replacedByService: [String: Int] = [:]
    public private(set) var hostPorts: [HostPort: Int] = [:]
    /// Images of tasks that the node could not make ready.
    public private(set) var rejectedImages: Set<String> = []
    /// See `Node.previousMemory`.
    private var previousMemory: Int64?
    /// On a node that was larger before: the memory that each slot has reserved there, by service.
    private var tenants: [String: [Int?: Int64]] = [:]

    public init(traits: NodeTraits, capacity: Reservation) {
        self.traits = traits
        self.capacity = capacity
    }

    /// The node without tasks.
    public init(_ node: Node) {
        var capacity = Reservation(node.description.resources)
        capacity.memoryBytes = max(0, node.description.memoryForContainers)
        self.init(traits: NodeTraits(node), capacity: capacity)
        previousMemory = node.previousMemory
    }

    /// The node with the tasks for which `stays` is true, for hard rules. The others are only remembered.
    public init(_ node: Node, tasks: [ClusterTask], where stays: (ClusterTask) -> Bool) {
        self.init(node)
        for task in tasks where task.status.state >= .assigned {
            if stays(task) { add(task) } else { remember(task) }
        }
    }

    // MARK: Counting

    /// Counts a task that is on the node. One that has exited weighs nothing. One that is to stop still holds its reservation and its ports.
    ///
    /// - Parameter peak: the learned need of its service. Callers that only check hard rules leave it out.
    public mutating func add(_ task: ClusterTask, peak: ComputeSize? = nil) {
        if task.status.state == .rejected, let image = task.spec.containerSpec?.image { rejectedImages.insert(image) }
        remember(task)
        guard !task.status.state.isTerminal else { return }
        let resources = task.spec.resources
        if task.desiredState <= .complete { count(task.serviceID, Need(resources, peak: peak)) }
        hold(Reservation(resources?.reservations), HostPort.all(in: task.ports))
    }

    /// Counts a task that is sure to come to the node.
    public mutating func add(_ task: PendingTask) {
        count(task.serviceID, task.need)
        hold(task.reservation, task.hostPorts)
    }

    /// Notes that a task has had its reservation here, without counting it. See `reservableMemory`.
    private mutating func remember(_ task: ClusterTask) {
        guard previousMemory != nil, let memory = task.spec.resources?.reservations?.memoryBytes, memory > 0,
            task.status.reason != .displaced
        else { return }
        tenants[task.serviceID, default: [:]][task.slot] = max(memory, tenants[task.serviceID]?[task.slot] ?? 0)
    }

    /// Takes a running task that is being replaced out of the rankings. It keeps its reservation and its ports.
    ///
    /// - Parameter givesWay: true if it also stops counting for the rules about replicas per node and other services.
    public mutating func discount(_ task: ClusterTask, peak: ComputeSize?, givesWay: Bool) {
        taskCount -= 1
        need = need - Need(task.spec.resources, peak: peak)
        if givesWay {
            tasksByService[task.serviceID, default: 0] -= 1
        } else {
            replacedByService[task.serviceID, default: 0] += 1
        }
    }

    private mutating func count(_ serviceID: String, _ own: Need) {
        taskCount += 1
        tasksByService[serviceID, default: 0] += 1
        need = need + own
    }

    private mutating func hold(_ reservation: Reservation, _ ports: [HostPort]) {
        reserved = reserved + reservation
        for port in ports {
            hostPorts[port, default: 0] += 1
        }
    }

    // MARK: Reading

    /// What other programs leave to tasks. It is at least a tenth of the node, because they may be idle tomorrow.
    public var available: ComputeSize {
        let size = capacity.size
        return (size - others).atLeast(ComputeSize(memoryBytes: size.memoryBytes / 10, milliCPUs: size.milliCPUs / 10))
    }

    /// A size as percentages of `available`. A node that has reported no size is never full.
    public func percentages(of size: ComputeSize) -> (memory: Int64, cpu: Int64) {
        let whole = available
        return (
            whole.memoryBytes > 0 ? 100 * size.memoryBytes / whole.memoryBytes : 0,
            whole.milliCPUs > 0 ? 100 * size.milliCPUs / whole.milliCPUs : 0
        )
    }

    /// Whether a slot of the task's service has had at least its reservation here before the node became smaller, and is vacant.
    public func owesRoom(to task: PendingTask) -> Bool {
        guard let slots = tenants[task.serviceID] else { return false }
        return tasksByService[task.serviceID] ?? 0 < slots.values.count { $0 >= task.reservation.memoryBytes }
    }

    /// The memory that reservations count against. A successor fits where its predecessor ran, although the node has become smaller.
    func reservableMemory(for task: PendingTask) -> Int64 {
        owesRoom(to: task) ? max(previousMemory ?? 0, capacity.memoryBytes) : capacity.memoryBytes
    }

    /// The tasks of a service, without those that are being replaced.
    func stayingTasks(of serviceID: String) -> Int {
        (tasksByService[serviceID] ?? 0) - (replacedByService[serviceID] ?? 0)
    }

    func runs(_ member: Companions.Member) -> Bool { member.id.map { tasksByService[$0] ?? 0 > 0 } ?? false }
}
