import Platform
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(15))) struct CgroupsTests {
    private static let second = "30 24 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n"
    private static let beside = "40 24 0:36 / /sys/fs/cgroup/unified rw shared:4 - cgroup2 cgroup2 rw\n"
    private static let memory = "41 24 0:37 / /sys/fs/cgroup/memory rw shared:5 - cgroup cgroup rw,memory\n"
    private static let netClass = "42 24 0:38 / /run/vpn/net_cls rw shared:6 - cgroup cgroup rw,net_cls\n"
    private static let isWritable = Probe.isRoot && Cgroups.system != Cgroups(mountInfo: "")

    @Test(arguments: [
        (second, true), (second + netClass, true), (netClass + second, true), (beside + memory, false),
        (memory + beside, false), (memory, false), (beside, true), ("", false),
    ])
    func oneFirstVersionControllerHidesNoSecondVersion(mounts: String, isUnified: Bool) {
        #expect(Cgroups(mountInfo: mounts).isUnified == isUnified)
    }

    @Test func namesTheControllersOfVersionOne() {
        let mounts = """
            31 23 0:28 / /sys/fs/cgroup rw - tmpfs tmpfs rw
            32 31 0:29 / /sys/fs/cgroup/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct
            33 31 0:30 / /sys/fs/cgroup/systemd rw - cgroup cgroup rw,xattr,release_agent=/lib/x,name=systemd
            """
        let cpu = "/sys/fs/cgroup/cpu,cpuacct"
        #expect(
            Cgroups(mountInfo: mounts).controllers
                == ["cpu": cpu, "cpuacct": cpu, "name=systemd": "/sys/fs/cgroup/systemd"])
    }

    @Test(arguments: ["", "- - -", "1 2 3 4 5 6 7", "a b c d e - cgroup", "\n\n - "])
    func damagedLinesAreSkipped(mounts: String) {
        #expect(Cgroups(mountInfo: mounts) == Cgroups(mountInfo: ""))
    }

    @Test(.enabled(if: isWritable)) func aChildIsBornInItsGroup() async throws {
        let loop = try EventLoop(name: "test-cgroup")
        defer { loop.stop() }
        let group = "/martlet-test-\(Identifier.randomHex(bytes: 4))"
        var command = ChildProcess.Command("sleep", ["1000"])
        command.cgroups = try Cgroups.system.makeAccountingGroups(group)
        #expect(!command.cgroups.isEmpty)
        let child = try ChildProcess.spawn(command, loop: loop)
        #expect(Cgroups.system.processes(below: group) == [child.pid])
        let places = try Files.readText("/proc/\(child.pid)/cgroup").split(byte: "\n")
        #expect(places.count { $0.hasSuffix(group) } == command.cgroups.count)
        #expect(!Cgroups.system.remove(group))
        try child.signal(9)
        _ = await child.wait()
        #expect(try await runOnThread(named: "remove") { Cgroups.system.removeOnceEmpty(group) })
        #expect(Cgroups.system.remove(group), "one that is gone is fine")
    }

    @Test(.enabled(if: isWritable)) func killsAndRemovesAGroupWithAllBelowIt() async throws {
        let loop = try EventLoop(name: "test-cgroup")
        defer { loop.stop() }
        let group = "/martlet-test-\(Identifier.randomHex(bytes: 4))"
        var command = ChildProcess.Command("sleep", ["1000"])
        command.cgroups = try Cgroups.system.makeAccountingGroups("\(group)/upper/lower")
        let child = try ChildProcess.spawn(command, loop: loop)
        #expect(Cgroups.system.children(of: group) == ["upper"])
        #expect(Cgroups.system.processes(below: group) == [child.pid])
        Cgroups.system.removeEmpty(below: group)
        #expect(Cgroups.system.processes(below: group) == [child.pid], "a group in use stays")
        #expect(try await runOnThread(named: "kill") { Cgroups.system.kill(below: group) } == [])
        _ = await child.wait()
        // The kernel may need a moment to let go of the last process.
        try await eventually {
            Cgroups.system.removeEmpty(below: group)
            return Cgroups.system.children(of: group) == []
        }
        #expect(command.cgroups.allSatisfy { !Files.exists($0) })
    }
}
