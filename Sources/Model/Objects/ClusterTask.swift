public import Platform

/// One unit of a service's work, for one slot or one node (Engine API `Task`); named so as not to shadow Swift's `Task`.
public struct ClusterTask: ClusterObject {
    public static let table = "task"

    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var labels: [String: String]?
    /// The `LogOwner.labels` of its service, if these have changed since the task was created.
    public var serviceLabels: [String: String]?
    /// Most tasks of a service have the same.
    @Shared public var spec: TaskSpec
    public var serviceID: String
    /// Copied at creation: an agent names the container after it, and its labels say it. Of a container that no service has, its own name.
    public var serviceName: String
    /// From 1, in replicated services; nil in global ones.
    public var slot: Int?
    public var nodeID: String?
    public var status: TaskStatus
    public var desiredState: TaskState
    public var networksAttachments: [NetworkAttachment]?
    /// The service's published ports in host mode and ingress mode as allocated when the task was made.
    public var ports: [PortConfig]?
    /// The service's `specVersion` it was made from.
    public var specVersion: ObjectVersion?
    /// The run of a job that it belongs to; nil in other services.
    public var jobIteration: ObjectVersion?
    /// Whether that run goes on beside the service's present one, in slots of its own; nil for no.
    public var runsBeside: Bool?
    /// The how manieth task of its slot in that run it is; nil for the first.
    public var attempt: Int?
    /// Not to be started before this instant (restart delay).
    public var notBefore: Timestamp?
    /// When tasks of this slot and spec were replaced because they had ended, oldest first, as far as the restart
    /// policy's attempts count them.
    public var restartedAt: [Timestamp]?
    /// How many tasks of this slot before it ended soon after their start, one after the other. An extra field.
    public var quickEnds: Int?
    /// Resources of its node that the task was given: certain GPUs, for example.
    public var genericResources: [GenericResource]?
    /// Tasks of lower priority that stop so that this one gets its node. An extra field.
    public var displaces: [String]?
    /// The ID of the task that runs until this one has its image, and that stops before this one starts. An extra field.
    public var replaces: String?
    /// The volumes that keep it on its node: it has no other place to run. An extra field.
    public var boundVolumes: [String]?
    /// An extra field.
    public var data: TaskData?
    /// Copied from its service. An extra field.
    public var volumeLimit: VolumeLimit?
    /// Set on the tasks of a service that belongs to another one. An extra field.
    public var mainTask: MainTask?
    /// The IDs of the services whose tasks must run beside this one for it to get requests. An extra field.
    public var neededMembers: [String]?
    /// Set while its service has routes. An extra field.
    public var routing: TaskRouting?
    /// True if it was created for the waking of its stack. Requests wait for it, so its node checks its start more often. An extra field.
    public var isForWaking: Bool?

    public var name: String? { nil }

    /// The `serviceID` of tasks that are the places of containers which no service has.
    public static let noService = ""

    /// `web.1.<task id>`, or `web.<node id>.<task id>` in a global service: what the container is called.
    public var containerName: String {
        if spec.attachment != nil { return serviceName }
        if let slot { return "\(serviceName).\(slot).\(id)" }
        return "\(serviceName).\(nodeID ?? "unassigned").\(id)"
    }

    public init(
        id: String, createdAt: Timestamp, spec: TaskSpec, serviceID: String, serviceName: String, slot: Int?,
        nodeID: String? = nil, desiredState: TaskState = .running, specVersion: ObjectVersion? = nil
    ) {
        self.id = id
        self.createdAt = createdAt
        self.updatedAt = createdAt
        _spec = Shared(wrappedValue: spec)
        self.serviceID = serviceID
        self.serviceName = serviceName
        self.slot = slot
        self.nodeID = nodeID
        self.status = TaskStatus(timestamp: createdAt, state: .new, message: "created")
        self.desiredState = desiredState
        self.specVersion = specVersion
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case labels = "Labels"
        case serviceLabels = "ServiceLabels"
        case spec = "Spec"
        case serviceID = "ServiceID"
        case serviceName = "ServiceName"
        case slot = "Slot"
        case nodeID = "NodeID"
        case status = "Status"
        case desiredState = "DesiredState"
        case networksAttachments = "NetworksAttachments"
        case ports = "Ports"
        case specVersion = "SpecVersion"
        case jobIteration = "JobIteration"
        case runsBeside = "RunsBeside"
        case attempt = "Attempt"
        case notBefore = "NotBefore"
        case restartedAt = "RestartedAt"
        case quickEnds = "QuickEnds"
        case genericResources = "GenericResources"
        case displaces = "Displaces"
        case replaces = "Replaces"
        case boundVolumes = "BoundVolumes"
        case data = "Data"
        case volumeLimit = "VolumeLimit"
        case mainTask = "MainTask"
        case neededMembers = "NeededMembers"
        case routing = "Routing"
        case isForWaking = "ForWaking"
    }
}

