import Platform

extension ContainerEngine {
    /// A container's present resource usage; zeros while it does not run.
    func statistics(_ id: String) async throws -> EngineStatistics {
        let record = try record(id)
        guard record.isAlive, let process = record.process?.pid else { return EngineStatistics(record) }
        let (cgroups, path) = (cgroups, cgroupPath(id, record.specification.options))
        return try await runOnThread(named: "stats") {
            EngineStatistics(
                record, cgroups.usage(path), host: .now(),
                networks: record.sharesHostNetwork ? nil : NetworkCounters.of(process), at: self.time.wall)
        }
    }

    /// The same of all running containers, for Prometheus.
    func metrics() async -> [MetricFamily] {
        let running = table.all.filter(\.isAlive)
        let (cgroups, paths) = (cgroups, running.map { cgroupPath($0.id, $0.specification.options) })
        let samples = try? await runOnThread(named: "metrics") {
            zip(running, paths).map { record, path in
                ContainerSample(
                    labels: record.metricLabels, usage: cgroups.usage(path),
                    networks: record.sharesHostNetwork ? [:] : NetworkCounters.of(record.process?.pid ?? 0))
            }
        }
        return ContainerSample.families(samples ?? [])
    }
}

extension ContainerRecord {
    /// The host's interfaces are nobody's.
    var sharesHostNetwork: Bool {
        specification.network.namespacePath == nil && specification.network.isIsolated != true
    }

    fileprivate var metricLabels: Metrics.Labels {
        var labels = ["container": name]
        labels["service"] = specification.labels["com.docker.swarm.service.name"]
        labels["task"] = specification.labels["com.docker.swarm.task.id"]
        return labels
    }
}

/// One container's numbers at one time.
private struct ContainerSample: Sendable {
    var labels: Metrics.Labels
    var usage: ResourceUsage
    var networks: [String: NetworkCounters]

    static func families(_ samples: [ContainerSample]) -> [MetricFamily] {
        func family(
            _ name: String, _ help: String, isCounter: Bool = false, _ value: (ContainerSample) -> UInt64?
        ) -> MetricFamily {
            MetricFamily(
                name: "martlet_container_" + name, help: help, isCounter: isCounter,
                values: samples.compactMap { sample in value(sample).map { (sample.labels, Double($0)) } })
        }
        func disk(_ sample: ContainerSample, _ operation: String) -> UInt64 {
            sample.usage.diskBytes.filter { $0.operation == operation }.reduce(0) { $0 &+ $1.value }
        }
        var time = family("cpu_seconds_total", "CPU time of a container.", isCounter: true) {
            $0.usage.processorTime
        }
        time.values = time.values.map { ($0.0, $0.1 / 1e9) }
        return [
            time,
            family("memory_bytes", "Memory of a container, without files that were not read lately.") {
                $0.usage.neededMemory
            },
            family("memory_limit_bytes", "A container's memory limit, where it has one.") { $0.usage.memoryLimit },
            family("processes", "Processes and threads of a container.") { $0.usage.processes },
            family("disk_read_bytes_total", "Bytes that a container has read from disks.", isCounter: true) {
                disk($0, "read")
            },
            family("disk_written_bytes_total", "Bytes that a container has written to disks.", isCounter: true) {
                disk($0, "write")
            },
            family("network_received_bytes_total", "Bytes that a container has received.", isCounter: true) {
                $0.networks.values.reduce(0) { $0 &+ $1.receivedBytes }
            },
            family("network_sent_bytes_total", "Bytes that a container has sent.", isCounter: true) {
                $0.networks.values.reduce(0) { $0 &+ $1.sentBytes }
            },
        ]
    }
}
