public import Platform

/// The role of a node: all run tasks, managers also replicate and decide.
public enum NodeRole: String, Codable, Sendable, Hashable { case worker, manager }

/// Whether a node takes new tasks (`active`), only keeps those it has (`pause`), or gives them up (`drain`).
public enum NodeAvailability: String, Codable, Sendable, Hashable, AbsentWhenEmpty { case active, pause, drain }

/// The state of a node, by its heartbeats.
public enum NodeState: String, Codable, Sendable, Hashable { case unknown, down, ready, disconnected }

/// The leader's view of another manager.
public enum Reachability: String, Codable, Sendable, Hashable { case unknown, unreachable, reachable }

/// A member of the cluster (Engine API `Node`).
public struct Node: SpecifiedObject {
    public static let table = "node"

    public var id: String
    public var version = ObjectVersion()
    public var createdAt: Timestamp
    public var updatedAt: Timestamp
    public var spec: NodeSpec
    /// Kept once for all copies: there may be ten thousand nodes, and planners look at all of them.
    @Shared public var description: NodeDescription
    public var status: NodeStatus
    public var managerStatus: ManagerStatus?
    /// Where the other nodes' VXLAN devices send to. An extra field: Docker keeps it to itself.
    public var dataPathAddress: String?
    /// The certificate that the node has reported to use. An extra field.
    public var certificate: NodeCertificate?
    /// `IP:PORT` of its cluster port, or of where it would be on a worker. An extra field.
    public var clusterAddress: String?
    /// The present role, if it was ever changed: a manager that is to be a worker stays one until it has left the
    /// consensus group. `spec.role` is the wish. An extra field.
    public var role: NodeRole?
    /// How often it was made a manager since it joined; nil for never. An extra field.
    public var incarnation: UInt32?
    /// What the node reports about its host, such as an unreachable address. It ends with the messages of `conditions`. An extra field.
    public var problem: String? { didSet { statedFullDisk = nil } }
    /// An extra field; nil for no.
    private var statedFullDisk: Bool?
    /// The faults that its host has reported; nil for none. An extra field.
    public var conditions: [NodeCondition]?
    /// The largest `memoryForContainers` that it has had, if that was more than today's. An extra field.
    public var previousMemory: Int64?
    /// Whether its host shuts down or reboots, as it said last; nil for no. An extra field.
    public var isShuttingDown: Bool?
    /// Extra fields for release 0.6.0: see `LastReleaseAnnouncement`.
    public internal(set) var features: UInt32?
    var dispatchLevel: Int?
    /// The abilities of its host, as last reported; nil until it has registered. An extra field.
    public var abilities: [HostAbility]?
    /// An extra field.
    public var specBase: ObjectVersion? = ObjectVersion()

    public var name: String? { spec.name }

    public init(
        id: String, createdAt: Timestamp, spec: NodeSpec, description: NodeDescription, status: NodeStatus,
        managerStatus: ManagerStatus? = nil, dataPathAddress: String? = nil, certificate: NodeCertificate? = nil,
        clusterAddress: String? = nil
    ) {
        self.id = id
        self.createdAt = createdAt
        self.updatedAt = createdAt
        self.spec = spec
        self.description = description
        self.status = status
        self.managerStatus = managerStatus
        self.dataPathAddress = dataPathAddress
        self.certificate = certificate
        self.clusterAddress = clusterAddress
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case version = "Version"
        case createdAt = "CreatedAt"
        case updatedAt = "UpdatedAt"
        case spec = "Spec"
        case description = "Description"
        case status = "Status"
        case managerStatus = "ManagerStatus"
        case dataPathAddress = "DataPathAddr"
        case certificate = "Certificate"
        case clusterAddress = "ClusterAddr"
        case role = "Role"
        case incarnation = "Incarnation"
        case problem = "Problem"
        case statedFullDisk = "FullDisk"
        case conditions = "Conditions"
        case previousMemory = "PreviousMemory"
        case isShuttingDown = "ShuttingDown"
        case features = "Features"
        case dispatchLevel = "DispatchLevel"
        case abilities = "Abilities"
        case specBase = "SpecBase"
    }

