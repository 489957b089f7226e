import ContainerTestSupport
import DockerAPI
import Platform
import Testing

@testable import Engine

@Suite struct LimitsTests {
    private let first = Cgroups(
        mountInfo: "1 1 0:1 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n")
    private let second = Cgroups(mountInfo: "1 1 0:1 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n")

    @Test func memoryLimitAlsoLimitsSwap() {
        var options = HostOptions()
        #expect(options.memorySwap(of: 64 << 20) == 128 << 20)
        #expect(options.memorySwap(of: .max - 1) == -1)
        options.memorySwap = 64 << 20
        #expect(options.memorySwap(of: 64 << 20) == 64 << 20)
        options.memorySwap = -1
        #expect(options.memorySwap(of: 64 << 20) == -1)
    }

    @Test func unsupportedLimitsAreLeftOut() throws {
        var options = HostOptions()
        options.memorySwappiness = 10
        options.disablesOutOfMemoryKiller = true
        #expect(try RuntimeResources(ContainerLimits(), options, on: second) == RuntimeResources())
        #expect(try RuntimeResources(ContainerLimits(), options, on: first).memory?.swappiness == 10)
    }

    /// What is left out is said, in dockerd's words.
    @Test func leftOutLimitsAreWarnedOf() {
        var options = HostOptions()
        (options.memorySwappiness, options.disablesOutOfMemoryKiller, options.blockWeight) = (10, true, 500)
        let limits = ContainerLimits(memoryBytes: 64 << 20)
        let words = { (cgroups: Cgroups) in
            RuntimeResources.warnings(limits, options, on: cgroups).compactMap { $0.split(separator: ". ").last }
        }
        // Neither layout exists on this machine, so that neither has a file for swap or weights.
        #expect(
            words(Cgroups(mountInfo: "1 1 0:1 / /none/memory rw - cgroup cgroup rw,memory\n"))
                == ["Memory limited without swap.", "Weight discarded."])
        #expect(
            words(Cgroups(mountInfo: "1 1 0:1 / /none rw - cgroup2 cgroup2 rw\n"))
                == ["Memory swappiness discarded.", "OomKillDisable discarded.", "Weight discarded."])
        #expect(RuntimeResources.warnings(ContainerLimits(), HostOptions(), on: first).isEmpty)
    }

    @Test func processorsAsQuotaSharesAndSets() throws {
        var options = HostOptions()
        (options.cpuShares, options.cpuPeriod, options.cpuQuota, options.cpus) = (512, 50_000, 25_000, "0")
        let cpu = try RuntimeResources(ContainerLimits(), options, on: first).cpu
        #expect(cpu == .init(shares: 512, quota: 25_000, period: 50_000, cpus: "0"))
        let half = try RuntimeResources(ContainerLimits(nanoCPUs: 500_000_000), HostOptions(), on: first).cpu
        #expect(half == .init(quota: 50_000, period: 100_000))
    }

    @Test func groupsAboveAreNamedAsPathsOrSlices() {
        for (text, path) in [
            ("", nil), ("/", nil), ("batch", "/batch"), ("/batch//night/", "/batch/night"), ("a.slice", "/a.slice"),
            ("a-b-c.slice", "/a.slice/a-b.slice/a-b-c.slice"), ("/x/a-b.slice", "/x/a-b.slice"),
        ] {
            var options = HostOptions()
            options.cgroupParent = text
            #expect(options.groupAbove == path, "\(text)")
        }
    }

    @Test(.enabled(if: canRunContainers)) func containerIsInTheGroupThatItsUserNames() async throws {
        let node = try await TestNode.open(try TestFolder())
        let parent = node.cgroupParent + "/batch"
        var specification = node.specification("sleep 1000")
        specification.options = HostOptions()
        specification.options?.cgroupParent = parent
        let id = try await node.run(specification)
        let (cgroups, process) = (node.engine.cgroups, try await node.engine.record(id).process?.pid)
        let path = node.engine.cgroupPath(id, specification.options)
        #expect(path == "\(parent)/\(id)")
        #expect(cgroups.read(path, controller: "pids", file: "cgroup.procs") == process.map { "\($0)" })
        let statistics = try await node.engine.statistics(id)
        #expect(statistics.memoryStats.usage ?? 0 > 0)
        try await node.engine.remove(id, force: true)
        #expect(cgroups.read(path, controller: "pids", file: "cgroup.procs") == nil)
        #expect(cgroups.remove(parent))
        await node.close()
    }

    /// Each as the kernel has it afterwards.
    @Test(.enabled(if: canRunContainers)) func kernelHasTheLimits() async throws {
        let node = try await TestNode.open(try TestFolder())
        var specification = node.specification("sleep 1000")
        specification.limits = ContainerLimits(memoryBytes: 64 << 20, processes: 9)
        specification.options = HostOptions()
        specification.options?.memoryReservation = 32 << 20
        specification.options?.cpuShares = 512
        specification.options?.cpus = "0"
        let id = try await node.run(specification)
        let (cgroups, path) = (node.engine.cgroups, node.engine.cgroupPath(id))
        let expected: [(String, String, String)] =
            cgroups.isUnified
            ? [
                ("memory", "memory.max", "\(64 << 20)"), ("memory", "memory.swap.max", "\(64 << 20)"),
                ("memory", "memory.low", "\(32 << 20)"), ("cpuset", "cpuset.cpus", "0"), ("pids", "pids.max", "9"),
            ]
            : [
                ("memory", "memory.limit_in_bytes", "\(64 << 20)"),
                ("memory", "memory.memsw.limit_in_bytes", "\(128 << 20)"),
                ("memory", "memory.soft_limit_in_bytes", "\(32 << 20)"), ("cpu", "cpu.shares", "512"),
                ("cpuset", "cpuset.cpus", "0"), ("pids", "pids.max", "9"),
            ]
        let keepsSoftLimits = try keepsSoftLimits(cgroups, of: node.cgroupParent)
        for (controller, file, value) in expected
        where (!file.contains("sw") || cgroups.limitsSwap) && (!file.contains("soft") || keepsSoftLimits) {
            #expect(cgroups.read(path, controller: controller, file: file) == value, "\(file)")
        }
        await node.close()
    }

    /// Some kernels take soft limits for groups of version 1 and forget them.
    private func keepsSoftLimits(_ cgroups: Cgroups, of group: String) throws -> Bool {
        guard !cgroups.isUnified, let folder = cgroups.controllers["memory"] else { return false }
        let (file, limit) = ("memory.soft_limit_in_bytes", "\(1 << 40)")
        try Files.writeControl("\(folder)\(group)/\(file)", limit)
        return cgroups.read(group, controller: "memory", file: file) == limit
    }
}
