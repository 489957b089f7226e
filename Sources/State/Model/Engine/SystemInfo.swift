import DockerAPI
public import Platform

/// Information about the node and its cluster (`GET /info`).
public struct SystemInfo: Codable, Sendable, Equatable {
    public var id: String
    public var name: String
    public var containers: Int
    public var containersRunning: Int
    public var containersPaused: Int
    public var containersStopped: Int
    public var images: Int
    public var driver: String
    public var driverStatus: [[String]]
    public var systemTime: Timestamp
    public var loggingDriver: String
    public var cgroupDriver: String
    public var cgroupVersion: String
    public var kernelVersion: String
    public var operatingSystem: String
    public var osVersion: String
    public var osType: String
    public var architecture: String
    public var ncpu: Int
    public var memTotal: Int64
    public var dockerRootDir: String
    public var serverVersion: String
    public var defaultRuntime: String
    public var runtimes: [String: Runtime]
    public var plugins: Plugins
    public var swarm: Swarm
    public var memoryLimit = true
    public var pidsLimit = true
    public var ipv4Forwarding = true
    public var warnings: [String]?
    /// Whether the daemon logs what its loops decide.
    public var debug: Bool?
    public var swapLimit: Bool?
    public var cpuPeriodLimit: Bool?
    public var cpuQuotaLimit: Bool?
    public var cpuShares: Bool?
    public var cpuSet: Bool?
    public var outOfMemoryKillDisable: Bool?
    public var bridgeFilter: Bool?
    public var bridgeFilterIPv6: Bool?
    /// Whether containers go on while the daemon does not run.
    public var liveRestoreEnabled: Bool?
    public var experimentalBuild: Bool?
    public var labels: [String]?
    /// The name under which clients keep their login at the default registry.
    public var indexServer: String?
    /// `name=seccomp,profile=builtin`
    public var securityOptions: [String]?
    /// Where vendors describe devices by the Container Device Interface.
    public var deviceDirectories: [String]?
    public var discoveredDevices: [DiscoveredDevice]?

    public init(
        id: String, name: String, containers: Int, containersRunning: Int, containersStopped: Int, images: Int,
        systemTime: Timestamp, cgroupVersion: String, kernelVersion: String, operatingSystem: String,
        osVersion: String, architecture: String, ncpu: Int, memTotal: Int64, rootDirectory: String,
        serverVersion: String, runtime: String, runtimePath: String, swarm: Swarm
    ) {
        self.id = id
        self.name = name
        self.containers = containers
        self.containersRunning = containersRunning
        self.containersPaused = 0
        self.containersStopped = containersStopped
        self.images = images
        self.driver = "overlay2"
        self.driverStatus = [["Supports d_type", "true"]]
        self.systemTime = systemTime
        self.loggingDriver = "json-file"
        self.cgroupDriver = "cgroupfs"
        self.cgroupVersion = cgroupVersion
        self.kernelVersion = kernelVersion
        self.operatingSystem = operatingSystem
        self.osVersion = osVersion
        self.osType = "linux"
        self.architecture = architecture
        self.ncpu = ncpu
        self.memTotal = memTotal
        self.dockerRootDir = rootDirectory
        self.serverVersion = serverVersion
        self.defaultRuntime = runtime
        self.runtimes = [runtime: Runtime(path: runtimePath)]
        self.plugins = Plugins()
        self.swarm = swarm
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case name = "Name"
        case containers = "Containers"
        case containersRunning = "ContainersRunning"
        case containersPaused = "ContainersPaused"
        case containersStopped = "ContainersStopped"
        case images = "Images"
        case driver = "Driver"
        case driverStatus = "DriverStatus"
        case systemTime = "SystemTime"
        case loggingDriver = "LoggingDriver"
        case cgroupDriver = "CgroupDriver"
        case cgroupVersion = "CgroupVersion"
        case kernelVersion = "KernelVersion"
        case operatingSystem = "OperatingSystem"
        case osVersion = "OSVersion"
        case osType = "OSType"
        case architecture = "Architecture"
        case ncpu = "NCPU"
        case memTotal = "MemTotal"
        case dockerRootDir = "DockerRootDir"
        case serverVersion = "ServerVersion"
        case defaultRuntime = "DefaultRuntime"
        case runtimes = "Runtimes"
        case plugins = "Plugins"
        case swarm = "Swarm"
        case memoryLimit = "MemoryLimit"
        case pidsLimit = "PidsLimit"
        case ipv4Forwarding = "IPv4Forwarding"
        case warnings = "Warnings"
        case debug = "Debug"
        case swapLimit = "SwapLimit"
        case cpuPeriodLimit = "CpuCfsPeriod"
        case cpuQuotaLimit = "CpuCfsQuota"
        case cpuShares = "CPUShares"
        case cpuSet = "CPUSet"
        case outOfMemoryKillDisable = "OomKillDisable"
        case bridgeFilter = "BridgeNfIptables"
        case bridgeFilterIPv6 = "BridgeNfIp6tables"
        case liveRestoreEnabled = "LiveRestoreEnabled"
        case experimentalBuild = "ExperimentalBuild"
        case labels = "Labels"
        case indexServer = "IndexServerAddress"
        case securityOptions = "SecurityOptions"
        case deviceDirectories = "CDISpecDirs"
        case discoveredDevices = "DiscoveredDevices"
    }