extension ClusterTask {
    /// Whether the task answers requests: it runs, is to go on running, and is not known to be unhealthy.
    public var isServing: Bool {
        status.state == .running && desiredState == .running && status.isUnhealthy != true
    }

    /// Whether the kernel killed it for lack of memory.
    public var ranOutOfMemory: Bool { status.state == .failed && status.reason == .outOfMemory }
}

/// The status that an agent reports of a task (Engine API `TaskStatus`).
public struct TaskStatus: Codable, Sendable, Equatable {
    public var timestamp: Timestamp
    public var state: TaskState
    public var message: String? { didSet { statedAwaitsHealth = nil } }
    /// For people. Setting it clears `reason`.
    public var error: String? { didSet { statedReason = nil } }
    public var containerStatus: ContainerStatus?
    public var portStatus: PortStatus?
    /// Whether it runs and is unhealthy: its node stops it, and nobody sends it requests any more. Nil for no. An extra field.
    public var isUnhealthy: Bool?
    /// One line of the output of its failing health check, while it starts and after it failed as unhealthy. An extra field.
    public var failedCheck: String?
    /// Extra fields, which earlier releases leave out.
    private var statedReason: TaskReason?
    private var statedAwaitsHealth: Bool?

    /// What `error` means; nil if programs need not know.
    public var reason: TaskReason? {
        get { statedReason ?? error.flatMap(ReleasedSentences.taskReason) }
        set { statedReason = newValue }
    }

    /// Whether the container has started, and only its health check or its ports are awaited. Setting `message` clears it.
    public var awaitsHealth: Bool {
        get { statedAwaitsHealth ?? ReleasedSentences.awaitsHealth(message) }
        set { statedAwaitsHealth = newValue ? true : nil }
    }

    public init(
        timestamp: Timestamp, state: TaskState, message: String? = nil, error: String? = nil,
        containerStatus: ContainerStatus? = nil
    ) {
        self.timestamp = timestamp
        self.state = state
        self.message = message
        self.error = error
        self.containerStatus = containerStatus
    }

    enum CodingKeys: String, CodingKey {
        case timestamp = "Timestamp"
        case state = "State"
        case message = "Message"
        case error = "Err"
        case containerStatus = "ContainerStatus"
        case portStatus = "PortStatus"
        case isUnhealthy = "Unhealthy"
        case failedCheck = "FailedCheck"
        case statedReason = "Reason"
        case statedAwaitsHealth = "AwaitsHealth"
    }

    /// The task's container: its id, its process, how it ended.
    public struct ContainerStatus: Codable, Sendable, Equatable {
        public var containerID: String?
        public var pid: Int?
        public var exitCode: Int?
        /// The TCP ports that its image exposes, sorted; nil if there are none. An extra field.
        public var exposedPorts: [UInt16]?
        /// The ports of routes that were added while it runs, on which it does not listen. Before a task for waking runs, the
        /// ports that it has to open. An extra field.
        public var closedPorts: [UInt16]?
        /// The highest HTTP status of its last answers to `TaskRouting.checks`. An extra field.
        public var answer: Int?
        /// True between its first good answers and the second ones. It gets requests, but its update is not complete. An extra field.
        public var awaitsSecondAnswer: Bool?

        public init(containerID: String?, pid: Int? = nil, exitCode: Int? = nil) {
            self.containerID = containerID
            self.pid = pid
            self.exitCode = exitCode
        }

        enum CodingKeys: String, CodingKey {
            case containerID = "ContainerID"
            case pid = "PID"
            case exitCode = "ExitCode"
            case exposedPorts = "ExposedPorts"
            case closedPorts = "ClosedPorts"
            case answer = "Answer"
            case awaitsSecondAnswer = "AwaitsSecondAnswer"
        }
    }

    /// Ports published on the node itself (host mode).
    public struct PortStatus: Codable, Sendable, Equatable {
        public var ports: [PortConfig]?

        public init(ports: [PortConfig]?) { self.ports = ports }

        enum CodingKeys: String, CodingKey { case ports = "Ports" }
    }
}

/// A task's place on one network.
public struct NetworkAttachment: Codable, Sendable, Equatable {
    public var network: NetworkReference
    /// Addresses with prefix length: `10.0.1.3/24`.
    public var addresses: [String]
    public var aliases: [String]?

    public init(network: NetworkReference, addresses: [String], aliases: [String]? = nil) {
        self.network = network
        self.addresses = addresses
        self.aliases = aliases
    }

    enum CodingKeys: String, CodingKey {
        case network = "Network"
        case addresses = "Addresses"
        case aliases = "Aliases"
    }

    /// The network by id and name.
    public struct NetworkReference: Codable, Sendable, Equatable {
        public var id: String
        public var spec: Spec

        public init(id: String, name: String) {
            self.id = id
            self.spec = Spec(name: name)
        }

        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case spec = "Spec"
        }

        /// Members of the network's specification that an attachment repeats.
        public struct Spec: Codable, Sendable, Equatable {
            public var name: String

            enum CodingKeys: String, CodingKey { case name = "Name" }
        }
    }
}
