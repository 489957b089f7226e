import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning
@testable import Reconciliation

@Suite(.timeLimit(.minutes(15))) struct ControlPlaneTests {
    private func withControlPlane(
        _ cluster: TestCluster, through proposer: (any Proposer)? = nil, _ body: () async throws -> Void
    ) async throws {
        let controlPlane = ControlPlane(
            store: cluster.store, proposer: proposer ?? cluster.proposer, clock: cluster.time,
            identifiers: RandomIdentifiers())
        let running = Task { await controlPlane.run() }
        let result: Result<Void, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        running.cancel()
        // Ends at once, or the test's time does.
        await running.value
        try result.get()
    }

    private func states(_ cluster: TestCluster, _ service: String) -> [TaskState] {
        cluster.snapshot.tasks(ofService: service).map(\.status.state)
    }

    @Test func aServiceBecomesTasksOnNodes() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await withControlPlane(cluster) {
            try await cluster.addService("web", replicas: 3)
            try await eventually { states(cluster, "web") == [.assigned, .assigned, .assigned] }
            try await cluster.change(Service.self, "web") { $0.spec.mode = .replicated(1) }
            try await eventually {
                cluster.snapshot.tasks(ofService: "web").filter { $0.desiredState <= .running }.count == 1
            }
        }
        let revision = cluster.store.revision
        try await cluster.change(Service.self, "web") { $0.spec.mode = .replicated(5) }
        try await Task.sleep(for: .milliseconds(50))
        #expect(cluster.store.revision == revision + 1, "who does not lead any more plans nothing")
    }

    /// Lets somebody else write first, once for each of the first proposals.
    private actor Rival: Proposer {
        let cluster: TestCluster
        private var left: Int

        init(_ cluster: TestCluster, times: Int) {
            self.cluster = cluster
            left = times
        }

        func propose(_ command: [UInt8]) async throws -> [UInt8] {
            if left > 0 {
                left -= 1
                let number = left
                try await cluster.change(Service.self, "web") { $0.spec.labels = ["rival": "\(number)"] }
            }
            return try await cluster.proposer.propose(command)
        }
    }

    @Test func conflictingWriteIsPlannedAgain() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
        // Its virtual address makes the planners write the service, which is where they meet the rival.
        try await cluster.addService("web", replicas: 2, networks: ["app"])
        try await withControlPlane(cluster, through: Rival(cluster, times: 3)) {
            try await eventually { states(cluster, "web") == [.assigned, .assigned] }
        }
        #expect(cluster.snapshot.get(Service.self, "web")?.spec.labels == ["rival": "0"])
    }

    @Test func aLostQuorumIsWaitedOut() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addService("web", replicas: 2)
        await cluster.proposer.fail(times: 2)
        try await withControlPlane(cluster) {
            try await eventually { states(cluster, "web") == [.assigned, .assigned] }
        }
    }

    /// Takes long for the first proposal, which is of a look at everything, and refuses one when it is told to.
    private actor Faltering: Proposer {
        let cluster: TestCluster
        private var isFirst = true
        private var refuses = false

        init(_ cluster: TestCluster) { self.cluster = cluster }

        func refuseNext() { refuses = true }

        func propose(_ command: [UInt8]) async throws -> [UInt8] {
            if isFirst { cluster.time.advance(by: .seconds(10)) }
            isFirst = false
            if refuses {
                refuses = false
                throw LocalProposer.NoQuorum()
            }
            return try await cluster.proposer.propose(command)
        }
    }

    /// The next look at everything waits after a long one, and the time stands still here.
    @Test func whatCouldNotBeWrittenDoesNotWaitForThat() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addService("first")
        let proposer = Faltering(cluster)
        try await withControlPlane(cluster, through: proposer) {
            try await eventually { states(cluster, "first") == [.assigned] }
            await proposer.refuseNext()
            try await cluster.addService("second")
            try await eventually { states(cluster, "second") == [.assigned] }
        }
    }

    /// The successor of a task that failed is due after a delay, whatever somebody does to the clock meanwhile.
    @Test func aClockThatIsSetBackDelaysNothing() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addService("web")
        let delay: Duration = .milliseconds(100)
        try await cluster.change(Service.self, "web") {
            $0.spec.taskTemplate.restartPolicy = RestartPolicy(delay: delay.nanoseconds)
        }
        try await withControlPlane(cluster) {
            try await eventually { states(cluster, "web") == [.assigned] }
            let first = try #require(cluster.snapshot.tasks(ofService: "web").first)
            try await cluster.change(ClusterTask.self, first.id) { $0.status.state = .failed }
            try await eventually {
                cluster.snapshot.tasks(ofService: "web").contains { $0.id != first.id && $0.desiredState == .ready }
            }
            cluster.time.setWall(by: .seconds(-3600))
            cluster.time.advance(by: delay)
            try await eventually {
                cluster.snapshot.tasks(ofService: "web").contains { $0.id != first.id && $0.desiredState == .running }
            }
        }
    }

    /// Waiting tasks of other services are not tried in every round, only when something may have become free.
    @Test func aTaskThatFitsNowhereGetsThePlaceOfOneThatEnds() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        // The node has room for one of these.
        func addLarge(_ id: String) async throws {
            var task = TaskSpec(containerSpec: ContainerSpec(image: "bb:1"))
            task.resources = ResourceRequirements(reservations: Resources(nanoCPUs: 3_000_000_000))
            let spec = ServiceSpec(name: id, taskTemplate: task, mode: .replicated(1))
            // In one write: in between, it would be placed without them.
            try await cluster.write { try $0.put(Service(id: id, createdAt: start, spec: spec)) }
        }
        try await withControlPlane(cluster) {
            try await addLarge("first")
            try await eventually { states(cluster, "first") == [.assigned] }
            try await addLarge("second")
            try await eventually {
                cluster.snapshot.tasks(ofService: "second").first?.status.error?.contains("resources") == true
            }
            try await cluster.addService("small")
            try await eventually { states(cluster, "small") == [.assigned] }
            #expect(states(cluster, "second") == [.pending])
            let id = try #require(cluster.snapshot.tasks(ofService: "first").first?.id)
            try await cluster.write { $0.delete(Service.self, "first") }
            try await cluster.change(ClusterTask.self, id) { $0.status.state = .shutdown }
            try await eventually { states(cluster, "second") == [.assigned] }
        }
    }

    @Test func scopesAreWhatAChangeMattersTo() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        let (_, feed) = cluster.store.watch()
        func scope(_ write: (TestCluster) async throws -> Void) async throws -> Scope {
            try await write(cluster)
            var scope = Scope.none
            for event in await feed.nextBatch() ?? [] {
                if case .changes(_, let changes) = event { for change in changes { scope.add(Scope(change)) } }
            }
            return scope
        }
        #expect(try await scope { try await $0.addService("web") } == .services(["web"]))
        #expect(try await scope { try await $0.addTask("t1", node: "n1") } == .services(["web"]))
        #expect(try await scope { try await $0.change(Node.self, "n1") { $0.status.message = "x" } } == .none)
        let unknown = try await scope { try await $0.change(Node.self, "n1") { $0.status.state = .unknown } }
        #expect(unknown.isWide && unknown.serviceIDs(cluster.snapshot).isEmpty, "its tasks go on")
        let drained = try await scope { try await $0.change(Node.self, "n1") { $0.spec.availability = .drain } }
        #expect(drained.serviceIDs(cluster.snapshot) == ["web"])
        #expect(try await scope { try await $0.write { $0.delete(ClusterTask.self, "t1") } } == .services(["web"]))
        _ = try await scope { try await $0.addService("shop", networks: ["app"]) }
        let network = try await scope { try await $0.addNetwork("app", subnet: "10.1.0.0/24", vni: 9) }
        #expect(network.serviceIDs(cluster.snapshot) == [ClusterTask.noService, "shop"])
        #expect(try await scope { try await $0.change(Network.self, "ingressnet") { $0.vni = 10 } } == .all)
        let joined = try await scope {
            try await $0.change(Network.self, "ingressnet") {
                $0.nodeAddresses = ["n1": "10.255.0.2/16", "n2": "10.255.0.3/16"]
            }
        }
        let left = try await scope { try await $0.change(Network.self, "ingressnet") { $0.nodeAddresses = [:] } }
        #expect(joined == .none && left == .all)
        #expect(
            try await scope { try await $0.change(Network.self, "app") { $0.rest(["10.1.0.5"], at: start) } } == .none)
        feed.cancel()
    }
}
