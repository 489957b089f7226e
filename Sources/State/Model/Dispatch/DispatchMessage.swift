public import Platform

/// A message from an agent to its manager over a dispatch channel. A frame has one JSON object, named by its only key, or the
/// binary form of a frequent message.
///
/// Large cases are indirect: a manager has room for several messages on the stack of each of its thousands of sessions.
public enum AgentMessage: Codable, Sendable, Equatable {
    /// First on every connection, and again when the node's description changed.
    indirect case register(Registration)
    /// `clock` is what the node takes for the time.
    case heartbeat(sessionID: String, clock: Timestamp? = nil)
    /// Batched every 100 ms; at most `DispatchLimits.statusesPerMessage`.
    case taskStatuses([TaskStatusUpdate])
    /// The node's kernel and names hold the network state of this revision.
    case networksApplied(revision: UInt64)
    /// Log lines of one task, within the window of their subscription.
    case logBatch(LogBatch)
    /// No more entries will come; `error` says why if it was not the end of the log.
    case logEnd(subscription: String, error: String?)
    /// Images that the node has, or no longer has.
    case images(ImageReport)
    /// A container that no service has is to join networks of the cluster. The answer is an assignment of that task, or a refusal.
    indirect case attach(AttachmentRequest)
    /// Usage of the node and its tasks.
    case usage(UsageReport)
    /// All volumes of the node, after a change.
    case volumes(VolumeReport)
    /// The state of the node's proxy, after a change.
    case proxy(ProxyReport)
    case traffic(TrafficReport)
    /// The progress of the node's volume operations and copies.
    case volumeActivity(VolumeActivity)
    /// Asks for the leases of the node's volumes with `failover=auto`. They count from this reading of the node's monotonic clock.
    case leaseRequest(nanoseconds: Int64)
    /// Whether the node holds the floating address.
    case floatingAddress(FloatingReport)
    /// Requests the identity tokens of tasks of this node.
    case identityRequest(taskIDs: [String])
    /// The last run of a task's report command; nil when the task is gone.
    case taskReport(taskID: String, run: ReportRun?)
    /// The IDs of the nodes that do not answer this node's probes, after a change.
    case silentNodes([String])
    /// The IDs of the nodes that answer small probes but no large ones, after a change.
    case nodesLosingLargePackets([String])
    /// The answer to `ManagerMessage.challenge`.
    case present(UInt64)
    /// The response to `ManagerMessage.probe`: the IDs of the nodes whose hosts have answered, and the time of that request.
    case probed(answering: [String], nanoseconds: Int64)
}

/// A message from a manager to an agent.
public enum ManagerMessage: Codable, Sendable, Equatable {
    case registered(Session)
    /// This manager does not lead: connect to one of these (the leader first, if it is known).
    case redirect([ManagerEndpoint])
    /// The node may not take part: it was removed. The agent stops its tasks.
    case refused(reason: String)
    case heartbeat(periodNanoseconds: Int64)
    /// Secrets and configs of the tasks in the assignments that come next: never written down on the node.
    case files([AssignedFile])
    /// Everything the node should have; what is not in it is to be removed.
    case assignments(AssignmentSet)
    /// Changes since the message numbered `sequence - 1`; another number means a gap, and the agent registers again.
    case assignmentChanges(AssignmentChanges)
    /// All managers, whenever the set changes.
    case managers([ManagerEndpoint])
    case logSubscribe(LogSubscription)
    case logCancel(subscription: String)
    /// The reader has taken so many bytes of a subscription with a window.
    case logMore(subscription: String, bytes: Int)
    /// The node is to ask for a certificate and the roots that are trusted, now.
    case renewCertificate
    /// The node is to open one more connection for requests about its containers.
    case callContainers
    /// Images of the node that services name, whenever they change.
    case serviceImages([ServiceImage])
    /// A container does not get what `attach` asked for.
    case attachmentRefused(taskID: String, reason: String)
    /// What the node's proxy is to serve.
    indirect case proxy(ProxyChanges)
    /// What the node is to do with its volumes.
    indirect case volumeOrders(VolumeOrders)
    /// The answer to `leaseRequest`: the volumes that the node may go on writing to.
    case leases(nanoseconds: Int64, lineages: [String])
    /// Before the assignments of a session, and after each change.
    case sites(SiteMap)
    /// Whether the node is to hold the floating address.
    case floatingAddress(FloatingOrder)
    /// The response to `identityRequest`, by task ID. Only agents that have sent one get it, and the next.
    case identityTokens([String: String])
    /// The issuer or its signing key has changed, so the agent has to request all tokens again.
    case renewIdentityTokens
    /// The agent is to keep an idle dispatch channel to each of these managers but the leader. A manager that begins to lead sends
    /// `managers` on it.
    case standBy([ManagerEndpoint])
    /// Asks whether the agent is still there, because another one registers as its node.
    case challenge(UInt64)
    /// The answer to a registration: another machine, at this address, is running as the node.
    case copy(of: String)
    /// Asks the agent to probe the hosts of silent nodes: their data path addresses by node ID, and a reading of the leader's clock.
    case probe(nodes: [String: IPv4Address], nanoseconds: Int64)
}

