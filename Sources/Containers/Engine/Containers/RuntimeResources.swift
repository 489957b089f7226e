import DockerAPI
import Platform

/// A container's limits as the OCI runtime takes them, in `config.json` and with its `update` (config-linux.md, "Control groups").
struct RuntimeResources: Codable, Equatable {
    struct Device: Codable, Equatable {
        var allow: Bool
        var type: String?
        var major: Int64?
        var minor: Int64?
        var access: String
    }

    struct Memory: Codable, Equatable {
        var limit: Int64?
        var reservation: Int64?
        /// Memory and swap together; -1 is without limit.
        var swap: Int64?
        var swappiness: UInt64?
        var disableOOMKiller: Bool?
    }

    struct CPU: Codable, Equatable {
        var shares: UInt64?
        /// Microseconds of CPU time in each period.
        var quota: Int64?
        var period: UInt64?
        var realtimeRuntime: Int64?
        var realtimePeriod: UInt64?
        var cpus: String?
        var mems: String?
    }

    struct Pids: Codable, Equatable {
        var limit: Int64
    }

    struct BlockIO: Codable, Equatable {
        struct Weight: Codable, Equatable {
            var major: Int64
            var minor: Int64
            var weight: UInt16
        }

        struct Rate: Codable, Equatable {
            var major: Int64
            var minor: Int64
            var rate: UInt64
        }

        var weight: UInt16?
        var weightDevice: [Weight]?
        var throttleReadBpsDevice: [Rate]?
        var throttleWriteBpsDevice: [Rate]?
        var throttleReadIOPSDevice: [Rate]?
        var throttleWriteIOPSDevice: [Rate]?
    }

    var devices: [Device]?
    var memory: Memory?
    var cpu: CPU?
    var pids: Pids?
    var blockIO: BlockIO?
}

extension RuntimeResources {
    /// All limits but those of devices. What the machine cannot limit is left out. Blocks: it looks for disks.
    init(_ limits: ContainerLimits, _ options: HostOptions, on cgroups: Cgroups) throws(EngineError) {
        let memory = Memory(limits, options, on: cgroups)
        if memory != Memory() { self.memory = memory }
        let cpu = CPU(limits, options)
        if cpu != CPU() { self.cpu = cpu }
        if let processes = limits.processes, processes > 0 { pids = Pids(limit: processes) }
        let blockIO = try BlockIO(options, on: cgroups)
        if blockIO != BlockIO() { self.blockIO = blockIO }
    }
}

extension RuntimeResources {
    /// Says in Docker's words which limits the machine cannot apply, so that they are left out.
    static func warnings(_ limits: ContainerLimits, _ options: HostOptions, on cgroups: Cgroups) -> [String] {
        let missing = "capabilities or the cgroup is not mounted"
        var warnings: [String] = []
        if let memory = limits.memoryBytes, memory > 0, options.memorySwap(of: memory) != -1, !cgroups.limitsSwap {
            warnings.append("Your kernel does not support swap limit \(missing). Memory limited without swap.")
        }
        if cgroups.isUnified {
            if let swappiness = options.memorySwappiness, swappiness >= 0 {
                warnings.append(
                    "Your kernel does not support memory swappiness \(missing). Memory swappiness discarded.")
            }
            if options.disablesOutOfMemoryKiller == true {
                warnings.append("Your kernel does not support OomKillDisable. OomKillDisable discarded.")
            }
        }
        if !cgroups.weighsDisks {
            let kernel = "Your kernel does not support Block I/O"
            if options.blockWeight ?? 0 > 0 {
                warnings.append("\(kernel) weight or the cgroup is not mounted. Weight discarded.")
            }
            if options.blockWeightDevices?.isEmpty == false {
                warnings.append("\(kernel) weight_device or the cgroup is not mounted. Weight-device discarded.")
            }
        }
        return warnings
    }
}

extension RuntimeResources.Memory {
    init(_ limits: ContainerLimits, _ options: HostOptions, on cgroups: Cgroups) {
        if let bytes = limits.memoryBytes, bytes > 0 {
            limit = bytes
            // Twice the memory, as in Docker: else a container that is limited fills the host's swap.
            if cgroups.limitsSwap { swap = options.memorySwap(of: bytes) }
        }
        if let bytes = options.memoryReservation, bytes > 0 { reservation = bytes }
        guard !cgroups.isUnified else { return }
        if let value = options.memorySwappiness, value >= 0 { swappiness = UInt64(value) }
        if options.disablesOutOfMemoryKiller == true { disableOOMKiller = true }
    }
}

extension HostOptions {
    /// The limit of memory and swap together for a container with that much memory.
    func memorySwap(of memory: Int64) -> Int64 {
        if let memorySwap, memorySwap != 0 { return memorySwap }
        return memory > Int64.max / 2 ? -1 : memory * 2
    }
}

extension RuntimeResources.CPU {
    init(_ limits: ContainerLimits, _ options: HostOptions) {
        if let nanoCPUs = limits.nanoCPUs, nanoCPUs > 0 {
            // The kernel takes no quota below 1 ms.
            quota = max(1_000, nanoCPUs / 10_000)
            period = 100_000
        }
        let positive = { (value: Int64?) in value.flatMap { $0 > 0 ? UInt64($0) : nil } }
        period = positive(options.cpuPeriod) ?? period
        if let value = options.cpuQuota, value != 0 { quota = value }
        shares = positive(options.cpuShares)
        realtimePeriod = positive(options.cpuRealtimePeriod)
        if let value = options.cpuRealtimeRuntime, value != 0 { realtimeRuntime = value }
        cpus = options.cpus.flatMap { $0.isEmpty ? nil : $0 }
        mems = options.memoryNodes.flatMap { $0.isEmpty ? nil : $0 }
    }
}

extension RuntimeResources.BlockIO {
    init(_ options: HostOptions, on cgroups: Cgroups) throws(EngineError) {
        if cgroups.weighsDisks {
            weight = options.blockWeight.flatMap { $0 > 0 ? $0 : nil }
            for device in options.blockWeightDevices ?? [] {
                let node = try Self.disk(device.path)
                weightDevice =
                    (weightDevice ?? []) + [.init(major: node.major, minor: node.minor, weight: device.weight)]
            }
        }
        throttleReadBpsDevice = try Self.rates(options.blockReadBytes)
        throttleWriteBpsDevice = try Self.rates(options.blockWriteBytes)
        throttleReadIOPSDevice = try Self.rates(options.blockReadOperations)
        throttleWriteIOPSDevice = try Self.rates(options.blockWriteOperations)
    }

    private static func rates(_ devices: [HostOptions.ThrottleDevice]?) throws(EngineError) -> [Rate]? {
        var rates: [Rate] = []
        for device in devices ?? [] {
            let node = try disk(device.path)
            rates.append(.init(major: node.major, minor: node.minor, rate: device.rate))
        }
        return rates.isEmpty ? nil : rates
    }

    private static func disk(_ path: String) throws(EngineError) -> DeviceNode {
        if let node = DeviceNode(path, as: path) { return node }
        throw EngineError(.notFound, "stat \(path.prefix(200)): no such device")
    }
}
