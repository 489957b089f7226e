public import DockerAPI
public import Platform

/// The specification of a container: image, process, files, limits and network. `ContainerRecord` keeps it on disk, so
/// a new field must be optional, or older records no longer open.
public struct ContainerSpecification: Codable, Sendable {
    /// 64 hexadecimal digits.
    public var id: String
    public var name: String
    /// A name or an ID of an image on this node.
    public var image: String
    public var network: ContainerNetwork
    public var labels: [String: String] = [:]

    /// Replaces the image's entrypoint, and removes its command.
    public var entrypoint: [String] = []
    /// Replaces the image's command.
    public var command: [String] = []
    /// `NAME=value`, or `NAME` to remove a variable of the image.
    public var environment: [String] = []
    public var workingDirectory: String?
    /// `user[:group]`, by name or number.
    public var user: String?
    public var groups: [String] = []
    public var hasTerminal = false
    public var isStdinOpen = false
    /// A name or number; nil takes the image's.
    public var stopSignal: String?
    /// How long the stop signal may take before SIGKILL follows.
    public var stopGrace: Duration = .seconds(10)

    /// Nil takes the first 12 digits of the ID.
    public var hostname: String?
    /// A host name by which the Engine API finds the container while it runs. Only the managers choose one.
    public var alias: String?
    /// `IP name [alias...]` lines for `/etc/hosts`, after those of the network.
    public var hosts: [String] = []
    public var isRootReadOnly = false
    public var mounts: [ContainerMount] = []
    /// Containers whose volumes and binds it has as well: `ID`, `ID:ro`.
    public var volumesFrom: [String]?
    /// Containers with the same owner have the same anonymous volumes, which outlive them. The slot of a stack's task is an owner.
    public var volumeOwner: String?
    /// How it uses the volumes that its image declares; nil takes all defaults.
    public var imageVolumeUse: VolumeUse?
    /// Nil outside of tasks, and for containers of earlier versions.
    package var database: DatabaseRules?
    public var files: [ContainerFile] = []

    public var limits = ContainerLimits()
    /// The bytes of memory that the scheduler has reserved for its task. See `KillOrder`.
    public var reservedMemory: Int64?
    /// The priority of its task, from 0 to 100; nil for the default. See `KillOrder`.
    public var priority: Int?
    /// By their names in setrlimit(2), without `RLIMIT_`.
    public var resourceLimits: [ResourceLimit] = []
    /// True raises the soft limit of open files to the hard one, unless `resourceLimits` or the node's defaults set that limit.
    public var raisesOpenFileLimit: Bool?
    public var sysctls: [String: String] = [:]
    public var addedCapabilities: [String] = []
    public var droppedCapabilities: [String] = []
    /// How much of its output is kept; nil takes the default.
    public var logLimits: LogLimits?
    /// A log driver by its name; nil is `json-file`.
    public var logDriver: String?
    /// The driver's options, `max-size` and `max-file` among them.
    public var logOptions: [String: String]?

    /// Ends the container's standard input with the first client that gave it some. Not for a terminal.
    public var closesStdinAfterFirst: Bool?
    /// Of its terminal; nil as long as nobody has said.
    public var terminalSize: TerminalSize?

    /// `stdin`, `stdout`, `stderr`: to which its creator connects.
    public var attachedStreams: [String]?
    /// The name that getdomainname(2) tells.
    public var domainName: String?
    /// The container's own settings of health checks; the rest comes from the image.
    public var healthCheck: HealthCheck?
    /// True adds `EarlyChecks` until the first check has passed.
    public var checksHealthEarly: Bool?
    /// The targets of the mounts that were empty at its last start; nil if there were none, or without early checks.
    var emptyMounts: [String]?
    /// The targets of the mounts that it may be initializing; nil once its first start has finished, or if it has none.
    package internal(set) var firstStartMounts: [String]?
    /// The nanoseconds after its start in which it does not become unhealthy, unless it has been healthy.
    public var startLimit: Int64?