/// The bounds and periods of the dispatcher protocol.
public enum DispatchLimits {
    public static let statusesPerMessage = 512
    /// Bytes of one node's log that wait for a reader at most.
    public static let logWindow = 256 << 10
    /// From an agent's status report to its next, for each status in it: one task's way to running is told step by step,
    /// many tasks' in batches.
    public static let statusPause: Duration = .milliseconds(10)
    /// The longest of these pauses.
    public static let statusInterval: Duration = .milliseconds(100)
    /// The manager's default period; an agent adds up to a tenth of jitter.
    public static let heartbeatPeriod: Duration = .seconds(2)
    /// Periods without a heartbeat until a node counts as down.
    public static let heartbeatGrace = 3
    /// Silence of a daemon that has announced its stop, or whose host answers probes, until its node counts as down.
    public static let plannedStopGrace: Duration = .seconds(60)
    /// How long an agent may take to find a leader that is there, past managers that are silent: a connection that leads
    /// nowhere, and the pause before it tries again.
    public static let leaderSearch: Duration = .seconds(6)
    /// Silence of a node that a new leader has not heard of yet, until it counts as down: its agent has to notice first that the
    /// former leader is gone, which may have been silently, and to find this one.
    public static func newLeaderGrace(heartbeat period: Duration) -> Duration {
        period * (managerSilence + heartbeatGrace) + leaderSearch
    }
    /// How long an agent waits for a manager whose host has answered, before it asks the next one as well. A new leader takes thousands
    /// of nodes in one after the other, and the next manager would only send the agent back. The heartbeat period grows with the cluster.
    public static func turn(heartbeat period: Duration) -> Duration {
        min(max(period * 2.5, .seconds(5)), .seconds(20))
    }
    /// In a cluster with more nodes than this, agents keep idle channels to the followers.
    public static let nodesWithoutStandby = 2_000
    /// Bytes of secrets and configs in one message, unless one alone is more.
    public static let fileBytesPerMessage = 2 << 20
    /// Bytes of tasks in one message, unless one alone is more. A frame has room for 16 MB.
    public static let taskBytesPerMessage = 4 << 20
    /// From one network state to the next, for each endpoint and each other node in it, where the news can wait: a node's work grows
    /// with their number.
    public static let endpointPause: Duration = .milliseconds(50)
    /// The longest of these pauses.
    public static let networkInterval: Duration = .seconds(5)
    /// The nodes that one report of `silentNodes` or `nodesLosingLargePackets` names.
    public static let silentNodes = 64
    /// The nodes that one `probe` names.
    public static let probedNodes = 256
    /// Images in one message.
    public static let imagesPerMessage = 1024
    /// Periods without a word of the manager until an agent looks for another.
    public static let managerSilence = 2
}

/// An agent's description of its node when it opens a session.
public struct Registration: Codable, Sendable, Equatable {
    public var description: NodeDescription
    /// Where other nodes' VXLAN devices reach this one: an IPv4 address.
    public var dataPathAddress: String
    /// `IP:PORT` where its cluster port is, or would be.
    public var clusterAddress: String?
    /// The agent's statuses of its tasks, so that a new leader learns what happened meanwhile.
    public var statuses: [TaskStatusUpdate]
    /// In the first registration of a connection. The leader records them before it gives the node a task.
    public var volumes: VolumeReport?
    /// The abilities of its host; nil from a release that is too old to register.
    public var abilities: [HostAbility]? {
        didSet { features = LastReleaseAnnouncement.features(of: abilities ?? []) }
    }
    /// `abilities` with those that the last release announces in another field.
    public var allAbilities: [HostAbility] { LastReleaseAnnouncement.abilities(abilities ?? [], and: features ?? 0) }
    private var features: UInt32?
    private var level: Int? = LastReleaseAnnouncement.level
    /// What needs a person on the node: other nodes do not reach these addresses, or its disk fills up. It ends with the messages of
    /// `conditions`.
    public var problem: String?
    /// True if `problem` includes the disk.
    public var hasFullDisk: Bool?
    /// The faults of the host; nil for none.
    public var conditions: [NodeCondition]?
    /// Whether the node's host shuts down or reboots; nil for no. The leader then moves its tasks.
    public var isShuttingDown: Bool?
    /// True if the node's daemon is about to stop while its tasks keep running. The leader then waits for it.
    public var isStopping: Bool?
    /// True if the node runs a proxy, which it stops only when it is told so.
    public var runsProxy: Bool?
    /// The endpoints that the node has, by network ID. In the first registration of a connection.
    public var endpoints: [String: EndpointDigests]?
    /// The ID of the last session of this process. In the first registration of a connection.
    public var formerSession: String?
    /// The role and the incarnation in the certificate that the node has now.
    public var role: NodeRole?
    public var incarnation: UInt32?
    /// When that certificate expires.
    public var certificateExpiry: Timestamp?

