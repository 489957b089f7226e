/// Half of a container's `HostConfig` (Engine API) as clients send and read it; the other is `HostOptions`, and `HostSettings` is both.
/// What is absent has Docker's default. Each topic has a file of its own that translates between these and `ContainerSpecification`.
package struct HostConfiguration: Codable, Sendable, Equatable {
    /// A limit of setrlimit(2).
    package struct Ulimit: Codable, Sendable, Equatable {
        var name: String
        var soft: Int64
        var hard: Int64
        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case soft = "Soft"
            case hard = "Hard"
        }

        package init(name: String, soft: Int64, hard: Int64) {
            self.name = name
            self.soft = soft
            self.hard = hard
        }
    }

    struct PortBinding: Codable, Sendable, Equatable {
        var hostIP: String?
        var hostPort: String?
        enum CodingKeys: String, CodingKey {
            case hostIP = "HostIp"
            case hostPort = "HostPort"
        }
    }

    struct RestartPolicyRequest: Codable, Sendable, Equatable {
        var name: String?
        var maximumRetryCount: Int?
        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case maximumRetryCount = "MaximumRetryCount"
        }
    }

    struct LogConfiguration: Codable, Sendable, Equatable {
        var type: String?
        var config: [String: String]?
        enum CodingKeys: String, CodingKey {
            case type = "Type"
            case config = "Config"
        }
    }

    // Resources
    package var memory: Int64?
    var nanoCPUs: Int64?
    var pidsLimit: Int64?
    package var ulimits: [Ulimit]?

    // Isolation
    var addedCapabilities: [String]?
    var droppedCapabilities: [String]?
    var groups: [String]?
    var isRootReadOnly: Bool?
    var sysctls: [String: String]?

    // Mounts
    var binds: [String]?
    var mounts: [MountRequest]?
    var tmpfs: [String: String]?
    var volumeDriver: String?
    var volumesFrom: [String]?

    // Network
    package var networkMode: String?
    var portBindings: [String: [PortBinding]?]?
    var publishesAllPorts: Bool?
    package var extraHosts: [String]?
    var nameServers: [String]?
    var nameServerOptions: [String]?
    var searchDomains: [String]?
    var links: [String]?

    // Life
    var restartPolicy: RestartPolicyRequest?
    var removesItself: Bool?
    var log: LogConfiguration?
    var consoleSize: [Int]?
    var containerIDFile: String?

    enum CodingKeys: String, CodingKey, CaseIterable {
        case memory = "Memory"
        case nanoCPUs = "NanoCpus"
        case pidsLimit = "PidsLimit"
        case ulimits = "Ulimits"
        case addedCapabilities = "CapAdd"
        case droppedCapabilities = "CapDrop"
        case groups = "GroupAdd"
        case isRootReadOnly = "ReadonlyRootfs"
        case sysctls = "Sysctls"
        case binds = "Binds"
        case mounts = "Mounts"
        case tmpfs = "Tmpfs"
        case volumeDriver = "VolumeDriver"
        case volumesFrom = "VolumesFrom"
        case networkMode = "NetworkMode"
        case portBindings = "PortBindings"
        case publishesAllPorts = "PublishAllPorts"
        case extraHosts = "ExtraHosts"
        case nameServers = "Dns"
        case nameServerOptions = "DnsOptions"
        case searchDomains = "DnsSearch"
        case links = "Links"
        case restartPolicy = "RestartPolicy"
        case removesItself = "AutoRemove"
        case log = "LogConfig"
        case consoleSize = "ConsoleSize"
        case containerIDFile = "ContainerIDFile"
    }

    init() {}

    /// The host configuration of a container.
    init(_ specification: ContainerSpecification) {
        showLimits(of: specification)
        showIsolation(of: specification)
        showMounts(of: specification)
        showNetwork(of: specification)
        showLife(of: specification)
    }

    /// Gives a container these settings.
    ///
    /// - Throws: `EngineError.invalid` or `.unsupported` that names the setting.
    func apply(to specification: inout ContainerSpecification) throws(EngineError) {
        try applyLimits(to: &specification)
        try applyIsolation(to: &specification)
        try applyMounts(to: &specification)
        try applyNetwork(to: &specification)
        try applyLife(to: &specification)
    }

    /// Refuses a setting that this node does not know, unless it says nothing.
    static func refuse(_ isGiven: Bool, _ name: String) throws(EngineError) {
        if isGiven { throw EngineError(.unsupported, "\(name) is not supported yet") }
    }
}
