import ContainerTestSupport
import DockerAPI
import Foundation
import Glibc
import Platform
import TestSupport
import Testing

@testable import Engine

/// What a container sees of its machine and may do there, by real runtimes.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct IsolationTests {
    /// What a script prints in a container with these options, without its streams' names.
    private func output(
        _ node: TestNode, _ script: String, _ change: (inout ContainerSpecification) -> Void = { _ in }
    ) async throws -> [String] {
        var specification = node.specification(script)
        specification.network.isIsolated = true
        change(&specification)
        let id = try await node.run(specification)
        _ = try await node.engine.wait(id)
        return try await node.output(id).map { String($0.drop { $0 != " " }.dropFirst()) }
    }

    /// - Parameter devices: a CDI file of the node.
    private func withNode(devices: String = "", _ body: (TestNode) async throws -> Void) async throws {
        let folder = try TestFolder()
        if !devices.isEmpty { try Files.write(folder.path + "/vendor.yaml", Array(devices.utf8)) }
        let node = try await TestNode.open(folder, deviceDirectories: [folder.path])
        do { try await body(node) } catch {
            await node.close()
            throw error
        }
        await node.close()
    }

    /// scenarios.md, Containers and exec: `run --group-add 1234`, then `id -G`.
    @Test func groupsAreThePrimaryOneTheImagesAndTheAddedOnes() async throws {
        try await withNode { node in
            #expect(try await output(node, "grep Groups /proc/self/status") == ["0"].map { "Groups:\t\($0) " })
            let groups = try await output(node, "id -G") {
                $0.user = "www"
                $0.groups = ["1234", "audio"]
            }
            #expect(Set(groups.first?.split(separator: " ") ?? []) == ["33", "29", "1234"])
        }
    }

    /// With a process namespace of its own, the kernel does it.
    @Test func processesThatOutliveTheFirstOneAreKilledWithIt() async throws {
        try await withNode { node in
            let output = try await output(node, "sleep 1000 & echo $!") {
                $0.options = HostOptions()
                $0.options?.pidMode = "host"
            }
            let pid = try #require(output.first.flatMap { Int32($0) })
            try await eventually { ProcessIdentity(pid: pid) == nil }
        }
    }

    /// scenarios.md, Containers and exec: the engine's unit has `LimitNOFILE=infinity`.
    @Test func openFilesAreLimitedWhateverTheDaemonMayOpen() async throws {
        #expect(ResourceLimits.openFiles(own: .max) == .init(type: "RLIMIT_NOFILE", soft: 1_024, hard: 524_288))
        #expect(ResourceLimits.openFiles(own: 4_096).hard == 4_096)
        try await withNode { node in
            let usual = ResourceLimits.all(besides: []).first
            #expect(try await output(node, "ulimit -Sn; ulimit -Hn") == ["1024", "\(usual?.hard ?? 0)"])
            let own = try await output(node, "ulimit -Sn; ulimit -Hn") {
                $0.resourceLimits = [ResourceLimit(name: "NOFILE", soft: 80, hard: 90)]
            }
            #expect(own == ["80", "90"])
        }
    }

    @Test func ownLimitsOverrideTheNodesDefaultsWhichOverrideThoseOfTasks() async throws {
        try await withNode { node in
            let most = "\(ResourceLimits.all(besides: []).first?.hard ?? 0)"
            let raised = try await output(node, "ulimit -Sn; ulimit -Hn") { $0.raisesOpenFileLimit = true }
            #expect(raised == [most, most])
            var task = node.specification("true")
            task.raisesOpenFileLimit = true
            let defaults: [ResourceLimit] = [
                .init(name: "nofile", soft: 10, hard: 20), .init(name: "core", soft: 0, hard: 0),
            ]
            #expect(ResourceLimits.of(new: task, defaults: defaults) == defaults)
            task.resourceLimits = [ResourceLimit(name: "NOFILE", soft: 80, hard: 90)]
            #expect(ResourceLimits.of(new: task, defaults: defaults) == task.resourceLimits + [defaults[1]])
        }
    }

    /// scenarios.md, Containers and exec: `run -w /proc/self/fd/7`.
    @Test func noDescriptorOfTheHostIsInAContainer() async throws {
        try await withNode { node in
            let script = "for n in 3 4 5 6 7 8 9 10 11; do [ ! -L /proc/1/fd/$n ] || echo $n; done; echo done"
            let open = try await output(node, script)
            #expect(open == ["done"])
            for number in 3...9 {
                var specification = node.specification("pwd; ls ..")
                specification.workingDirectory = "/proc/self/fd/\(number)"
                await #expect(throws: (any Error).self, "descriptor \(number)") { try await node.run(specification) }
            }
        }
    }

    @Test func hostsMachineIsHidden() async throws {
        try await withNode { node in
            let script = """
                cat /proc/interrupts /proc/timer_list | wc -c; ls /sys/firmware | wc -l
                echo 1 2>/dev/null >/proc/sys/kernel/panic || echo protected
                cat /proc/self/oom_score_adj; df -k /dev/shm | tail -1 | awk '{print $2}'; ls /dev/shm | wc -l
                """
            #expect(try await output(node, script) == ["0", "0", "protected", "0", "65536", "0"])
            let own = try await output(node, script) {
                $0.options = HostOptions()
                $0.options?.outOfMemoryScore = 77
                $0.options?.sharedMemoryBytes = 1 << 20
            }
            #expect(own == ["0", "0", "protected", "77", "1024", "0"])
        }
    }

    /// Programs ask for the file that Docker makes.
    @Test func containerHasTheMarkOfContainersAndItsOwnFilesAreAsReadOnlyAsItsRoot() async throws {
        try await withNode { node in
            let script = "stat -c '%a %s' /.dockerenv; echo 2>/dev/null >>/etc/hosts && echo written"
            #expect(try await output(node, script) == ["755 0", "written"])
            let protected = try await output(node, script) { $0.isRootReadOnly = true }
            #expect(protected == ["755 0"])
        }
    }

    @Test func capabilitiesAndPrivileges() async throws {
        let script = "grep -E 'CapEff|NoNewPrivs|Seccomp:' /proc/self/status | tr -s '\\t' ' '; ls /dev | wc -l"
        try await withNode { node in
            let usual = try await output(node, script)
            #expect(usual.prefix(3) == ["CapEff: 00000000a80425fb", "NoNewPrivs: 0", "Seccomp: 2"])
            let strict = try await output(node, script) {
                $0.droppedCapabilities = ["ALL"]
                $0.addedCapabilities = ["CHOWN"]
                $0.options = HostOptions()
                $0.options?.securityOptions = ["no-new-privileges", "seccomp=unconfined"]
            }
            #expect(strict.prefix(3) == ["CapEff: 0000000000000001", "NoNewPrivs: 1", "Seccomp: 0"])
            let privileged = try await output(node, script) {
                $0.options = HostOptions()
                $0.options?.isPrivileged = true
            }
            #expect(privileged.count == 4 && privileged[2] == "Seccomp: 0")
            #expect(Int(privileged[3]) ?? 0 > Int(usual[3]) ?? 0)
        }
    }

    @Test func devicesOfTheHost() async throws {
        try await withNode { node in
            let script = "head -c 1 /dev/here >/dev/null && echo read; echo 2>/dev/null >/dev/here || echo not written"
            let devices = try await output(node, script) {
                $0.options = HostOptions()
                // One that no container has of its own, and that every machine has; some let only this capability read it.
                $0.addedCapabilities = ["SYSLOG"]
                $0.options?.devices = [.init(hostPath: "/dev/kmsg", containerPath: "/dev/here", permissions: "r")]
            }
            #expect(devices == ["read", "not written"])
            var missing = node.specification("true")
            missing.options = HostOptions()
            missing.options?.devices = [.init(hostPath: "/dev/none/such")]
            let error = await #expect(throws: EngineError.self) { try await node.run(missing) }
            #expect(error?.message.contains("/dev/none/such") == true)
        }
    }

    @Test func deviceThatAVendorDescribes() async throws {
        let devices = """
            cdiVersion: 0.7.0
            kind: vendor.com/fake
            containerEdits: {env: [DRIVER=7]}
            devices:
              - name: 0
                containerEdits:
                  env: [MODEL=fake]
                  deviceNodes: [{path: /dev/fake0, hostPath: /dev/zero}]
                  mounts: [{hostPath: /etc/passwd, containerPath: /usr/lib/fake/users, options: [ro, nosuid]}]
                  hooks: [{hookName: createContainer, path: /bin/true, args: [true, now]}]
                  additionalGIDs: [4242]
            """
        try await withNode(devices: devices) { node in
            let script = """
                echo $MODEL $DRIVER; head -c 3 /dev/fake0 | wc -c; grep -c ^root: /usr/lib/fake/users
                echo 2>/dev/null >>/usr/lib/fake/users || echo protected; id -G | grep -o 4242
                """
            let seen = try await output(node, script) {
                $0.options = HostOptions()
                $0.options?.deviceRequests = [.named(["vendor.com/fake=0"])]
            }
            #expect(seen == ["fake 7", "3", "1", "protected", "4242"])
            var missing = node.specification("true")
            missing.options = HostOptions()
            missing.options?.deviceRequests = [.named(["vendor.com/fake=1"])]
            let error = await #expect(throws: EngineError.self) { try await node.engine.create(missing) }
            #expect(error?.message.contains("describe vendor.com/fake=0") == true)
        }
    }

    @Test func initForwardsSignalsAndReaps() async throws {
        try #require(ContainerSurroundings.initProgram != nil, "install tini")
        try await withNode { node in
            var specification = node.specification("cat /proc/1/comm; exec sleep 1000")
            specification.options = HostOptions()
            specification.options?.hasInit = true
            let id = try await node.run(specification)
            try await eventually { try await !node.output(id).isEmpty }
            #expect(try await node.output(id) != ["stdout: sh"])
            #expect(try await node.engine.stop(id, grace: .seconds(20))?.code == 143)
        }
    }

    @Test func namespacesOfHostAndOfOtherContainers() async throws {
        let script = "for n in ipc pid uts; do readlink /proc/self/ns/$n; done; cat /dev/shm/note 2>/dev/null"
        let hosts = ["ipc", "pid", "uts"].map { kind in
            (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/ns/\(kind)")) ?? ""
        }
        try await withNode { node in
            let own = try await output(node, script)
            #expect(own.count == 3 && Set(own).isDisjoint(with: hosts))
            let shared = try await output(node, script) {
                $0.options = HostOptions()
                $0.options?.ipcMode = "host"
                $0.options?.pidMode = "host"
                $0.options?.utsMode = "host"
            }
            #expect(Array(shared.prefix(3)) == hosts)

            var donor = node.specification(
                "echo hello >/dev/shm/note; readlink /proc/self/ns/ipc; sleep 1000", name: "donor")
            donor.options = HostOptions()
            donor.options?.ipcMode = "shareable"
            let id = try await node.run(donor)
            try await eventually { try await !node.output(id).isEmpty }
            let joined = try await output(node, script) {
                $0.options = HostOptions()
                $0.options?.ipcMode = "container:donor"
                $0.options?.pidMode = "container:donor"
            }
            #expect("stdout: \(joined[0])" == (try await node.output(id).first))
            #expect(joined.last == "hello")
        }
    }

    @Test(arguments: [65, 0]) func hostnameThatLinuxDoesNotTakeIsRefusedAtOnce(length: Int) async throws {
        try await withNode { node in
            var specification = node.specification("hostname")
            specification.hostname = length == 0 ? "two words" : String(repeating: "h", count: length)
            let error = await #expect(throws: EngineError.self) { try await node.engine.create(specification) }
            #expect(error?.code == .invalid)
            #expect(await node.engine.list().isEmpty)
            let longest = String(repeating: "h", count: 64)
            let name = try await output(node, "hostname") { $0.hostname = longest }
            #expect(name == [longest])
        }
    }
}
