import Platform

/// A container's resource usage as in `GET /containers/{id}/stats` (Engine API `ContainerStatsResponse`).
struct EngineStatistics: Encodable, Sendable {
    struct Processors: Encodable, Sendable {
        struct Usage: Encodable, Sendable {
            var totalUsage: UInt64 = 0
            var percpuUsage: [UInt64]?
            var usageInKernelmode: UInt64 = 0
            var usageInUsermode: UInt64 = 0

            enum CodingKeys: String, CodingKey {
                case totalUsage = "total_usage"
                case percpuUsage = "percpu_usage"
                case usageInKernelmode = "usage_in_kernelmode"
                case usageInUsermode = "usage_in_usermode"
            }
        }

        struct Throttling: Encodable, Sendable {
            var periods: UInt64 = 0
            var throttledPeriods: UInt64 = 0
            var throttledTime: UInt64 = 0

            enum CodingKeys: String, CodingKey {
                case periods
                case throttledPeriods = "throttled_periods"
                case throttledTime = "throttled_time"
            }
        }

        var cpuUsage = Usage()
        var systemCpuUsage: UInt64?
        var onlineCpus: Int?
        var throttlingData = Throttling()

        enum CodingKeys: String, CodingKey {
            case cpuUsage = "cpu_usage"
            case systemCpuUsage = "system_cpu_usage"
            case onlineCpus = "online_cpus"
            case throttlingData = "throttling_data"
        }
    }

    struct Memory: Encodable, Sendable {
        var usage: UInt64?
        var maxUsage: UInt64?
        var stats: [String: UInt64]?
        var failcnt: UInt64?
        var limit: UInt64?

        enum CodingKeys: String, CodingKey {
            case usage
            case maxUsage = "max_usage"
            case stats
            case failcnt
            case limit
        }
    }

    struct Processes: Encodable, Sendable {
        var current: UInt64?
        var limit: UInt64?
    }

    struct Disks: Encodable, Sendable {
        struct Entry: Encodable, Sendable {
            var major: UInt64
            var minor: UInt64
            var op: String
            var value: UInt64
        }

        var ioServiceBytesRecursive: [Entry]?
        var ioServicedRecursive: [Entry]?

        enum CodingKeys: String, CodingKey, CaseIterable {
            case ioServiceBytesRecursive = "io_service_bytes_recursive"
            case ioServicedRecursive = "io_serviced_recursive"
            case ioQueueRecursive = "io_queue_recursive"
            case ioServiceTimeRecursive = "io_service_time_recursive"
            case ioWaitTimeRecursive = "io_wait_time_recursive"
            case ioMergedRecursive = "io_merged_recursive"
            case ioTimeRecursive = "io_time_recursive"
            case sectorsRecursive = "sectors_recursive"
        }

        func encode(to encoder: any Encoder) throws {
            var container = encoder.container(keyedBy: CodingKeys.self)
            // The kernel has no such numbers any more, and clients expect the names.
            for key in CodingKeys.allCases { try container.encodeNil(forKey: key) }
            try container.encode(ioServiceBytesRecursive, forKey: .ioServiceBytesRecursive)
            try container.encode(ioServicedRecursive, forKey: .ioServicedRecursive)
        }
    }

    struct Nothing: Encodable, Sendable {}

    var id: String
    /// With a slash before it.
    var name: String
    var read = Timestamp.zero
    var preread = Timestamp.zero
    var pidsStats = Processes()
    var blkioStats = Disks()
    var numProcs = 0
    var storageStats = Nothing()
    var cpuStats = Processors()
    /// `cpu_stats` of the sample before: clients compute the share of the processors from both.
    var precpuStats = Processors()
    var memoryStats = Memory()
    var networks: [String: NetworkCounters]?

    enum CodingKeys: String, CodingKey {
        case id
        case name
        case read
        case preread
        case pidsStats = "pids_stats"
        case blkioStats = "blkio_stats"
        case numProcs = "num_procs"
        case storageStats = "storage_stats"
        case cpuStats = "cpu_stats"
        case precpuStats = "precpu_stats"
        case memoryStats = "memory_stats"
        case networks
    }

    /// Statistics of a container that uses nothing.
    init(_ record: ContainerRecord) {
        id = record.id
        name = "/" + record.name
    }

    init(
        _ record: ContainerRecord, _ usage: ResourceUsage, host: ProcessorTime, networks: [String: NetworkCounters]?,
        at now: Timestamp
    ) {
        self.init(record)
        read = now
        pidsStats = Processes(current: usage.processes, limit: usage.processLimit)
        let entries = { (disks: [ResourceUsage.Disk]) in
            disks.isEmpty
                ? nil : disks.map { Disks.Entry(major: $0.major, minor: $0.minor, op: $0.operation, value: $0.value) }
        }
        blkioStats = Disks(
            ioServiceBytesRecursive: entries(usage.diskBytes), ioServicedRecursive: entries(usage.diskOperations))
        cpuStats = Processors(
            cpuUsage: .init(
                totalUsage: usage.processorTime, percpuUsage: usage.timeOfEachProcessor,
                usageInKernelmode: usage.kernelTime, usageInUsermode: usage.userTime),
            systemCpuUsage: host.total, onlineCpus: host.processors,
            throttlingData: .init(
                periods: usage.periods, throttledPeriods: usage.throttledPeriods, throttledTime: usage.throttledTime))
        memoryStats = Memory(
            usage: usage.memory, maxUsage: usage.memoryPeak, stats: usage.memoryDetails,
            failcnt: usage.memoryFailures, limit: min(usage.memoryLimit ?? .max, ProcessorTime.memoryOfHost))
        self.networks = networks
    }

    /// Takes up what the sample before said.
    mutating func follow(_ former: EngineStatistics) {
        preread = former.read
        precpuStats = former.cpuStats
    }
}
