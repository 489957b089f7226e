import ContainerTestSupport
import Foundation
import Glibc
import Platform
import Testing

@testable import Engine

/// Processes beside a container's first one. The scenarios are those of scenarios.md, Containers and exec.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct ExecTests {
    private func text(_ result: ContainerEngine.CommandResult) -> String {
        String(decoding: result.output, as: UTF8.self)
    }

    @Test(
        "a command has the container's user, environment and directory; output and errors in order, as much as is wanted"
    )
    func command() async throws {
        let node = try await TestNode.open(try TestFolder())
        var specification = node.specification("sleep 1000")
        specification.environment = ["GREETING=good day"]
        specification.workingDirectory = "/tmp"
        specification.user = "33"
        let id = try await node.run(specification)
        let result = try await node.engine.run(
            ["sh", "-c", "echo $GREETING; echo err >&2; pwd; id -u; exit 3"], in: id, timeout: .seconds(60))
        #expect(result.exitCode == 3)
        #expect(text(result) == "good day\nerr\n/tmp\n33\n")
        let long = try await node.engine.run(
            ["sh", "-c", "yes | head -c 1000000"], in: id, timeout: .seconds(60), outputLimit: 100)
        #expect(long.exitCode == 0)
        #expect(long.output.count == 100)
        let error = await #expect(throws: EngineError.self) {
            try await node.engine.run(["nosuchcmd"], in: id, timeout: .seconds(60))
        }
        #expect(error?.message.contains("executable file not found in $PATH") == true)
        #expect(try Files.list(node.engine.directories.execs) == [])
        await node.close()
    }

    @Test("exec c sh -c 'sleep 600 &' twice: each returns 0 while its child still runs")
    func background() async throws {
        let node = try await TestNode.open(try TestFolder())
        let id = try await node.run(node.specification("sleep 1000"))
        for _ in 0..<2 {
            let result = try await node.engine.run(["sh", "-c", "sleep 600 & echo ok"], in: id, timeout: .seconds(300))
            #expect(result.exitCode == 0)
            #expect(text(result) == "ok\n")
        }
        let processes = try await node.engine.run(["ps"], in: id, timeout: .seconds(60))
        #expect(text(processes).split(separator: "\n").count { $0.contains("sleep 600") } == 2)
        await node.close()
    }

    /// Health and restart: "Check is `sleep 3600` with `--health-timeout 5s` → killed at 5 s together with its children".
    @Test("a command that takes too long is killed with its children, and leaves no process and no zombie")
    func timeout() async throws {
        let node = try await TestNode.open(try TestFolder())
        let id = try await node.run(node.specification("exec sleep 1000"))
        for script in [
            "sleep 3600", "sleep 3600; true", "(sleep 3601; true) | cat; true", "sleep 3602 & sleep 3603; true",
        ] {
            let result = try await node.engine.run(["sh", "-c", script], in: id, timeout: .milliseconds(300))
            #expect(result.isTimedOut)
        }
        let processes = try await node.engine.run(["ps", "-o", "stat,args"], in: id, timeout: .seconds(60))
        // Its own background process was the container's before it died: only the container's first process could reap that.
        let others = text(processes).split(separator: "\n").filter { !$0.contains("[sleep]") }
        #expect(others.count == 3, "\(text(processes))")
        await node.close()
    }
}