    /// Whether `problem` includes a full or nearly full disk. Setting `problem` clears it.
    public var hasFullDisk: Bool {
        get { statedFullDisk == true }
        set { statedFullDisk = newValue ? true : nil }
    }

    /// The present role.
    public var currentRole: NodeRole { role ?? spec.role }

    /// Whether the node has said that its certificate is for what the managers take it for.
    public var hasItsCertificate: Bool {
        guard let certificate else { return role == nil }
        guard let noted = certificate.role else { return role == nil }
        return noted == currentRole && certificate.incarnation ?? 0 == incarnation ?? 0
    }

    /// Whether it gets new tasks while it is ready.
    public var isActive: Bool { spec.availability == .active && isShuttingDown != true }

    /// Whether it gives up the tasks that it has.
    public var isDrained: Bool { spec.availability == .drain || isShuttingDown == true }
}

/// Under which roots a node is and whom it trusts: SHA-256 of roots' DER to the base 36, as in join tokens.
public struct NodeCertificate: Codable, Sendable, Equatable {
    /// The root that issued its certificate.
    public var issuer: String
    /// All that it trusts.
    public var trusted: [String]
    /// The role in the certificate; nil if it was noted before nodes could change theirs.
    public var role: NodeRole?
    public var incarnation: UInt32?
    /// Nil if the managers have not learned it: versions up to 0.5.0 do not record it.
    public var expiresAt: Timestamp?

    public init(issuer: String, trusted: [String], role: NodeRole? = nil, incarnation: UInt32? = nil) {
        self.issuer = issuer
        self.trusted = trusted
        self.role = role
        self.incarnation = incarnation
    }

    enum CodingKeys: String, CodingKey {
        case issuer = "Issuer"
        case trusted = "Trusted"
        case role = "Role"
        case incarnation = "Incarnation"
        case expiresAt = "ExpiresAt"
    }
}

/// The users' settings of a node.
public struct NodeSpec: Codable, Sendable, Equatable {
    public var name: String?
    public var labels: [String: String]?
    public var role: NodeRole
    public var availability: NodeAvailability

    public init(
        name: String? = nil, labels: [String: String]? = nil, role: NodeRole, availability: NodeAvailability = .active
    ) {
        self.name = name
        self.labels = labels
        self.role = role
        self.availability = availability
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case labels = "Labels"
        case role = "Role"
        case availability = "Availability"
    }
}

/// The agent's description of its node.
public struct NodeDescription: Codable, Sendable, Equatable {
    public var hostname: String
    public var platform: Platform
    public var resources: Resources
    public var engine: EngineDescription
    /// Only in answers of the API.
    public var tlsInfo: TLSInfo?
    /// The `ProtocolVersion` of its daemon. An extra field.
    public var protocolVersion: Int?
    /// The networks of its host. Docker has no word for it.
    public var hostNetwork: HostNetwork?
    /// Where the node serves the cluster's registry; nil if it does not. Docker has no word for it.
    public var registryPort: UInt16?
    /// Nil on a node that cannot encrypt. Docker has no word for it.
    public var tunnelEnd: TunnelEnd?
    /// Nil on a node that cannot have tunnels to other sites. Docker has no word for it.
    public var siteEnd: SiteEnd?
    /// The kinds of isolation that work there. Docker has no word for it.
    public var isolation: NodeIsolation?
    /// The memory limit of all its containers together; nil without one. Docker has no word for it.
    public var containerMemory: Int64?

    /// The node's size: the memory that reservations count against.
    public var memoryForContainers: Int64 { containerMemory ?? resources.memoryBytes ?? 0 }

    public init(
        hostname: String, platform: Platform, resources: Resources, engine: EngineDescription, tlsInfo: TLSInfo? = nil,
        protocolVersion: Int? = ProtocolVersion.current, hostNetwork: HostNetwork? = nil
    ) {
        self.hostname = hostname
        self.platform = platform
        self.resources = resources
        self.engine = engine
        self.tlsInfo = tlsInfo
        self.protocolVersion = protocolVersion
        self.hostNetwork = hostNetwork
    }

