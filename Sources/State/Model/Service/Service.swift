public import Platform

/// A service: what should run, how many, reachable how (Engine API `Service`).
public struct Service: SpecifiedObject {
    public static let table = "service"

    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var spec: ServiceSpec
    public var previousSpec: ServiceSpec?
    public var endpoint: ServiceEndpoint
    public var updateStatus: UpdateStatus?
    /// The version of `spec` itself: tasks of an older one are replaced.
    public var specVersion = ObjectVersion()
    /// An extra field.
    public var specBase: ObjectVersion? = ObjectVersion()
    /// Of jobs alone.
    public var jobStatus: JobStatus?
    /// The `specVersion` that may replace all tasks: its canaries were promoted, or it is known to work. An extra field, as the next.
    public var promotedVersion: ObjectVersion?
    /// The versions whose tasks get requests while two run side by side; nil: all.
    public var serving: ServingVersions?
    /// The last runs of a job, the latest first, and all that go on. An extra field, as the next one is.
    public var jobRuns: [JobRun]?
    /// Of services that are scaled automatically.
    public var scaling: ScalingStatus?
    /// The nodes of slots that had no tasks. Only `Migration.volumeRecords` reads it. An extra field, as is the next.
    public var volumePlaces: [VolumePlace]?
    /// Nil until that step has run for this service. A leader of 0.6.0 runs it for each service without this mark.
    public var hasVolumeRecords: Bool? = true
    /// The team whose trust it has in routes, groups and network policies; nil for that of the administrators. See
    /// `ServiceRules.team(of:after:writer:)`. An extra field, as are the next four.
    public var team: Team?
    /// The team that has changed or run it last, if that is not `team`. Its tasks displace only those of this team, or else of `team`.
    public var lastTeam: Team?
    /// Whether a caller without labels has chosen its priority since the team's last change. Nil for no.
    public var displacesOtherTeams: Bool?
    /// Set once a token with labels has written its containers.
    public var volumeLimit: VolumeLimit?
    /// For a member of a group: the name of the main service that it found in its own stack. It joins no service of another name.
    public var mainName: String?
    /// Hosts in Traefik's labels that their writer had no right to. They are not served when these labels are turned on.
    public var deniedHosts: [RouteHost]?
    /// True if its routes from Traefik's labels redirect HTTP to HTTPS. Those from before version 0.4.0 do not. An extra field.
    public var redirectsHTTP: Bool?
    /// The architectures that its images run on, by digest. Only a cluster with several architectures records them. An extra field.
    public var imageArchitectures: [String: [String]]?
    /// Set on all services of a stack that has the label `Label.sleep`. An extra field.
    public var sleep: ServiceSleep?
    /// True if a rollback has restored the definition of this one-time service. It gets no task until the settings of its tasks change.
    /// An extra field.
    public var isRestored: Bool?
    /// Only in answers to `GET /services?status=true`.
    public var serviceStatus: ServiceStatus?

    public var name: String? { spec.name }

    public init(id: String, createdAt: Timestamp, spec: ServiceSpec) {
        self.id = id
        self.createdAt = createdAt
        self.updatedAt = createdAt
        self.spec = spec
        self.endpoint = ServiceEndpoint()
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case spec = "Spec"
        case previousSpec = "PreviousSpec"
        case endpoint = "Endpoint"
        case updateStatus = "UpdateStatus"
        case specVersion = "SpecVersion"
        case specBase = "SpecBase"
        case jobStatus = "JobStatus"
        case promotedVersion = "PromotedVersion"
        case serving = "Serving"
        case jobRuns = "JobRuns"
        case scaling = "Scaling"
        case volumePlaces = "VolumePlaces"
        case hasVolumeRecords = "HasVolumeRecords"
        case team = "Team"
        case lastTeam = "LastTeam"
        case displacesOtherTeams = "DisplacesOtherTeams"
        case volumeLimit = "VolumeLimit"
        case mainName = "MainName"
        case deniedHosts = "DeniedHosts"
        case redirectsHTTP = "RedirectsHTTP"
        case imageArchitectures = "ImageArchitectures"
        case sleep = "Sleep"
        case isRestored = "Restored"
        case serviceStatus = "ServiceStatus"
    }
}

/// Which run of a job is the present one. Each run has tasks of its own.
public struct JobStatus: Codable, Sendable, Equatable {
    /// Counts the runs.
    public var iteration: ObjectVersion
    /// When the first task of this run was made; nil while there is none.
    public var lastExecution: Timestamp?
    /// The schedule that the instants below are of. An extra field, as they are.
    public var schedule: String?
    /// Up to when runs that were due have begun, or were passed over.
    public var dueUntil: Timestamp?
    /// When the last run was due that did not begin because the one before was still going on.
    public var skippedAt: Timestamp?
    /// The highest number of a run that was started beside the present one; nil if there was none.
    public var lastNumber: UInt64?
    /// The last value of `iteration` whose run was ended at its time limit. An extra field.
    public var timedOutRun: UInt64?

    public init(iteration: ObjectVersion = ObjectVersion(), lastExecution: Timestamp? = nil) {
        self.iteration = iteration
        self.lastExecution = lastExecution
    }

    /// The number of the run that begins next.
    public var nextNumber: UInt64 { max(iteration.index, lastNumber ?? 0) + 1 }

    /// The status of the run after this one.
    public var next: JobStatus {
        var next = self
        next.iteration.index = nextNumber
        next.lastExecution = nil
        return next
    }

