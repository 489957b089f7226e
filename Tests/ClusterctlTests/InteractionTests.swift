import DockerAPI
import HTTP
import Synchronization
import Testing

@testable import APIClient
@testable import clusterctl

/// Commands that end as a program in a container does, over a real socket.
@Suite(.timeLimit(.minutes(15))) struct InteractionTests {
    @Test func execPassesInputOutputAndStatus() async throws {
        let daemon = try StandInContainers()
        let (status, output, error) = await daemon.run("exec", "-i", "web.1", "--", "rev", "-x", input: "abc")
        #expect(status == 0 && output == "cba" && error == "e\n")
        let asked = daemon.state.withLock { $0.exec }
        #expect(asked?["Cmd"] == .list(["rev", "-x"]) && asked?["AttachStdin"] == .bool(true))
        daemon.state.withLock { $0.exitCode = 3 }
        #expect(await daemon.run("exec", "web.1", "false").status == 3)
    }

    @Test func runPassesInputOutputAndStatus() async throws {
        let daemon = try StandInContainers()
        daemon.state.withLock { $0.exitCode = 137 }
        let (status, output, error) = await daemon.run("run", "-i", "--rm", "web:1", "rev", input: "abc")
        #expect(status == 137 && output == "cba" && error == "e\n")
        #expect(await daemon.run("run", "-d", "web:1") == (0, "c1\n", ""))
    }

    /// Containers and exec: command missing 127, not executable 126, engine error or bad flag 125.
    @Test(arguments: [
        (ErrorReason.programNotFound, Int32(127)), (.programNotExecutable, 126), (nil, 125),
    ]) func failedStartHasExitStatusOfShells(reason: ErrorReason?, wanted: Int32) async throws {
        let daemon = try StandInContainers()
        daemon.state.withLock { $0.startFailure = HTTPError(.badRequest, "out of luck", reason: reason) }
        let (status, _, error) = await daemon.run("run", "web:1", "x")
        #expect(status == wanted && error.contains("out of luck"))
    }

    @Test(arguments: [
        ["run", "none:1"], ["run"], ["run", "--nosuch", "web:1"], ["exec"], ["exec", "nosuch", "ls"],
        ["run", "-it", "web:1"],
    ]) func engineErrorHasExitStatus125(words: [String]) async throws {
        let daemon = try StandInContainers()
        let recording = RecordingConsole()
        let status = await Clusterctl.run(
            words, environment: ["CLUSTER_HOST": "\(daemon.address)"], console: recording.console)
        #expect(status == 125, "\(recording.error)")
        // Before that it may say that it pulls the image.
        let reason = recording.error.split(separator: "\n").first { !$0.hasPrefix("Unable to find image") }
        #expect(reason?.hasPrefix("clusterctl: ") == true)
    }

    @Test func aMissingImageIsPulledAsToldTo() async throws {
        let daemon = try StandInContainers()
        let refused = await daemon.run("run", "-d", "--pull", "never", "far:1")
        #expect(refused.status == 125 && refused.error.contains("No such image: far:1"))
        #expect(daemon.state.withLock { $0.requests.isEmpty })
        let pulled = await daemon.run("run", "-d", "far:1")
        #expect(pulled.status == 0 && pulled.output == "c1\n", "the ID alone: \(pulled)")
        #expect(pulled.error.contains("Status: Downloaded newer image for far:1"))
        _ = await daemon.run("run", "-d", "--pull", "always", "far:1")
        let pulls = daemon.state.withLock { $0.requests.filter { $0.contains("/images/create") } }
        #expect(pulls.count == 2)
    }
}
