import Platform

/// A container's resource usage as the kernel counts it, for either version of control groups.
struct ResourceUsage: Sendable, Equatable {
    /// Bytes or operations of one disk.
    struct Disk: Sendable, Equatable {
        var major: UInt64
        var minor: UInt64
        /// `read`, `write`, ...
        var operation: String
        var value: UInt64
    }

    /// Nanoseconds.
    var processorTime: UInt64 = 0
    var userTime: UInt64 = 0
    var kernelTime: UInt64 = 0
    /// Only with version 1.
    var timeOfEachProcessor: [UInt64]?
    var periods: UInt64 = 0
    var throttledPeriods: UInt64 = 0
    var throttledTime: UInt64 = 0

    /// Bytes.
    var memory: UInt64 = 0
    /// Nil is no limit.
    var memoryLimit: UInt64?
    /// Only with version 1.
    var memoryPeak: UInt64?
    var memoryFailures: UInt64?
    /// By the kernel's names.
    var memoryDetails: [String: UInt64] = [:]

    var processes: UInt64 = 0
    var processLimit: UInt64?

    var diskBytes: [Disk] = []
    var diskOperations: [Disk] = []

    /// Memory that the kernel cannot simply take back: without files that were not read lately, as `docker stats` shows it.
    var neededMemory: UInt64 {
        let inactive = memoryDetails["total_inactive_file"] ?? memoryDetails["inactive_file"] ?? 0
        return inactive < memory ? memory - inactive : memory
    }
}

extension Cgroups {
    /// Resource usage of a group's processes. Values that cannot be read are zero. Blocks for a fraction of a
    /// millisecond.
    ///
    /// Source: kernel, Documentation/admin-guide/cgroup-v1 and cgroup-v2.rst.
    func usage(_ path: String) -> ResourceUsage {
        var usage = ResourceUsage()
        if isUnified { readSecond(path, &usage) } else { readFirst(path, &usage) }
        usage.memoryDetails = pairs(path, "memory", "memory.stat")
        usage.processes = number(path, "pids", "pids.current") ?? 0
        usage.processLimit = number(path, "pids", "pids.max")
        return usage
    }

    /// Processor time and needed memory alone, for figures of many containers at short intervals. Nil for a group that is gone.
    func consumption(_ path: String) -> Consumption? {
        var usage = ResourceUsage()
        if isUnified {
            guard let time = pairs(path, "cpu", "cpu.stat")["usage_usec"] else { return nil }
            usage.processorTime = Self.times(time, 1_000)
            usage.memory = number(path, "memory", "memory.current") ?? 0
        } else {
            guard let time = number(path, "cpuacct", "cpuacct.usage") else { return nil }
            usage.processorTime = time
            usage.memory = number(path, "memory", "memory.usage_in_bytes") ?? 0
        }
        usage.memoryDetails = pairs(path, "memory", "memory.stat")
        var consumption = Consumption(processorTime: usage.processorTime, memory: Int64(clamping: usage.neededMemory))
        let cache = usage.memoryDetails["total_active_file"] ?? usage.memoryDetails["active_file"] ?? 0
        consumption.cache = min(Int64(clamping: cache), consumption.memory)
        return consumption
    }

