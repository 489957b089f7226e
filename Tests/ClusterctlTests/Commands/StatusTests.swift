import HTTP
import Model
import Platform
import Synchronization
import Testing

@testable import APIClient
@testable import clusterctl

@Suite(.timeLimit(.minutes(15))) struct StatusTests {
    private func warnings(_ daemon: StandInDaemon) async -> [Substring] {
        await daemon.run("status").output.split(separator: "\n").filter { $0.hasPrefix("Warning: ") }
    }

    @Test func theProblemOfANodeIsShownOnce() async throws {
        let daemon = try StandInDaemon()
        #expect(await warnings(daemon).isEmpty)
        daemon.state.withLock { state in
            state.nodes[1].problem = "the disk is full"
            state.alerts = [
                Alert(kind: "node-problem", about: .init("node", name: "host2"), reason: "host2: the disk is full")
            ]
        }
        #expect(await warnings(daemon) == ["Warning: host2: the disk is full"])
        #expect(await daemon.run("status").output.ranges(of: "the disk is full").count == 1)
    }

    @Test func theOldEntryOfAHostIsNamedWithTheCommandThatRemovesIt() async throws {
        let daemon = try StandInDaemon()
        daemon.state.withLock { $0.nodes[1].status.state = .down }
        #expect(daemon.state.withLock { $0.nodes }.oldEntryWarnings.isEmpty, "the host has not joined again")
        daemon.state.withLock { state in
            var new = state.nodes[1]
            (new.id, new.status.state) = ("node3", .ready)
            state.nodes.append(new)
        }
        let lines = daemon.state.withLock { $0.nodes }.oldEntryWarnings.values
        #expect(lines.count == 1 && lines.first?.contains("run 'clusterctl node rm node2aaa") == true, "\(lines)")
    }
}