    public init(
        description: NodeDescription, dataPathAddress: String, clusterAddress: String? = nil,
        statuses: [TaskStatusUpdate], abilities: [HostAbility] = [], problem: String? = nil,
        isShuttingDown: Bool? = nil
    ) {
        self.isShuttingDown = isShuttingDown
        self.problem = problem
        self.description = description
        self.dataPathAddress = dataPathAddress
        self.clusterAddress = clusterAddress
        self.statuses = statuses
        self.abilities = abilities
        features = LastReleaseAnnouncement.features(of: abilities)
    }
}

/// A manager's answer to a registration.
public struct Session: Codable, Sendable, Equatable {
    public var id: String
    public var heartbeatPeriodNanoseconds: Int64
    public var managers: [ManagerEndpoint]
    private var version: Int? = ProtocolVersion.current
    private var features: UInt32? = LastReleaseAnnouncement.leaderFeatures
    private var level: Int? = LastReleaseAnnouncement.level

    /// The leader's `ProtocolVersion`; nil for a release before 0.6.0.
    public var protocolVersion: Int? {
        version ?? (level == LastReleaseAnnouncement.level ? LastReleaseAnnouncement.protocolVersion : nil)
    }

    public init(id: String, heartbeatPeriodNanoseconds: Int64, managers: [ManagerEndpoint]) {
        self.id = id
        self.heartbeatPeriodNanoseconds = heartbeatPeriodNanoseconds
        self.managers = managers
    }
}

/// Asks for a container's place on networks of the cluster.
public struct AttachmentRequest: Codable, Sendable, Equatable {
    /// Chosen by the node.
    public var taskID: String
    public var containerName: String
    /// `attachment`, the networks by name or ID, and of the container what names and resolvers need.
    public var spec: TaskSpec

    public init(taskID: String, containerName: String, spec: TaskSpec) {
        self.taskID = taskID
        self.containerName = containerName
        self.spec = spec
    }
}

/// Where a manager is reached.
public struct ManagerEndpoint: Codable, Sendable, Hashable {
    public var nodeID: String
    /// `IP:PORT` of the cluster port.
    public var address: String

    public init(nodeID: String, address: String) {
        self.nodeID = nodeID
        self.address = address
    }
}

/// The new status of one task.
public struct TaskStatusUpdate: Codable, Sendable, Equatable {
    public var taskID: String
    public var status: TaskStatus

    public init(taskID: String, status: TaskStatus) {
        self.taskID = taskID
        self.status = status
    }
}

/// All that a node is to run: the first assignment of a session.
public struct AssignmentSet: Codable, Sendable, Equatable {
    public var sequence: UInt64
    /// Sorted by id.
    public var tasks: [ClusterTask]
    public var networkState: NetworkState
    /// Ids of the secrets and configs that these tasks use, of those that there are; the node forgets all others.
    public var files: [String]?
    /// Ids of further tasks of the node, which come in the next messages.
    public var laterTasks: [String]?
    /// The groups of `Registration.endpoints` that are current and left out of `networkState`, by network ID.
    public var keptEndpoints: [String: UInt64]?

    public init(
        sequence: UInt64, tasks: [ClusterTask], networkState: NetworkState, files: [String] = [],
        laterTasks: [String] = []
    ) {
        self.sequence = sequence
        self.tasks = tasks
        self.networkState = networkState
        self.files = files.isEmpty ? nil : files
        self.laterTasks = laterTasks.isEmpty ? nil : laterTasks
    }
}

/// The data of a secret or a config.
public struct AssignedFile: Codable, Sendable, Equatable {
    public var id: String
    public var content: Base64Bytes

    /// True for a `FileTemplate`. Only agents that take `.templates` get tasks with one.
    public var isTemplate: Bool?

    public init(id: String, content: Base64Bytes, isTemplate: Bool = false) {
        self.isTemplate = isTemplate ? true : nil
        self.id = id
        self.content = content
    }
}

/// Changes since the assignments that were sent before.
public struct AssignmentChanges: Codable, Sendable, Equatable {
    public var sequence: UInt64
    public var updatedTasks: [ClusterTask]
    /// Tasks the managers no longer know: stop and remove what is left of them.
    public var removedTasks: [String]
    /// Changes of the node's network state; nil if there are none.
    public var networkChanges: NetworkStateChanges?
    /// Ids of secrets and configs that no task of the node uses any more: the node forgets them.
    public var removedFiles: [String]?

    public init(
        sequence: UInt64, updatedTasks: [ClusterTask] = [], removedTasks: [String] = [],
        networkChanges: NetworkStateChanges? = nil, removedFiles: [String] = []
    ) {
        self.sequence = sequence
        self.updatedTasks = updatedTasks
        self.removedTasks = removedTasks
        self.networkChanges = networkChanges
        self.removedFiles = removedFiles.isEmpty ? nil : removedFiles
    }
}
