import ContainerTestSupport
import DockerAPI
import Glibc
import Platform
import TestSupport
import Testing

@testable import Engine

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct OCIRuntimeTests {
    @Test(
        "every runtime runs, joins, freezes, limits and ends containers, also those of a daemon that had another one",
        arguments: [("runc", "crun"), ("crun", "runc")])
    func each(made: String, next: String) async throws {
        let folder = try TestFolder()
        var node = try await TestNode.open(folder, runtime: made)
        #expect(node.engine.runtimes.usual.name == made)
        let id = try await node.run(node.specification("trap 'exit 3' TERM; echo up; while :; do sleep 0.1; done"))
        // From now on it heeds the signal.
        try await eventually { try await !node.output(id).isEmpty }
        node.loop.stop()

        node = try await TestNode.open(folder, loading: false, runtime: next)
        let engine = node.engine
        #expect(engine.runtimes.maker(of: id).name == made)
        #expect(try await engine.run(["echo", "here"], in: id, timeout: .seconds(60)).output == Array("here\n".utf8))
        #expect(try await engine.processes(id, arguments: "-ef").processes.count >= 1)
        try await engine.pause(id)
        try await engine.unpause(id)
        var change = HostSettings()
        change.configuration.memory = 64 << 20
        try await engine.changeLimits(of: id, to: change)
        let exit = try await engine.stop(id, grace: .seconds(60))
        #expect(exit?.code == 3)

        try await engine.start(id)
        #expect(engine.runtimes.maker(of: id).name == next)
        await node.close()
    }

    @Test("the fifo of crun is left alone until the container's process sleeps")
    func releaseWaitsForTheProcess() async throws {
        let folder = try TestFolder()
        let loop = try EventLoop(name: "release-test", time: SystemTime())
        defer {
            loop.stop()
            folder.remove()
        }
        let crun = try await OCIRuntime.probe("crun", root: folder.path, loop: loop)
        let fifo = folder.path + "/c/exec.fifo"
        try #require(mkdir(folder.path + "/c", 0o700) == 0 && mkfifo(fifo, 0o600) == 0)
        // As with crun, the fifo has a reader from the beginning.
        let reader = try Files.open(fifo, O_RDWR)
        let script = #"i=0; while [ $((i += 1)) -lt 20000 ]; do [ -p "$0" ] || exit 1; done; head -c 1 <&3 >/dev/null"#
        var command = ChildProcess.Command("/bin/sh", ["-c", script, fifo])
        command.descriptors = [3: reader.rawValue]
        let child = try ChildProcess.spawn(command, loop: loop)

        #expect(try await crun.release("c", process: ProcessIdentity(pid: child.pid)))
        #expect(await child.wait() == .exited(0))
    }

    @Test func aContainerChoosesItsRuntime() async throws {
        let node = try await TestNode.open(TestFolder(), runtime: "crun")
        var specification = node.specification("sleep 1000")
        specification.options = HostOptions()
        specification.options?.runtime = "runc"
        let id = try await node.run(specification)
        #expect(node.engine.runtimes.maker(of: id).name == "runc")
        specification = node.specification("sleep 1000")
        specification.options = HostOptions()
        specification.options?.runtime = "kata"
        let unknown = specification
        let error = await #expect(throws: EngineError.self) { try await node.engine.create(unknown) }
        #expect(error?.message.contains("unknown or invalid runtime name: kata") == true)
        await node.close()
    }

    @Test("a program that cannot run is reported in the same words", arguments: ["runc", "crun"])
    func failures(runtime: String) async throws {
        let node = try await TestNode.open(TestFolder(), runtime: runtime)
        for (program, words) in [
            ("nosuch", "exec: \"nosuch\": executable file not found in $PATH"),
            ("/bin/nosuch", "exec: \"/bin/nosuch\": stat /bin/nosuch: no such file or directory"),
            ("/proc", "permission denied"),
        ] {
            var error: EngineError?
            repeat {
                var specification = node.specification("")
                specification.entrypoint = [program]
                let wanted = specification
                error = await #expect(throws: EngineError.self) { try await node.run(wanted) }
                // A machine may be too busy to say so.
            } while error?.message.hasSuffix("did not create the container in time") == true
            #expect(error?.message.contains(words) == true, "\(String(describing: error))")
            #expect(error?.code == .invalid)
        }
        await node.close()
    }
}