    /// Runs the command without the image's entrypoint.
    public var ignoresImageEntrypoint: Bool?
    /// Its share of the host and what it sees of it, beyond the limits and capabilities above.
    public var options: HostOptions?
    /// Containers with the same owner share a range of the host's users if they have a user namespace.
    public var usersOwner: String?
    /// Set by the engine if it has a user namespace.
    var userMapping: UserMapping?
    /// Nil for a task's container.
    public var standalone: StandaloneOptions?

    public init(id: String, name: String, image: String, network: ContainerNetwork) {
        self.id = id
        self.name = name
        self.image = image
        self.network = network
    }
}

/// Upper limits of a container's resources; nil or 0 is no limit.
public struct ContainerLimits: Codable, Sendable, Equatable {
    /// Billionths of a CPU.
    public var nanoCPUs: Int64?
    public var memoryBytes: Int64?
    public var processes: Int64?

    public init(nanoCPUs: Int64? = nil, memoryBytes: Int64? = nil, processes: Int64? = nil) {
        self.nanoCPUs = nanoCPUs
        self.memoryBytes = memoryBytes
        self.processes = processes
    }
}

/// One limit of setrlimit(2); -1 is unlimited.
public struct ResourceLimit: Codable, Sendable, Equatable {
    /// Without `RLIMIT_`, in any letter case.
    public var name: String
    public var soft: Int64
    public var hard: Int64

    public init(name: String, soft: Int64, hard: Int64) {
        self.name = name
        self.soft = soft
        self.hard = hard
    }
}

/// A file whose data is kept in memory only and given when the container starts.
public struct ContainerFile: Codable, Sendable, Equatable {
    /// Names the data among those given to `ContainerEngine.start`.
    public var contentID: String
    /// For error messages.
    public var name: String
    /// Where it is in the container; nil mounts it nowhere.
    public var path: String?
    public var userID: UInt32
    public var groupID: UInt32
    /// Permission bits.
    public var mode: UInt32
    public var mayExecute: Bool
    /// The variable of the container's processes that has the data as its value.
    public var variable: String?
    /// True if its data can be replaced while the container runs. The container then mounts its whole directory, which has only this file.
    public var isRenewable: Bool?

    public init(
        contentID: String, name: String, path: String?, userID: UInt32 = 0, groupID: UInt32 = 0, mode: UInt32 = 0o444,
        mayExecute: Bool = false
    ) {
        self.contentID = contentID
        self.name = name
        self.path = path
        self.userID = userID
        self.groupID = groupID
        self.mode = mode
        self.mayExecute = mayExecute
    }
}

/// The network that a container starts in.
public struct ContainerNetwork: Codable, Sendable, Equatable {
    /// The file that pins its network namespace; nil for the host's own.
    public var namespacePath: String?
    /// The content of `/etc/hosts`.
    public var hosts: String
    /// The content of `/etc/resolv.conf`.
    public var resolverConfiguration: String
    /// Gives it a new network namespace with nothing but a loopback interface.
    public var isIsolated: Bool?
    /// On networks of the cluster: its place on the bridge to its host. Nil where nothing leaves its networks.
    public var hostLeg: HostLeg?

    /// Where a container's published ports lead, and its way out.
    public struct HostLeg: Codable, Sendable, Equatable {
        public var address: IPv4Address
        /// The host's.
        public var gateway: IPv4Address

        public init(address: IPv4Address, gateway: IPv4Address) {
            self.address = address
            self.gateway = gateway
        }
    }

    /// The host's address as the container sees it.
    var gateway: IPv4Address? { place?.gateway ?? hostLeg?.gateway }

    /// The container whose network namespace it joins, where that is a task's; by ID.
    var owner: String?
    /// Its addresses and ports on networks of this node.
    var place: ContainerPlace?

    public init(namespacePath: String?, hosts: String, resolverConfiguration: String, isIsolated: Bool? = nil) {
        self.isIsolated = isIsolated
        self.namespacePath = namespacePath
        self.hosts = hosts
        self.resolverConfiguration = resolverConfiguration
    }

    /// The same for another container, in the network namespace of the one that has it.
    public func shared(by owner: String) -> ContainerNetwork {
        var network = self
        (network.owner, network.place) = (owner, nil)
        return network
    }
}
