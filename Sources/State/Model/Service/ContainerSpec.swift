public import DockerAPI

/// The container of a task (Engine API `ContainerSpec`).
public struct ContainerSpec: Codable, Sendable, Equatable {
    public var image: String
    public var labels: [String: String]?
    /// Replaces the image's entrypoint.
    public var command: [String]?
    /// Replaces the image's command.
    public var args: [String]?
    public var hostname: String?
    /// `NAME=value`, or `NAME` to take the image's away.
    public var env: [String]?
    public var dir: String?
    public var user: String?
    public var groups: [String]?
    public var tty: Bool?
    public var openStdin: Bool?
    public var readOnly: Bool?
    public var mounts: [Mount]?
    public var stopSignal: String?
    /// Nanoseconds from the stop signal to SIGKILL; default 10 s.
    public var stopGracePeriod: Int64?
    public var healthcheck: HealthCheck?
    /// `IP name [alias...]` lines for /etc/hosts.
    public var hosts: [String]?
    public var dnsConfig: DNSConfig?
    public var secrets: [FileReference]?
    public var configs: [FileReference]?
    public var initProcess: Bool?
    public var sysctls: [String: String]?
    public var capabilityAdd: [String]?
    public var capabilityDrop: [String]?
    public var ulimits: [Ulimit]?
    public var privileges: Privileges?
    /// -1000 to 1000: which processes the kernel ends first when memory is short.
    public var outOfMemoryScore: Int?
    /// Options that Docker has for containers and not for services.
    public var hostOptions: HostOptions?
    /// Run one after the other once the first process runs. The task runs when all of them have succeeded, and fails with one of them.
    public var postStart: [ContainerHook]?
    /// Run one after the other before the container is asked to stop.
    public var preStop: [ContainerHook]?

    public init(image: String, command: [String]? = nil, args: [String]? = nil, env: [String]? = nil) {
        self.image = image
        self.command = command
        self.args = args
        self.env = env
    }

    enum CodingKeys: String, CodingKey {
        case image = "Image"
        case labels = "Labels"
        case command = "Command"
        case args = "Args"
        case hostname = "Hostname"
        case env = "Env"
        case dir = "Dir"
        case user = "User"
        case groups = "Groups"
        case tty = "TTY"
        case openStdin = "OpenStdin"
        case readOnly = "ReadOnly"
        case mounts = "Mounts"
        case stopSignal = "StopSignal"
        case stopGracePeriod = "StopGracePeriod"
        case healthcheck = "Healthcheck"
        case hosts = "Hosts"
        case dnsConfig = "DNSConfig"
        case secrets = "Secrets"
        case configs = "Configs"
        case initProcess = "Init"
        case sysctls = "Sysctls"
        case capabilityAdd = "CapabilityAdd"
        case capabilityDrop = "CapabilityDrop"
        case ulimits = "Ulimits"
        case privileges = "Privileges"
        case outOfMemoryScore = "OomScoreAdj"
        case hostOptions = "HostConfig"
        case postStart = "PostStart"
        case preStop = "PreStop"
    }
}

/// A file system inside the container that is not the image's.
public struct Mount: Codable, Sendable, Equatable {
    /// The kind of a mount.
    public enum Kind: String, Codable, Sendable, AbsentWhenEmpty { case bind, volume, tmpfs, npipe, cluster, image }

    public var type: Kind?
    public var source: String?
    public var target: String
    public var readOnly: Bool?
    public var bindOptions: BindOptions?
    public var volumeOptions: VolumeOptions?
    public var tmpfsOptions: TmpfsOptions?
    public var imageOptions: ImageOptions?

    public init(type: Kind?, source: String? = nil, target: String, readOnly: Bool? = nil) {
        self.type = type
        self.source = source
        self.target = target
        self.readOnly = readOnly
    }

    enum CodingKeys: String, CodingKey {
        case type = "Type"
        case source = "Source"
        case target = "Target"
        case readOnly = "ReadOnly"
        case bindOptions = "BindOptions"
        case volumeOptions = "VolumeOptions"
        case tmpfsOptions = "TmpfsOptions"
        case imageOptions = "ImageOptions"
    }

