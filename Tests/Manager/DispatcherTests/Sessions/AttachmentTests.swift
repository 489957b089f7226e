import Model
import Platform
import Store
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning
@testable import Reconciliation

/// Containers that no service has, on networks of the cluster.
@Suite(.timeLimit(.minutes(15))) struct AttachmentTests {
    private static func request(on network: String) -> AttachmentRequest {
        var container = ContainerSpec(image: "web:1")
        container.hostname = "guesthost"
        var spec = TaskSpec(
            containerSpec: container, networks: [NetworkAttachmentConfig(target: network, aliases: ["visitor"])])
        spec.attachment = ContainerAttachment(containerID: String(repeating: "c", count: 64))
        return AttachmentRequest(taskID: "a1", containerName: "guest", spec: spec)
    }

    private func withCluster(
        _ body: @escaping @Sendable (TestCluster, TestLink) async throws -> Void
    ) async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
        try await cluster.addNetwork("closed", subnet: "10.2.0.0/24", vni: 5001)
        try await cluster.change(Network.self, "app") { $0.attachable = true }
        let dispatcher = Dispatcher(
            store: cluster.store, proposer: cluster.proposer, clock: cluster.time, members: cluster.members,
            logs: LogBroker())
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await dispatcher.run() }
            let link = TestLink()
            group.addTask { try? await dispatcher.serve(link, nodeID: "n1") }
            link.register("n1", abilities: [.bridgeFiltering])
            _ = try #require(await link.assignments())
            try await body(cluster, link)
            group.cancelAll()
            link.close()
        }
    }

    private func plan(_ cluster: TestCluster, _ reconciler: inout Reconciler) async throws {
        let draft = reconciler.plan(
            cluster.snapshot, .all, now: start, monotonic: .zero, identifiers: SeededIdentifiers(seed: 1))
        try await cluster.store.commit(draft.transaction, through: cluster.proposer)
    }

    @Test func containerGetsAddressAndNamesUntilItEnds() async throws {
        try await withCluster { cluster, link in
            link.say(.attach(Self.request(on: "app")))
            while cluster.state(of: "a1") == nil { try await Task.sleep(for: .milliseconds(5)) }
            var reconciler = Reconciler()
            try await plan(cluster, &reconciler)
            let changes = try #require(await link.changes())
            let task = try #require(changes.updatedTasks.first)
            #expect(task.containerName == "guest")
            let address = try #require(task.networksAttachments?.first?.prefixes.first)
            #expect("\(address.network)" == "10.1.0.0/24")
            let endpoint = AssignmentPlan(cluster.snapshot).assignment(of: "n1").networks.state.networks
                .first { $0.id == "app" }?.endpoints.first
            #expect(endpoint?.taskName == "guest")
            #expect(endpoint?.aliases == ["guesthost", "cccccccccccc", "visitor"])
            // Planners leave it alone, whatever else they look at.
            try await cluster.change(ClusterTask.self, "a1") { $0.status.state = .running }
            try await plan(cluster, &reconciler)
            #expect(cluster.state(of: "a1") == .running)
            try await cluster.change(ClusterTask.self, "a1") { $0.status.state = .complete }
            try await plan(cluster, &reconciler)
            #expect(cluster.state(of: "a1") == nil)
        }
    }

    @Test func containerGetsTheAddressThatItsUserChose() async throws {
        try await withCluster { cluster, link in
            var request = Self.request(on: "app")
            request.spec.attachment?.addresses = ["app": "10.1.0.77"]
            link.say(.attach(request))
            while cluster.state(of: "a1") == nil { try await Task.sleep(for: .milliseconds(5)) }
            var reconciler = Reconciler()
            try await plan(cluster, &reconciler)
            let task = try #require(await link.changes()?.updatedTasks.first)
            #expect(task.networksAttachments?.first?.addresses == ["10.1.0.77/24"])
            request.taskID = "a2"
            request.spec.attachment?.containerID = String(repeating: "d", count: 64)
            for (address, words) in [("10.1.0.77", "Address already in use"), ("10.9.0.1", "not a host address")] {
                request.spec.attachment?.addresses = ["app": address]
                link.say(.attach(request))
                let reason = await link.hear { message -> String? in
                    if case .attachmentRefused("a2", let reason) = message { reason } else { nil }
                }
                #expect(reason?.contains(words) == true)
            }
            // The container itself starts again before its former place is given back.
            request = Self.request(on: "app")
            request.taskID = "a3"
            request.spec.attachment?.addresses = ["app": "10.1.0.77"]
            link.say(.attach(request))
            while cluster.state(of: "a3") == nil { try await Task.sleep(for: .milliseconds(5)) }
            try await cluster.change(ClusterTask.self, "a1") { $0.status.state = .complete }
            try await plan(cluster, &reconciler)
            let next = cluster.snapshot.get(ClusterTask.self, "a3")
            #expect(next?.networksAttachments?.first?.addresses == ["10.1.0.77/24"])
        }
    }

    @Test func renamedContainerIsFoundByItsNewName() async throws {
        try await withCluster { cluster, link in
            link.say(.attach(Self.request(on: "app")))
            while cluster.state(of: "a1") == nil { try await Task.sleep(for: .milliseconds(5)) }
            var reconciler = Reconciler()
            try await plan(cluster, &reconciler)
            let before = AssignmentPlan(cluster.snapshot)
            let container = String(repeating: "c", count: 64)
            for (nodeID, name) in [("n2", "guest"), ("n1", "shop")] {
                try await cluster.write { transaction in
                    try AttachmentPlan.rename(container, to: "shop", onNode: nodeID, in: &transaction)
                }
                let after = AssignmentPlan(cluster.snapshot, after: before)
                let endpoint = after.assignment(of: "n1").networks.state.networks.first { $0.id == "app" }?.endpoints
                    .first
                #expect(endpoint?.taskName == name)
                // The nodes hear of it at once.
                #expect(after.hasUrgentNews(since: before) == (name == "shop"))
            }
        }
    }

    @Test func containerOfANodeWithoutIPv6JoinsNoNetworkThatHasIt() async throws {
        try await withCluster { cluster, link in
            try await cluster.change(Network.self, "app") { $0.enableIPv6 = true }
            link.say(.attach(Self.request(on: "app")))
            let reason = await link.hear { message -> String? in
                if case .attachmentRefused("a1", let reason) = message { reason } else { nil }
            }
            #expect(reason?.contains("IPv6 disabled") == true)
        }
    }

    @Test func placesOfRemovedNodesAreGivenBack() async throws {
        try await withCluster { cluster, link in
            link.say(.attach(Self.request(on: "app")))
            while cluster.state(of: "a1") == nil { try await Task.sleep(for: .milliseconds(5)) }
            try await cluster.write { $0.delete(Node.self, "n1") }
            var reconciler = Reconciler()
            try await plan(cluster, &reconciler)
            #expect(cluster.state(of: "a1") == nil)
        }
    }

    @Test(
        arguments: [
            ("closed", "not manually attachable"), ("none", "network none not found"),
        ])
    func otherRequestsAreRefused(network: String, words: String) async throws {
        try await withCluster { cluster, link in
            link.say(.attach(Self.request(on: network)))
            let reason = await link.hear { message -> String? in
                if case .attachmentRefused("a1", let reason) = message { reason } else { nil }
            }
            #expect(reason?.contains(words) == true)
            #expect(cluster.state(of: "a1") == nil)
        }
    }
}