    private func readSecond(_ path: String, _ usage: inout ResourceUsage) {
        let cpu = pairs(path, "cpu", "cpu.stat")
        usage.processorTime = Self.times(cpu["usage_usec"], 1_000)
        usage.userTime = Self.times(cpu["user_usec"], 1_000)
        usage.kernelTime = Self.times(cpu["system_usec"], 1_000)
        usage.periods = cpu["nr_periods"] ?? 0
        usage.throttledPeriods = cpu["nr_throttled"] ?? 0
        usage.throttledTime = Self.times(cpu["throttled_usec"], 1_000)
        usage.memory = number(path, "memory", "memory.current") ?? 0
        usage.memoryLimit = number(path, "memory", "memory.max")
        for line in lines(path, "io", "io.stat") {
            guard let (major, minor) = Self.device(line.first) else { continue }
            for word in line.dropFirst() {
                let parts = word.split(byte: "=")
                guard parts.count == 2, let value = UInt64(parts[1]) else { continue }
                switch parts[0] {
                case "rbytes":
                    usage.diskBytes.append(.init(major: major, minor: minor, operation: "read", value: value))
                case "wbytes":
                    usage.diskBytes.append(.init(major: major, minor: minor, operation: "write", value: value))
                case "rios":
                    usage.diskOperations.append(.init(major: major, minor: minor, operation: "read", value: value))
                case "wios":
                    usage.diskOperations.append(.init(major: major, minor: minor, operation: "write", value: value))
                default: continue
                }
            }
        }
    }

    private func readFirst(_ path: String, _ usage: inout ResourceUsage) {
        usage.processorTime = number(path, "cpuacct", "cpuacct.usage") ?? 0
        usage.timeOfEachProcessor = lines(path, "cpuacct", "cpuacct.usage_percpu").first?.compactMap { UInt64($0) }
        let times = pairs(path, "cpuacct", "cpuacct.stat")
        // In hundredths of a second on every Linux (USER_HZ).
        usage.userTime = Self.times(times["user"], 10_000_000)
        usage.kernelTime = Self.times(times["system"], 10_000_000)
        let cpu = pairs(path, "cpu", "cpu.stat")
        usage.periods = cpu["nr_periods"] ?? 0
        usage.throttledPeriods = cpu["nr_throttled"] ?? 0
        usage.throttledTime = cpu["throttled_time"] ?? 0
        usage.memory = number(path, "memory", "memory.usage_in_bytes") ?? 0
        usage.memoryLimit = number(path, "memory", "memory.limit_in_bytes").flatMap { $0 < 1 << 62 ? $0 : nil }
        usage.memoryPeak = number(path, "memory", "memory.max_usage_in_bytes")
        usage.memoryFailures = number(path, "memory", "memory.failcnt")
        usage.diskBytes = disks(path, "blkio.throttle.io_service_bytes_recursive")
        usage.diskOperations = disks(path, "blkio.throttle.io_serviced_recursive")
    }

    /// `8:0 Read 4096`
    private func disks(_ path: String, _ file: String) -> [ResourceUsage.Disk] {
        lines(path, "blkio", file).compactMap { words in
            guard words.count == 3, let (major, minor) = Self.device(words[0]), let value = UInt64(words[2]) else {
                return nil
            }
            return .init(major: major, minor: minor, operation: words[1].lowercased(), value: value)
        }
    }

    private static func device(_ text: Substring?) -> (UInt64, UInt64)? {
        let numbers = (text ?? "").split(byte: ":").map { UInt64($0) }
        guard numbers.count == 2, let major = numbers[0], let minor = numbers[1] else { return nil }
        return (major, minor)
    }

    private static func times(_ value: UInt64?, _ factor: UInt64) -> UInt64 {
        let (result, isTooLarge) = (value ?? 0).multipliedReportingOverflow(by: factor)
        return isTooLarge ? .max : result
    }

    private func lines(_ path: String, _ controller: String, _ file: String) -> [[Substring]] {
        (read(path, controller: controller, file: file) ?? "").split(byte: "\n").map { $0.split(byte: " ") }
    }

    /// `name value` lines.
    private func pairs(_ path: String, _ controller: String, _ file: String) -> [String: UInt64] {
        var result: [String: UInt64] = [:]
        for words in lines(path, controller, file) where words.count == 2 {
            result[String(words[0])] = UInt64(words[1])
        }
        return result
    }

    /// Nil also for `max`.
    private func number(_ path: String, _ controller: String, _ file: String) -> UInt64? {
        read(path, controller: controller, file: file).flatMap { UInt64($0) }
    }
}
