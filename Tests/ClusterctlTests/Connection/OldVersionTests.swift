import Model
import Synchronization
import Testing

@testable import clusterctl

/// What commands say about daemons and nodes of previous releases.
@Suite(.timeLimit(.minutes(15))) struct OldVersionTests {
    private static let refusal: String = "runs a version of Martlet older than 0.6.0. Stop clusterd on all nodes"

    private func warnings(_ daemon: StandInDaemon) async -> [Substring] {
        await daemon.run("status").output.split(separator: "\n").filter { $0.hasPrefix("Warning: ") }
    }

    @Test(arguments: ["0.1.0", "0.5.0"]) func oldDaemonIsRefusedBeforeAnyChange(version: String) async throws {
        let daemon = try StandInDaemon()
        daemon.state.withLock { $0.version = version }
        for words in [["network", "create", "app"], ["service", "ls"], ["cluster", "upgrade"]] {
            let result = await daemon.run(words)
            #expect(result.status == 1 && result.error.contains(Self.refusal), "\(result)")
        }
        #expect(daemon.state.withLock { $0.networks.isEmpty })
    }

    @Test(arguments: [["version"], ["info"], ["node", "ls"]])
    func commandsThatPrepareAnUpgradeAcceptAnOldDaemon(words: [String]) async throws {
        let daemon = try StandInDaemon()
        daemon.state.withLock { $0.version = "0.5.0" }
        #expect(await daemon.run(words).status == 0)
    }

    @Test(arguments: ["0.6.0", EngineAPI.product, "0.10.0"])
    func acceptedDaemonIsCheckedOncePerCommand(version: String) async throws {
        let daemon = try StandInDaemon()
        daemon.state.withLock { $0.version = version }
        #expect(await daemon.run("status").status == 0)
        #expect(daemon.state.withLock { $0.pings } == 1)
    }

    @Test(arguments: [nil, ProtocolVersion.oldestAccepted - 1])
    func oldNodeStopsTheUpgradeOfAnyNode(version: Int?) async throws {
        let daemon = try StandInDaemon()
        daemon.state.withLock { $0.nodes[1].description.protocolVersion = version }
        let result = await daemon.run("cluster", "upgrade", "host1")
        #expect(result.status == 1 && result.error.hasPrefix("clusterctl: node host2 \(Self.refusal)"), "\(result)")
        #expect(result.error.hasSuffix("Nothing was changed.\n"))
        let lines = await warnings(daemon)
        #expect(lines.count == 1 && lines[0].hasPrefix("Warning: node host2 \(Self.refusal)"), "\(lines)")
    }

    @Test func statusNamesTheNodesThatHoldUpAnUpgrade() async throws {
        let daemon = try StandInDaemon()
        daemon.state.withLock { $0.nodes[1].description.protocolVersion = ProtocolVersion.oldestAccepted }
        let text =
            "Warning: the upgrade waits for host2, and new settings are refused until then. Run 'clusterctl cluster upgrade'"
        #expect(await warnings(daemon) == [text[...]])
        daemon.state.withLock { $0.nodes[1].status.state = .down }
        #expect(await warnings(daemon) == ["\(text). If a node is gone for good, run 'clusterctl node rm NODE'"])
        daemon.state.withLock { $0.nodes[1].status.reason = .left }
        #expect(await warnings(daemon).isEmpty)
    }

    @Test func clusterOfTheLastReleaseIsNotUpgrading() async throws {
        let daemon = try StandInDaemon()
        daemon.state.withLock { state in
            for index in state.nodes.indices {
                state.nodes[index].description.protocolVersion = ProtocolVersion.oldestAccepted
            }
        }
        #expect(await warnings(daemon).isEmpty)
    }
}
