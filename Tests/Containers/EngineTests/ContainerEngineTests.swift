import ContainerTestSupport
import DockerAPI
import Foundation
import Glibc
import Images
import Model
import Platform
import TestSupport
import Testing

@testable import Engine

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct ContainerEngineTests {
    @Test("output, exit codes and the files of the sandbox")
    func runToTheEnd() async throws {
        let node = try await TestNode.open(try TestFolder())
        var specification = node.specification(
            "echo out; echo err >&2; cat /etc/hosts /etc/hostname /etc/resolv.conf; id -u; pwd; echo $GREETING; exit 7")
        specification.user = "www:audio"
        specification.workingDirectory = "/made/for/me"
        specification.hostname = "box"
        specification.environment = ["GREETING=good day"]
        specification.hosts = ["10.0.0.9 db database"]
        let id = try await node.run(specification)
        let exit = try await node.engine.wait(id)
        #expect(exit.code == 7)
        #expect(!exit.wasOutOfMemory)
        let output = try await node.output(id)
        #expect(output.contains("stderr: err"))
        #expect(
            output.filter { $0.hasPrefix("stdout") } == [
                "stdout: out", "stdout: 127.0.0.1 localhost", "stdout: 10.0.0.9 db database", "stdout: box",
                "stdout: nameserver 127.0.0.11", "stdout: 33", "stdout: /made/for/me", "stdout: good day",
            ])
        #expect(try await node.output(id, LogOptions(stderr: false, tail: 1)) == ["stdout: good day"])
        try await node.engine.remove(id)
        #expect(await node.engine.list().isEmpty)
        #expect(!Files.exists(node.engine.paths(id).bundle))
        #expect(try await node.engine.runtimes.list().isEmpty)
        #expect(node.engine.cgroups.read(node.engine.cgroupPath(id), controller: "pids", file: "cgroup.procs") == nil)
        await node.close()
    }

    @Test("a container that is started again at once outlives the grace of its first monitor")
    func startedAgain() async throws {
        let (node, clock, id, monitor) = try await containerWithStoppedMonitor()
        #expect(monitor.signal(SIGCONT))
        _ = try await node.engine.wait(id)
        let pid = try await node.engine.start(id)
        try await node.advance(clock, by: ExitWatcher.grace)
        let record = try await node.engine.record(id)
        #expect(record.state == .running && record.process?.pid == pid)
        await node.close()
    }

    @Test("a monitor that is held up still tells the exit code")
    func slowMonitor() async throws {
        let (node, clock, id, monitor) = try await containerWithStoppedMonitor()
        try await node.advance(clock, by: ExitWatcher.grace)
        #expect(try await node.engine.record(id).state == .running)
        #expect(monitor.signal(SIGCONT))
        #expect(try await node.engine.wait(id).code == 7)
        await node.close()
    }

    @Test func exitCodeIsUnknownIfTheMonitorIsKilled() async throws {
        let (node, clock, id, monitor) = try await containerWithStoppedMonitor()
        #expect(monitor.signal(SIGKILL))
        try await eventually { !monitor.isAlive }
        try await node.advance(clock, by: ExitWatcher.grace)
        let exit = try await node.engine.record(id).exit
        #expect(exit?.code == 137 && exit?.error?.contains("monitor") == true)
        await node.close()
    }

    @Test func containerIsStoppedInOrderIfItsMonitorIsKilled() async throws {
        let node = try await TestNode.open(try TestFolder())
        var specification = node.specification(
            "trap ': >/stopped; exit' TERM; echo ready; while :; do sleep 0.02; done")
        specification.stopGrace = .seconds(600)
        let id = try await node.run(specification)
        try await eventually { try await !node.output(id).isEmpty }
        let monitor = try #require(try await node.engine.record(id).life.run?.monitor)
        #expect(monitor.signal(SIGKILL))
        #expect(try await node.engine.wait(id).error?.contains("monitor") == true)
        #expect(Files.exists(node.engine.paths(id).upper + "/stopped"))
        #expect(try await node.engine.record(id).wasStopped == false, "the restart policy applies")
        await node.close()
    }

    @Test func filesAreFoundBeforeTheMonitorHasReportedTheEnd() async throws {
        let (node, _, id, monitor) = try await containerWithStoppedMonitor()
        let name = try? await node.engine.withFiles(of: id) { try $0.status(of: ContainerPath("/etc/passwd")).name }
        #expect(name == "passwd")
        #expect(monitor.signal(SIGCONT))
        _ = try await node.engine.wait(id)
        await node.close()
    }

    @Test func copyKeepsTheVolumesOfAContainerThatEndsMeanwhile() async throws {
        let node = try await TestNode.open(try TestFolder())
        var specification = node.specification("echo v >/vol/v; echo ready; sleep 1000")
        specification.mounts = [try MountText.parse("named:/vol")]
        let id = try await node.run(specification)
        try await eventually { try await !node.output(id).isEmpty }
        let size: Int64 = try await node.engine.withFileSystem(of: id) { files in
            try await node.engine.stop(id, grace: .zero)
            await node.engine.released(id)
            return try await runOnThread(named: "files") { try files.open().status(of: ContainerPath("/vol/v")).size }
        }
        #expect(size == 2)
        await node.close()
    }

    /// A container whose first run has exited with code 7 while its monitor was stopped. A second run goes on for ever.
    private func containerWithStoppedMonitor() async throws -> (TestNode, HandClock, String, ProcessIdentity) {
        let clock = HandClock()
        let node = try await TestNode.open(try TestFolder(), time: clock)
        let id = try await node.run(node.specification("until rm /go 2>/dev/null; do sleep 0.02; done; exit 7"))
        let monitor = try #require(try await node.engine.record(id).life.run?.monitor)
        #expect(monitor.signal(SIGSTOP))
        try Files.write(node.engine.paths(id).root + "/go", [])
        try await eventually { node.engine.exits.awaitsMonitor(id) }
        return (node, clock, id, monitor)
    }

    @Test("two containers in namespaces of their own, with limits that the kernel confirms")
    func limits() async throws {
        let node = try await TestNode.open(try TestFolder())
        var namespaces: [NetworkNamespace] = []
        for index in 0..<2 {
            namespaces.append(try NetworkNamespace.create(at: "\(node.folder.path)/net\(index)"))
        }
        defer { for namespace in namespaces { try? namespace.remove() } }
        var ids: [String] = []
        for namespace in namespaces {
            var specification = node.specification("ip -o link; sleep 1000", namespace: namespace.path)
            specification.limits = ContainerLimits(nanoCPUs: 500_000_000, memoryBytes: 64 << 20, processes: 33)
            ids.append(try await node.run(specification))
        }
        let cgroups = node.engine.cgroups
        for id in ids {
            let path = node.engine.cgroupPath(id)
            let isUnified = cgroups.isUnified
            #expect(
                cgroups.read(path, controller: "memory", file: isUnified ? "memory.max" : "memory.limit_in_bytes")
                    == String(64 << 20))
            #expect(cgroups.read(path, controller: "pids", file: "pids.max") == "33")
            let quota = cgroups.read(path, controller: "cpu", file: isUnified ? "cpu.max" : "cpu.cfs_quota_us")
            #expect(quota == (isUnified ? "50000 100000" : "50000"))
            let record = try await node.engine.record(id)
            let pid = try #require(record.process?.pid)
            let monitor = try #require(record.life.run?.monitor?.pid)
            // The monitor is accounted apart from both the container and this process.
            let group = try Files.readText("/proc/\(monitor)/cgroup")
            #expect(group.contains(node.engine.monitorCgroupPath(id)))
            #expect(try Files.readText("/proc/\(pid)/cgroup").contains(path))
            let namespace = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(pid)/ns/net")
            #expect(namespace != (try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/ns/net")))
        }
        for id in ids {
            // busybox's shell as process 1 ignores SIGTERM: the grace passes, then it is killed.
            let exit = try await node.engine.stop(id, grace: .milliseconds(200))
            #expect(exit?.code == 137)
        }
        await node.close()
        for namespace in namespaces { try namespace.remove() }
    }

    @Test("want of memory is told from other ends")
    func outOfMemory() async throws {
        let node = try await TestNode.open(try TestFolder())
        var specification = node.specification("x=a; while :; do x=$x$x$x; done")
        specification.limits = ContainerLimits(memoryBytes: 16 << 20)
        let id = try await node.run(specification)
        let exit = try await node.engine.wait(id)
        #expect(exit.code == 137)
        #expect(exit.wasOutOfMemory)
        await node.close()
    }

    @Test("a run that ends by itself after one that lacked memory")
    func enoughMemoryAfterAll() async throws {
        let node = try await TestNode.open(try TestFolder())
        var specification = node.specification(
            "[ ! -e /again ] || exit 3; touch /again; x=a; while :; do x=$x$x$x; done")
        specification.limits = ContainerLimits(memoryBytes: 16 << 20)
        let id = try await node.run(specification)
        #expect(try await node.engine.wait(id).wasOutOfMemory)
        try await node.engine.start(id)
        let exit = try await node.engine.wait(id)
        #expect(exit.code == 3)
        #expect(!exit.wasOutOfMemory)
        await node.close()
    }

    @Test("a command that is not there: a clear error, and nothing is left")
    func commandNotFound() async throws {
        let node = try await TestNode.open(try TestFolder())
        var specification = node.specification("")
        specification.entrypoint = ["/no/such/program"]
        _ = try await node.engine.create(specification)
        let error = await #expect(throws: EngineError.self) { try await node.engine.start(specification.id) }
        #expect(error?.message.contains("/no/such/program") == true)
        #expect(try await node.engine.record(specification.id).state == .created)
        try await node.engine.remove(specification.id)
        await node.close()
    }

    /// What was made is killed then, and the code of that tells nothing.
    @Test("a start that fails once the container is made says why")
    func startFailsAfterCreation() async throws {
        let folder = try TestFolder()
        // Without its fifo a container is started by the runtime, and not by the engine itself.
        let runtime = try await ScriptedRuntime.install(
            in: folder, on: "create",
            """
            runc "$@" || exit 1
            find '\(folder.path)' -name exec.fifo -delete; exit 0 ;;
            *" start "*)
            runc "$1" kill "$3" KILL
            until [ -e '\(folder.path)/run/exits/'"$3" ]; do sleep 0.01; done
            echo 'no luck today' >&2; exit 1
            """)
        let node = try await TestNode.open(folder, runtime: runtime)
        var specification = node.specification("sleep 1000")
        specification.logDriver = "syslog"
        specification.logOptions = ["syslog-address": "unixgram://\(folder.path)/nobody.sock"]
        let id = try await node.engine.create(specification).id
        let error = await #expect(throws: EngineError.self) { try await node.engine.start(id) }
        #expect(error?.message.contains("no luck today") == true)
        // Nothing of it will be sent, and its removal need not wait for that.
        try await eventually { !node.engine.logForwarders.isSending(id) }
        var record = try await node.engine.record(id)
        #expect(record.state == .created && record.exit == nil && record.exitCode == 128)
        #expect(record.startError?.contains("no luck today") == true)
        #expect(node.engine.events.listen().recent.filter { $0.id == id }.map(\.action) == ["create"])
        // One that has run before shows the failure as well.
        let exit = ContainerExit(code: 0, wasOutOfMemory: false, at: WallClock.now())
        record.life.phase = .exited(.init(exit: exit, startError: record.startError))
        #expect(record.engineStatus(now: WallClock.now()).hasPrefix("Exited (128)"))
        await node.close()
    }

    /// A container whose start is under way, and waits for the file `go` in the folder. Then the runtime does what the script says.
    private func startingContainer(
        _ script: String = ""
    ) async throws -> (node: TestNode, id: String, start: Task<Int32, any Error>) {
        let folder = try TestFolder()
        let runtime = try await ScriptedRuntime.install(
            in: folder, on: "create", "until [ -e '\(folder.path)/go' ]; do sleep 0.01; done; \(script)")
        let node = try await TestNode.open(folder, runtime: runtime)
        let id = try await node.engine.create(node.specification("sleep 1000")).id
        let start = Task { try await node.engine.start(id) }
        try await eventually { try await node.engine.record(id).state == .starting }
        return (node, id, start)
    }

    @Test func killDuringAStartEndsTheContainer() async throws {
        let (node, id, start) = try await startingContainer()
        let kill = Task { try await node.engine.kill(id, signal: SIGKILL) }
        try await eventually { await node.engine.isAwaitedToStart(id) }
        try Files.write(node.folder.path + "/go", [])
        _ = try await start.value
        try await kill.value
        #expect(try await node.engine.wait(id).code == 137)
        await node.close()
    }

    @Test func waitDuringAStartThatFailsReturnsTheCodeOfTheFailure() async throws {
        let (node, id, start) = try await startingContainer("echo 'no luck today' >&2; exit 1")
        let end = try await node.engine.end(of: id, .notRunning)
        let wait = Task { await end(node.engine) }
        try Files.write(node.folder.path + "/go", [])
        await #expect(throws: EngineError.self) { try await start.value }
        #expect(await wait.value == 128)
        // The same for who comes later.
        let late = try await node.engine.end(of: id, .notRunning)
        #expect(await late(node.engine) == 128)
        await node.close()
    }

    @Test func exitFileOfTheLastRunIsNoOutcomeOfAnInterruptedStart() async throws {
        let folder = try TestFolder()
        let node = try await TestNode.open(folder)
        let id = try await node.run(node.specification("exit 7"))
        _ = try await node.engine.wait(id)
        await node.engine.released(id)
        // The daemon ends when it has only saved the new phase.
        await node.engine.send(.startRequested, to: id)
        node.loop.stop()
        let next = try await TestNode.open(folder, loading: false)
        #expect(try await next.engine.record(id).state == .exited)
        #expect(next.engine.events.listen().recent.map(\.action) == [])
        await next.close()
    }

    @Test func removalWaitsForACopyAndRefusesNewOnes() async throws {
        let node = try await TestNode.open(try TestFolder(), time: HandClock())
        let (engine, id) = (node.engine, try await node.engine.create(node.specification("true")).id)
        let removal = try await engine.withRoot(of: id) { root in
            let removal = Task { try await engine.remove(id) }
            try await eventually { try await engine.record(id).life.isBeingRemoved }
            await #expect(throws: EngineError.self) { try await engine.withRoot(of: id) { _ in } }
            #expect(Files.exists(root + "/bin"))
            return removal
        }
        try await removal.value
        #expect(!Files.exists(engine.paths(id).bundle))
        await node.close()
    }

    @Test("a graceful stop by the container's own signal")
    func gracefulStop() async throws {
        let node = try await TestNode.open(try TestFolder())
        var specification = node.specification("trap 'echo bye; exit 5' USR1; echo ready; while :; do sleep 0.05; done")
        specification.stopSignal = "SIGUSR1"
        let id = try await node.run(specification)
        var cursor = node.engine.logReader(id).cursor(LogOptions(follow: true)) { false }
        #expect(try await cursor.next()?.first?.bytes == Array("ready".utf8))
        let exit = try await node.engine.stop(id, grace: .seconds(60))
        #expect(exit?.code == 5)
        #expect(try await cursor.next()?.first?.bytes == Array("bye".utf8))
        await node.close()
    }
}

extension ContainerEngine {
    /// Whether somebody waits until the container has started.
    fileprivate func isAwaitedToStart(_ id: String) -> Bool { table.isObserved(id) }
}