    enum CodingKeys: String, CodingKey {
        case iteration = "JobIteration"
        case lastExecution = "LastExecution"
        case schedule = "Schedule"
        case dueUntil = "DueUntil"
        case skippedAt = "SkippedAt"
        case lastNumber = "LastNumber"
        case timedOutRun = "TimedOutRun"
    }
}

/// How many tasks run, should run and have completed.
public struct ServiceStatus: Codable, Sendable, Equatable {
    public var runningTasks: UInt64
    public var desiredTasks: UInt64
    public var completedTasks: UInt64
    /// Published ports that do not lead to the service on some nodes; nil if all do. Docker has no word for it.
    public var takenPorts: [TakenPort]?
    /// Some tasks that wait for their volumes, each with the reason; nil if there are none. Docker has no word for it.
    public var volumeWaits: [String]?

    public init(
        runningTasks: UInt64, desiredTasks: UInt64, completedTasks: UInt64, takenPorts: [TakenPort]? = nil,
        volumeWaits: [String]? = nil
    ) {
        self.volumeWaits = volumeWaits
        self.runningTasks = runningTasks
        self.desiredTasks = desiredTasks
        self.completedTasks = completedTasks
        self.takenPorts = takenPorts
    }

    /// A published port that another program has on a node.
    public struct TakenPort: Codable, Sendable, Equatable {
        public var nodeID: String
        public var transport: TransportProtocol
        public var port: UInt16

        public init(nodeID: String, transport: TransportProtocol, port: UInt16) {
            self.nodeID = nodeID
            self.transport = transport
            self.port = port
        }

        enum CodingKeys: String, CodingKey {
            case nodeID = "NodeID"
            case transport = "Protocol"
            case port = "PublishedPort"
        }
    }

    enum CodingKeys: String, CodingKey {
        case runningTasks = "RunningTasks"
        case desiredTasks = "DesiredTasks"
        case completedTasks = "CompletedTasks"
        case takenPorts = "TakenPorts"
        case volumeWaits = "VolumeWaits"
    }
}

/// How far an update or a rollback has come.
public struct UpdateStatus: Codable, Sendable, Equatable {
    /// `updating`, `paused`, `completed`, `rollback_started`, `rollback_paused` or `rollback_completed`.
    public var state: String
    public var startedAt: Timestamp?
    public var completedAt: Timestamp?
    public var message: String? { didSet { statedRoutine = nil } }
    /// Whether it is paused until somebody promotes its canaries. An extra field; nil for no.
    public var awaitsPromotion: Bool?
    /// Whether it has had more replicas than canaries. It then needs a promotion, however the service is scaled later. An extra field.
    public var hasCanaryStage: Bool?
    /// Set when the new tasks have answered too many requests with errors, in words. An extra field.
    public var errorRate: String?
    /// Whether the managers have started this rollback after a failure. An extra field; nil for no.
    public var isAutomaticRollback: Bool?
    /// An extra field; nil for no.
    private var statedRoutine: Bool?

    /// The message of an update that runs as planned.
    public static let inProgress = "update in progress"

    /// Whether `message` only says that it runs. Setting `message` clears it.
    public var isRoutine: Bool {
        get { statedRoutine == true }
        set { statedRoutine = newValue ? true : nil }
    }

    /// The status of an update or rollback that runs as planned.
    public static func routine(
        _ state: String, startedAt: Timestamp, completedAt: Timestamp? = nil, message: String = inProgress
    ) -> UpdateStatus {
        var status = UpdateStatus(state: state, startedAt: startedAt, completedAt: completedAt, message: message)
        status.isRoutine = true
        return status
    }

    public init(state: String, startedAt: Timestamp? = nil, completedAt: Timestamp? = nil, message: String? = nil) {
        self.state = state
        self.startedAt = startedAt
        self.completedAt = completedAt
        self.message = message
    }

    enum CodingKeys: String, CodingKey {
        case state = "State"
        case startedAt = "StartedAt"
        case completedAt = "CompletedAt"
        case message = "Message"
        case awaitsPromotion = "AwaitsPromotion"
        case hasCanaryStage = "HasCanaryStage"
        case errorRate = "ErrorRate"
        case isAutomaticRollback = "AutomaticRollback"
        case statedRoutine = "Routine"
    }
}

/// Published ports and virtual addresses of a service, as assigned by the allocator.
public struct ServiceEndpoint: Codable, Sendable, Equatable {
    public var spec: EndpointSpec?
    public var ports: [PortConfig]?
    public var virtualIPs: [VirtualIP]?

    public init(spec: EndpointSpec? = nil, ports: [PortConfig]? = nil, virtualIPs: [VirtualIP]? = nil) {
        self.spec = spec
        self.ports = ports
        self.virtualIPs = virtualIPs
    }

    enum CodingKeys: String, CodingKey {
        case spec = "Spec"
        case ports = "Ports"
        case virtualIPs = "VirtualIPs"
    }

    /// The service's address on one network.
    public struct VirtualIP: Codable, Sendable, Equatable {
        public var networkID: String
        /// Address with prefix length: `10.0.1.2/24`.
        public var address: String

        public init(networkID: String, address: String) {
            self.networkID = networkID
            self.address = address
        }

        enum CodingKeys: String, CodingKey {
            case networkID = "NetworkID"
            case address = "Addr"
        }
    }
}