    /// Only for `image`, whose image must have one layer.
    public struct ImageOptions: Codable, Sendable, Equatable {
        /// The file or directory at the top of the layer that is mounted.
        public var subpath: String?

        public init(subpath: String) { self.subpath = subpath }

        /// Whether `subpath` is one name, which cannot lead out of the layer.
        public var isValid: Bool {
            guard let subpath, !["", ".", ".."].contains(subpath) else { return false }
            return !subpath.utf8.contains { $0 == 0 || $0 == UInt8(ascii: "/") }
        }

        enum CodingKeys: String, CodingKey {
            case subpath = "Subpath"
        }
    }

    /// Only for `bind`: which mounts of the node the container sees.
    public struct BindOptions: Codable, Sendable, Equatable {
        /// `rprivate` (the default), `private`, `rshared`, `shared`, `rslave` or `slave`.
        public var propagation: String?
        public var nonRecursive: Bool?
        /// Makes a missing source a directory.
        public var createMountpoint: Bool?
        public var readOnlyNonRecursive: Bool?
        public var readOnlyForceRecursive: Bool?

        public init(propagation: String? = nil) { self.propagation = propagation }

        enum CodingKeys: String, CodingKey {
            case propagation = "Propagation"
            case nonRecursive = "NonRecursive"
            case createMountpoint = "CreateMountpoint"
            case readOnlyNonRecursive = "ReadOnlyNonRecursive"
            case readOnlyForceRecursive = "ReadOnlyForceRecursive"
        }
    }

    /// Only for `volume`: how it is made on a node that does not have it.
    public struct VolumeOptions: Codable, Sendable, Equatable {
        /// A volume driver and its options.
        public struct Driver: Codable, Sendable, Equatable {
            public var name: String?
            public var options: [String: String]?

            public init(name: String? = nil, options: [String: String]? = nil) {
                self.name = name
                self.options = options
            }

            enum CodingKeys: String, CodingKey {
                case name = "Name"
                case options = "Options"
            }
        }

        /// Leaves an empty volume empty.
        public var noCopy: Bool?
        public var labels: [String: String]?
        public var driverConfig: Driver?
        /// A directory or file in the volume that is mounted instead of the whole.
        public var subpath: String?
        /// An extra field.
        public var seed: VolumeSeed?

        public init() {}

        enum CodingKeys: String, CodingKey {
            case noCopy = "NoCopy"
            case labels = "Labels"
            case driverConfig = "DriverConfig"
            case seed = "Seed"
            case subpath = "Subpath"
        }
    }

    /// Only for `tmpfs`: its bound and its mode.
    public struct TmpfsOptions: Codable, Sendable, Equatable {
        public var sizeBytes: Int64?
        public var mode: UInt32?

        public init(sizeBytes: Int64? = nil, mode: UInt32? = nil) {
            self.sizeBytes = sizeBytes
            self.mode = mode
        }

        enum CodingKeys: String, CodingKey {
            case sizeBytes = "SizeBytes"
            case mode = "Mode"
        }
    }
}

/// Settings of /etc/resolv.conf.
public struct DNSConfig: Codable, Sendable, Equatable {
    public var nameservers: [String]?
    public var search: [String]?
    public var options: [String]?

    public init(nameservers: [String]? = nil, search: [String]? = nil, options: [String]? = nil) {
        self.nameservers = nameservers
        self.search = search
        self.options = options
    }

    enum CodingKeys: String, CodingKey {
        case nameservers = "Nameservers"
        case search = "Search"
        case options = "Options"
    }
}

/// One limit of setrlimit(2), by its name without `RLIMIT_`.
public struct Ulimit: Codable, Sendable, Equatable {
    public var name: String
    public var soft: Int64
    public var hard: Int64

    public init(name: String, soft: Int64, hard: Int64) {
        self.name = name
        self.soft = soft
        self.hard = hard
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case soft = "Soft"
        case hard = "Hard"
    }
}
