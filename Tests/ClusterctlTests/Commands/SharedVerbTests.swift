import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import clusterctl

/// Verbs and options that several nouns share, over a real socket.
@Suite(.timeLimit(.minutes(15))) struct SharedVerbTests {
    @Test func serviceTakesVolumesAndEnvFilesAndRestarts() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory()
        let file = folder.file("env")
        func task() -> TaskSpec? { daemon.state.withLock { $0.services.values.first?.spec.taskTemplate } }
        try Files.write(file, Array("# comment\nA=0\nA=1\nB=2\n".utf8))
        let deploy = ["service", "deploy", "web", "--image", "demo:1", "-d"]
        #expect(await daemon.run(deploy + ["-v", "./data:/data"]).error.contains("absolute path on the node"))
        #expect(await daemon.run(deploy + ["-v", "data:/data", "-e", "B=3", "--env-file", file]).status == 0)
        #expect(task()?.containerSpec?.env == ["A=1", "B=3"])
        #expect(task()?.containerSpec?.mounts?.first?.source == "data")
        #expect(await daemon.run("service", "update", "web", "-d", "--env-file", file).status == 0)
        #expect(await daemon.run("service", "restart", "web", "-d").status == 0)
        #expect(task()?.containerSpec?.env?.sorted() == ["A=1", "B=2"])
        #expect(task()?.forceUpdate == 1)
    }

    @Test func stackExecNamesWhatIsMissing() async throws {
        let daemon = try StandInDaemon()
        #expect(await daemon.run("stack", "exec", "web", "sh").error.contains("STACK, SERVICE and COMMAND"))
        let result = await daemon.run("stack", "exec", "shop", "web", "sh")
        #expect(result.status == 125 && result.error.contains("stack not found: shop"))
    }

    @Test(arguments: [
        (["ps"], "task ls"), (["volume", "ls"], "volume ls --cluster"), (["images"], "image ls --cluster"),
    ])
    func tableSaysThatItShowsOneNodeIfThereAreOthers(_ words: [String], _ all: String) async throws {
        let daemon = try StandInDaemon()
        let note = "This list shows only this node. For all nodes, run 'clusterctl \(all)'.\n"
        #expect(await daemon.run(words).error == note)
        #expect(await daemon.run(words + ["-q"]).error == "")
        #expect(await daemon.run(words + ["--format", "json"]).error == "")
        daemon.state.withLock { $0.nodes.removeLast(1) }
        #expect(await daemon.run(words).error == "")
        daemon.state.withLock { $0.isManager = false }
        #expect(await daemon.run(words).error == note)
    }
}
