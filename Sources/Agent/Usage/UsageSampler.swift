internal import Engine
internal import Model
internal import Platform

/// Turns what has been consumed up to now into what is used at present: the difference to the look before. Pure.
struct UsageSampler {
    private struct Sample {
        var time: Duration
        var consumption: Consumption
        var reading: MetricReading?
    }

    private var tasks: [String: Sample] = [:]
    private var host: Sample?

    /// The usage of those tasks that were looked at before, too.
    ///
    /// - Parameter now: by a monotonic clock.
    mutating func usage(
        of consumptions: [String: Consumption], _ readings: [String: MetricReading], at now: Duration
    ) -> [String: TaskUsage] {
        let former = tasks
        tasks = [:]
        var result: [String: TaskUsage] = [:]
        for (id, consumption) in consumptions {
            let sample = Sample(time: now, consumption: consumption, reading: readings[id])
            tasks[id] = sample
            guard let before = former[id], let milliCPUs = Self.milliCPUs(before, sample) else { continue }
            result[id] = TaskUsage(
                milliCPUs: milliCPUs, memory: max(0, consumption.memory), cache: consumption.cache,
                metric: Self.metric(before, sample))
        }
        return result
    }

    /// The same for the whole machine.
    mutating func usage(ofHost consumption: Consumption?, at now: Duration) -> NodeUsage? {
        let before = host
        host = consumption.map { Sample(time: now, consumption: $0) }
        guard let before, let host, let milliCPUs = Self.milliCPUs(before, host) else { return nil }
        var usage = NodeUsage(
            milliCPUs: milliCPUs, memory: host.consumption.memory, diskPercent: host.consumption.diskPercent)
        usage.containerMemory = host.consumption.containerMemory
        return usage
    }

    /// Nil if no time has passed, or where another container counts anew.
    private static func milliCPUs(_ before: Sample, _ after: Sample) -> Int? {
        let passed = (after.time - before.time).seconds
        let (used, isLess) = after.consumption.processorTime.subtractingReportingOverflow(
            before.consumption.processorTime)
        guard passed > 0, !isLess else { return nil }
        return Int(min(Double(used) / 1e6 / passed, 1e9).rounded())
    }

    /// Of a counter, what it grew by each second.
    private static func metric(_ before: Sample, _ after: Sample) -> Double? {
        guard let reading = after.reading else { return nil }
        guard reading.isCounter else { return reading.value }
        guard let former = before.reading, former.isCounter, reading.value >= former.value else { return nil }
        let growth = (reading.value - former.value) / (after.time - before.time).seconds
        return growth.isFinite ? growth : nil
    }
}
