/// A container's share of its host and what it sees of it, by the names of the Engine API: part of a container's `HostConfig`, and the
/// whole `ContainerSpec.HostConfig` of a service. What is absent has Docker's default.
///
/// Part of containers' records and of services, so a field that is added must be optional.
public struct HostOptions: Codable, Sendable, Equatable {
    // Memory
    /// Bytes of memory and swap together; -1 is without limit, absent or 0 twice the memory limit.
    public var memorySwap: Int64?
    /// Bytes that the kernel goes back to when memory is short.
    public var memoryReservation: Int64?
    /// 0 to 100; only control groups of version 1.
    public var memorySwappiness: Int64?
    public var disablesOutOfMemoryKiller: Bool?
    /// -1000 to 1000.
    public var outOfMemoryScore: Int?
    /// Bytes of `/dev/shm`; absent or 0 is 64 MiB.
    public var sharedMemoryBytes: Int64?

    // Processors
    /// The weight among others; absent or 0 is 1024.
    public var cpuShares: Int64?
    /// Microseconds.
    public var cpuPeriod: Int64?
    /// Microseconds of each period.
    public var cpuQuota: Int64?
    public var cpuRealtimePeriod: Int64?
    public var cpuRealtimeRuntime: Int64?
    /// `0-2,7`
    public var cpus: String?
    public var memoryNodes: String?

    // Disks
    /// 10 to 1000.
    public var blockWeight: UInt16?
    public var blockWeightDevices: [WeightDevice]?
    public var blockReadBytes: [ThrottleDevice]?
    public var blockWriteBytes: [ThrottleDevice]?
    public var blockReadOperations: [ThrottleDevice]?
    public var blockWriteOperations: [ThrottleDevice]?

    // Devices
    public var devices: [DeviceMapping]?
    /// `c 13:* rwm`
    public var deviceRules: [String]?
    /// Devices by the Container Device Interface, GPUs among them.
    public var deviceRequests: [DeviceRequest]?

    // Namespaces
    /// `private`, `host`
    public var cgroupNamespace: String?
    /// `none`, `private`, `shareable`, `host`, `container:ID`
    public var ipcMode: String?
    /// `host`, `container:ID`
    public var pidMode: String?
    /// `host`
    public var utsMode: String?
    /// `auto` or `host`; nil or empty for the node's default.
    public var userNamespace: String?

    // Rights
    public var isPrivileged: Bool?
    /// `no-new-privileges`, `seccomp=...`, `apparmor=...`; see `SecurityOptions`.
    public var securityOptions: [String]?
    /// Nil hides the usual ones.
    public var maskedPaths: [String]?
    /// Nil protects the usual ones.
    public var readOnlyPaths: [String]?

    // Control groups
    /// The group above the container's own, such as `/batch` or `batch.slice`; nil or empty for the node's own.
    public var cgroupParent: String?

    // Program
    /// Puts an init before the container's command that forwards signals and reaps orphans.
    public var hasInit: Bool?
    /// The OCI runtime by its name.
    public var runtime: String?
    /// Handed to the OCI runtime.
    public var annotations: [String: String]?

    // Refused: see `check`.
    var storageOptions: [String: String]?
    var isolation: String?
    var kernelMemory: Int64?
    var kernelTCPMemory: Int64?
    var ioMaximumOperations: UInt64?
    var ioMaximumBandwidth: UInt64?

    public init() {}

    /// The names of the fields in the Engine API.
    public enum CodingKeys: String, CodingKey, CaseIterable, Sendable {
        case memorySwap = "MemorySwap"
        case memoryReservation = "MemoryReservation"
        case memorySwappiness = "MemorySwappiness"
        case disablesOutOfMemoryKiller = "OomKillDisable"
        case outOfMemoryScore = "OomScoreAdj"
        case sharedMemoryBytes = "ShmSize"
        case cpuShares = "CpuShares"
        case cpuPeriod = "CpuPeriod"
        case cpuQuota = "CpuQuota"
        case cpuRealtimePeriod = "CpuRealtimePeriod"
        case cpuRealtimeRuntime = "CpuRealtimeRuntime"
        case cpus = "CpusetCpus"
        case memoryNodes = "CpusetMems"
        case blockWeight = "BlkioWeight"
        case blockWeightDevices = "BlkioWeightDevice"
        case blockReadBytes = "BlkioDeviceReadBps"
        case blockWriteBytes = "BlkioDeviceWriteBps"
        case blockReadOperations = "BlkioDeviceReadIOps"
        case blockWriteOperations = "BlkioDeviceWriteIOps"
        case devices = "Devices"
        case deviceRules = "DeviceCgroupRules"
        case cgroupNamespace = "CgroupnsMode"
        case ipcMode = "IpcMode"
        case pidMode = "PidMode"
        case utsMode = "UTSMode"
        case userNamespace = "UsernsMode"
        case isPrivileged = "Privileged"
        case securityOptions = "SecurityOpt"
        case maskedPaths = "MaskedPaths"
        case readOnlyPaths = "ReadonlyPaths"
        case hasInit = "Init"
        case runtime = "Runtime"
        case annotations = "Annotations"
        case cgroupParent = "CgroupParent"
        case deviceRequests = "DeviceRequests"
        case storageOptions = "StorageOpt"
        case isolation = "Isolation"
        case kernelMemory = "KernelMemory"
        case kernelTCPMemory = "KernelMemoryTCP"
        case ioMaximumOperations = "IOMaximumIOps"
        case ioMaximumBandwidth = "IOMaximumBandwidth"
    }
}

extension HostOptions {
    /// A disk's weight among others.
    public struct WeightDevice: Codable, Sendable, Equatable {
        public var path: String
        public var weight: UInt16

        public init(path: String, weight: UInt16) {
            self.path = path
            self.weight = weight
        }

        enum CodingKeys: String, CodingKey {
            case path = "Path"
            case weight = "Weight"
        }
    }

    /// The most that may be read from or written to a disk in a second.
    public struct ThrottleDevice: Codable, Sendable, Equatable {
        public var path: String
        /// Bytes or operations.
        public var rate: UInt64

        public init(path: String, rate: UInt64) {
            self.path = path
            self.rate = rate
        }

        enum CodingKeys: String, CodingKey {
            case path = "Path"
            case rate = "Rate"
        }
    }

    /// A device of the host, or all in a folder, that the container has too.
    public struct DeviceMapping: Codable, Sendable, Equatable {
        public var hostPath: String
        /// Nil or empty is the same path.
        public var containerPath: String?
        /// Some of `rwm`; nil or empty is all of them.
        public var permissions: String?

        public init(hostPath: String, containerPath: String? = nil, permissions: String? = nil) {
            self.hostPath = hostPath
            self.containerPath = containerPath
            self.permissions = permissions
        }

        enum CodingKeys: String, CodingKey {
            case hostPath = "PathOnHost"
            case containerPath = "PathInContainer"
            case permissions = "CgroupPermissions"
        }
    }
}
