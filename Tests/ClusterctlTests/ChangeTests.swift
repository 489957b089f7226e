import HTTP
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import APIClient
@testable import clusterctl

/// Commands that change something others depend on.
@Suite(.timeLimit(.minutes(15))) struct ChangeTests {
    @Test func drainWaitsUntilTheNodeIsEmpty() async throws {
        let daemon = try StandInDaemon()
        let drained = await daemon.run("node", "drain", "host2", "--wait")
        #expect(drained.status == 0 && drained.output == "host2\nhost2 runs no tasks\n", "\(drained)")
        #expect(await daemon.run("node", "drain", "host2").output == "host2\n")
        #expect(await daemon.run("node", "drain", "host2", "--wait", "--detach").status == 64)
    }

    @Test func aWrongTimeoutIsRefusedBeforeTheChange() async throws {
        let daemon = try StandInDaemon()
        let refused = await daemon.run("service", "deploy", "web", "--image", "demo:1", "--timeout", "60")
        #expect(refused.status == 64 && refused.error.contains("--timeout must be a duration"), "\(refused)")
        #expect(daemon.state.withLock { $0.services.isEmpty })
    }

    @Test func tasksThatAreLeftOnANodeAreNamed() {
        var tasks = (1...12).map { (number: Int) in
            ClusterTask(
                id: "t\(number)", createdAt: .zero, spec: TaskSpec(containerSpec: nil), serviceID: "s",
                serviceName: "web", slot: number,
                nodeID: "n1")
        }
        for index in tasks.indices { tasks[index].status.state = index == 0 ? .shutdown : .running }
        let left = tasks.unfinished
        let text = DrainWait.text(left, ["n1": "host1"])
        #expect(text.first == "11 tasks left" && text.last == "  and 1 more" && text[1] == "  web.2  running on host1")
    }

    @Test(arguments: [(TaskState.running, "keeps running"), (.ready, "stays")])
    func drainSaysWhetherABoundTaskRuns(desired: TaskState, words: String) {
        var task = ClusterTask(
            id: "t1", createdAt: .zero, spec: TaskSpec(containerSpec: nil), serviceID: "s", serviceName: "db", slot: 1,
            nodeID: "n1")
        task.desiredState = desired
        task.boundVolumes = ["data"]
        #expect(
            DrainWait.boundText([task], ["n1": "host1"])
                == "1 task \(words) with its data\n  db.1  on host1, volume data")
    }

    @Test func deployNamesThePortsAndNetworksThatItRemoves() async throws {
        let daemon = try StandInDaemon()
        _ = await daemon.run("network", "create", "app", "--subnet", "10.0.1.0/24")
        let options = ["--publish", "8080:80", "--network", "net1"]
        let first = await daemon.run(["service", "deploy", "web", "--image", "demo:1", "--detach"] + options)
        #expect(first.error.isEmpty, "\(first)")
        let same = await daemon.run(["service", "deploy", "web", "--image", "demo:2", "--detach"] + options)
        #expect(same.error.isEmpty, "\(same)")
        let less = await daemon.run("service", "deploy", "web", "--image", "demo:2", "--detach")
        #expect(less.status == 1 && less.error.contains("web was not changed"), "a script needs --yes: \(less)")
        #expect(less.error.contains("  port *:8080->80/tcp\n  network app\n"), "\(less)")
        #expect(daemon.state.withLock { $0.services.values.first?.spec.endpointSpec?.ports?.count } == 1)
        let agreed = await daemon.run("service", "deploy", "web", "--image", "demo:2", "--detach", "--yes")
        #expect(agreed.status == 0 && agreed.output.contains("web updated"), "\(agreed)")
    }

    @Test(arguments: [("y\n", true), ("Yes\n", true), ("n\n", false), ("", false)])
    func onATerminalDeployAsksBeforeItRemovesThem(answer: String, isAgreed: Bool) async throws {
        let daemon = try StandInDaemon()
        let deploy = ["service", "deploy", "web", "--image", "demo:1", "--detach"]
        let first = await daemon.run(deploy + ["--publish", "8080:80"], typing: "")
        #expect(first.status == 0 && !first.output.contains("Continue?"), "\(first)")
        let less = await daemon.run(deploy, typing: answer)
        #expect(less.error.contains("  port *:8080->80/tcp\n") && less.output.contains("Continue? [y/N] "), "\(less)")
        #expect(less.status == (isAgreed ? 0 : 1) && less.error.contains("web was not changed") == !isAgreed, "\(less)")
        let ports = daemon.state.withLock { $0.services.values.first?.spec.endpointSpec?.ports ?? [] }
        #expect(ports.isEmpty == isAgreed)
    }

    /// It waited for a minute and then reported a failure.
    @Test func aManagerThatIsDemotedMeanwhileSaysThatThePromotionWasAccepted() async throws {
        let daemon = try StandInDaemon()
        daemon.state.withLock { $0.isDemotedNext = true }
        let promoted = await daemon.run("node", "promote", "host2", "--timeout", "20s")
        #expect(promoted.status == 0, "\(promoted)")
        #expect(
            promoted.error.contains("The change was accepted. The node you are connected to is no longer a manager"))
        #expect(promoted.output == "Node host2 promoted to a manager in the swarm.\n")
    }

    @Test func severalServicesAreScaledTogether() async throws {
        let daemon = try StandInDaemon()
        for name in ["web", "api", "broken"] {
            let image = name == "broken" ? "broken:1" : "demo:1"
            _ = await daemon.run("service", "deploy", name, "--image", image, "--detach")
        }
        let both = await daemon.run("service", "scale", "web=2", "api=3")
        #expect(both.status == 0 && both.output.contains("web converged") && both.output.contains("api converged"))
        let beforeTheEnd = both.output.split(separator: "web converged").first ?? ""
        #expect(beforeTheEnd.contains("api scaled"), "one after the other: \(both.output)")
        let mixed = await daemon.run("service", "scale", "broken=2", "web=1", "--timeout", "500ms")
        #expect(mixed.status == 1 && mixed.error.contains("broken is not running"), "\(mixed)")
        #expect(mixed.output.contains("web converged"), "\(mixed)")
    }

    @Test func errorsOfTheDaemonDoNotCommandTheTerminal() async throws {
        let daemon = try StandInDaemon()
        let error = await daemon.run("service", "inspect", "\u{1b}]0;x\u{7}").error
        #expect(error.contains("not found") && !error.contains("\u{1b}") && !error.contains("\u{7}"), "\(error)")
    }

    /// The other way to lose an answer, that of a follower, is tested in `ClusterForwardingTests`.
    @Test func aChangeWithoutAnAnswerIsSaidToBeUnknown() async throws {
        let engine = EngineClient(endpoint: try Endpoint("unix:///x"), isSecured: false, token: nil) { _ in
            throw HTTPError(.badGateway, "the server closed the connection without a response")
        }
        let change = await #expect(throws: Failure.self) { try await engine.call(.post, ["services", "create"]) }
        #expect(change?.message.contains("may or may not have been made") == true)
        let read = await #expect(throws: Failure.self) { try await engine.call(.get, ["services"]) }
        #expect(read?.message.contains("may or may not") == false)
    }
}
