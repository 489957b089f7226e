import HTTP
import Model
import Platform
import Synchronization
import Testing

@testable import clusterctl

@Suite(.timeLimit(.minutes(15))) struct ClusterWarningsTests {
    private func warnings(_ daemon: StandInDaemon) async -> [Substring] {
        await daemon.run("status").output.split(separator: "\n").filter { $0.hasPrefix("Warning: ") }
    }

    @Test func theProblemOfANodeIsShownOnce() async throws {
        let daemon = try StandInDaemon()
        #expect(await warnings(daemon).isEmpty)
        daemon.state.withLock { $0.nodes[1].problem = "the disk is full" }
        #expect(await warnings(daemon) == ["Warning: host2: the disk is full"])
        #expect(await daemon.run("status").output.ranges(of: "the disk is full").count == 1)
    }

    @Test func theOldEntryOfAHostIsNamedWithTheCommandThatRemovesIt() async throws {
        let daemon = try StandInDaemon()
        daemon.state.withLock { $0.nodes[1].status.state = .down }
        #expect(await warnings(daemon).isEmpty, "the host has not joined again")
        daemon.state.withLock { state in
            var new = state.nodes[1]
            (new.id, new.status.state) = ("node3", .ready)
            state.nodes.append(new)
        }
        let lines = await warnings(daemon)
        #expect(lines.count == 1 && lines.first?.contains("run 'clusterctl node rm node2aaa") == true, "\(lines)")
    }

    /// - Parameter user: the slot on host2, as the managers list it among the users of the volume.
    @Test(arguments: [(1, "shop_backup.1", 1), (2, "shop_backup.1", 0), (1, "shop_backup.1 (removed)", 0)])
    func aSharedVolumeOnSeveralNodesIsNamed(replicas: Int, user: String, count: Int) throws {
        let services = ["shop_db", "shop_backup"].map { name in
            var container = ContainerSpec(image: "db:1")
            container.mounts = [Mount(type: .volume, source: "shop_data", target: "/data")]
            let spec = ServiceSpec(
                name: name, labels: [StackLabel.name: "shop"], taskTemplate: TaskSpec(containerSpec: container),
                mode: .replicated(UInt64(replicas)))
            return Service(id: name, createdAt: .zero, spec: spec)
        }
        let volumes = try [("host1", "shop_db.1", "shop_db.1"), ("host2", "shop_backup.1", user)].map {
            node, slot, user in
            let text = """
                {"Name": "shop_data", "Driver": "local", "NodeID": "\(node)", "Node": "\(node)", "Status": "ok",
                 "Slots": ["\(slot)"], "Users": ["\(user)"]}
                """
            return try HTTPJSON.decode(VolumeSummary.self, from: Array(text.utf8))
        }
        let lines = ClusterWarnings(nodes: [], services: services, volumes: volumes).lines
        #expect(lines.count == count)
        #expect(
            lines.allSatisfy {
                $0.hasPrefix("the services of shop that share the volume shop_data run on host1, host2")
            })
        #expect(ClusterWarnings(nodes: [], services: services, volumes: [volumes[0]]).lines.isEmpty)
    }
}