    enum CodingKeys: String, CodingKey {
        case hostname = "Hostname"
        case platform = "Platform"
        case resources = "Resources"
        case engine = "Engine"
        case protocolVersion = "CommandLevel"
        case hostNetwork = "HostNetwork"
        case registryPort = "RegistryPort"
        case tunnelEnd = "TunnelEnd"
        case siteEnd = "SiteEnd"
        case isolation = "Isolation"
        case containerMemory = "ContainerMemory"
        case tlsInfo = "TLSInfo"
    }

    /// The node's trusted root (Engine API `TLSInfo`).
    public struct TLSInfo: Codable, Sendable, Equatable {
        /// PEM, one root after the other.
        public var trustRoot: String

        public init(trustRoot: String) { self.trustRoot = trustRoot }

        enum CodingKeys: String, CodingKey { case trustRoot = "TrustRoot" }
    }

    /// The machine and the operating system an image must fit.
    public struct Platform: Codable, Sendable, Hashable {
        /// As `uname -m` spells it: `x86_64`, `aarch64`.
        public var architecture: String?
        public var os: String?

        public init(architecture: String?, os: String?) {
            self.architecture = architecture
            self.os = os
        }

        enum CodingKeys: String, CodingKey {
            case architecture = "Architecture"
            case os = "OS"
        }
    }
}

/// The engine on a node, its labels and plugins.
public struct EngineDescription: Codable, Sendable, Equatable {
    public var engineVersion: String
    public var labels: [String: String]?
    public var plugins: [Plugin]?

    public init(engineVersion: String, labels: [String: String]? = nil, plugins: [Plugin]? = nil) {
        self.engineVersion = engineVersion
        self.labels = labels
        self.plugins = plugins
    }

    enum CodingKeys: String, CodingKey {
        case engineVersion = "EngineVersion"
        case labels = "Labels"
        case plugins = "Plugins"
    }

    /// One capability of the engine, such as a network driver.
    public struct Plugin: Codable, Sendable, Equatable {
        public var type: String
        public var name: String

        public init(type: String, name: String) {
            self.type = type
            self.name = name
        }

        enum CodingKeys: String, CodingKey {
            case type = "Type"
            case name = "Name"
        }
    }
}

/// A node as the managers last saw it (Engine API `NodeStatus`).
public struct NodeStatus: Codable, Sendable, Equatable {
    public var state: NodeState
    /// For people. Setting it clears `reason`.
    public var message: String? { didSet { reason = nil } }
    public var address: String?
    /// What `message` means; nil if programs need not know. An extra field.
    public var reason: NodeReason?

    public init(state: NodeState, message: String? = nil, address: String? = nil) {
        self.state = state
        self.message = message
        self.address = address
    }

    enum CodingKeys: String, CodingKey {
        case state = "State"
        case message = "Message"
        case address = "Addr"
        case reason = "Reason"
    }
}

/// A manager's part in consensus (Engine API `ManagerStatus`).
public struct ManagerStatus: Codable, Sendable, Equatable {
    public var leader: Bool?
    public var reachability: Reachability
    public var address: String
    /// Its state is not what most managers have, or there is no most; absent where all is well. Docker has no word for it.
    public var differs: Bool?
    /// The number of committed entries that it has lacked for some seconds; absent if it keeps up. An extra field.
    public var lag: UInt64?
    /// True if it has lost entries that it had acknowledged, so that it does not vote. An extra field.
    public var isOutdated: Bool?

    public init(leader: Bool? = nil, reachability: Reachability, address: String, differs: Bool? = nil) {
        self.leader = leader
        self.reachability = reachability
        self.address = address
        self.differs = differs
    }

    enum CodingKeys: String, CodingKey {
        case leader = "Leader"
        case reachability = "Reachability"
        case address = "Addr"
        case differs = "StateDiffers"
        case lag = "Lag"
        case isOutdated = "Outdated"
    }
}
