import Model
import Platform
import Synchronization
import Testing

@testable import clusterctl

/// The states in lists of tasks.
@Suite(.timeLimit(.minutes(15))) struct TaskListingTests {
    @Test(arguments: [["service", "ps", "web"], ["stack", "ps", "shop"], ["task", "ls"]])
    func canariesAndTasksOnStandbyAreMarked(command: [String]) async throws {
        let daemon = try StandInDaemon()
        let deployed = await daemon.run(
            "service", "deploy", "web", "--image", "web:1", "--replicas", "2", "--canary", "1", "--label",
            "com.docker.stack.namespace=shop", "--detach")
        try #require(deployed.status == 0, "\(deployed)")
        let (id, new) = (try daemon.service("web").id, ObjectVersion(index: 5))
        func marks(_ change: (inout Service) -> Void) async throws -> [String] {
            var service = try daemon.service("web")
            change(&service)
            daemon.state.withLock { [service] in $0.services[id] = service }
            return await daemon.run(command).output.split(separator: "\n").dropFirst().map { line in
                ["(canary)", "Standby"].filter { line.contains($0) }.joined()
            }
        }
        daemon.state.withLock { $0.tasks[0].specVersion = new }
        #expect(try await marks { $0.specVersion = new } == ["", ""], "no update has begun")
        #expect(try await marks { $0.updateStatus = UpdateStatus(state: "paused") } == ["(canary)", ""])
        #expect(try await marks { $0.promotedVersion = new } == ["", ""])
        #expect(try await marks { $0.serving = ServingVersions(until: new) } == ["Standby", ""])
    }

    @Test(arguments: [["service", "ps", "web"], ["stack", "ps", "shop"], ["task", "ls"]])
    func aTaskOnANodeThatIsDownIsNotShownAsRunning(command: [String]) async throws {
        let daemon = try StandInDaemon()
        _ = await daemon.run(
            "service", "deploy", "web", "--image", "web:1", "--replicas", "2", "--label",
            "com.docker.stack.namespace=shop", "--detach")
        daemon.state.withLock { $0.nodes[1].status.state = .down }
        let states = await daemon.run(command + ["--format", "{{.CurrentState}}"]).output.split(separator: "\n")
        #expect(states.first?.hasPrefix("Running") == true && states.last == "Unknown (node is down)", "\(states)")
    }
}