    /// A device that containers can ask for.
    public struct DiscoveredDevice: Codable, Sendable, Equatable {
        /// Who knows of it: `cdi`.
        public var source: String
        /// `nvidia.com/gpu=0`
        public var id: String

        public init(source: String, id: String) {
            self.source = source
            self.id = id
        }

        enum CodingKeys: String, CodingKey {
            case source = "Source"
            case id = "ID"
        }
    }

    /// Where an OCI runtime is.
    public struct Runtime: Codable, Sendable, Equatable {
        public var path: String

        public init(path: String) { self.path = path }
    }

    /// The drivers that the engine has, by kind.
    public struct Plugins: Codable, Sendable, Equatable {
        public var volume = ["local"]
        public var network = ["bridge", "host", "overlay"]
        public var log = LogSettings.Driver.allCases.map(\.rawValue).filter { $0 != "none" }

        public init() {}

        enum CodingKeys: String, CodingKey {
            case volume = "Volume"
            case network = "Network"
            case log = "Log"
        }
    }

    /// The node's part in a cluster.
    public struct Swarm: Codable, Sendable, Equatable {
        public var nodeID = ""
        public var nodeAddress = ""
        public var localNodeState = LocalNodeState.inactive
        public var controlAvailable = false
        public var error = ""
        public var remoteManagers: [RemoteManager]?
        public var nodes: Int?
        public var managers: Int?
        /// The cluster; its tokens are in none of its parts.
        public var cluster: Cluster?

        public init() {}

        enum CodingKeys: String, CodingKey {
            case nodeID = "NodeID"
            case nodeAddress = "NodeAddr"
            case localNodeState = "LocalNodeState"
            case controlAvailable = "ControlAvailable"
            case error = "Error"
            case remoteManagers = "RemoteManagers"
            case nodes = "Nodes"
            case managers = "Managers"
            case cluster = "Cluster"
        }
    }

    /// This node's part in a cluster.
    public enum LocalNodeState: String, Codable, Sendable { case inactive, pending, active, error, locked }

    /// A manager and its `IP:PORT`.
    public struct RemoteManager: Codable, Sendable, Equatable {
        public var nodeID: String
        public var address: String

        public init(nodeID: String, address: String) {
            self.nodeID = nodeID
            self.address = address
        }

        enum CodingKeys: String, CodingKey {
            case nodeID = "NodeID"
            case address = "Addr"
        }
    }
}
