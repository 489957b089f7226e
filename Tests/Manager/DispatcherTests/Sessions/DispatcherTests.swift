import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(15))) struct DispatcherTests: RunningDispatcherTests {
    @Test func anAgentGetsAllAtFirstAndThenWhatChanged() async throws {
        try await withDispatcher { cluster, dispatcher in
            let link = connect(dispatcher, "n1")
            link.register("n1")
            let session = try #require(await link.session())
            #expect(session.heartbeatPeriodNanoseconds == 500_000_000)
            #expect(session.managers.map(\.nodeID) == ["m1"])
            let set = try #require(await link.assignments())
            #expect(set.sequence == 1)
            #expect(set.tasks.map(\.id) == ["t1"])
            try await cluster.addTask("t3", node: "n1", state: .assigned)
            let changes = try #require(await link.changes())
            #expect(changes.sequence == 2)
            #expect(changes.updatedTasks.map(\.id) == ["t3"])
            try await cluster.write { $0.delete(ClusterTask.self, "t3") }
            let more = try #require(await link.changes())
            #expect(more.sequence == 3)
            #expect(more.removedTasks == ["t3"])
        }
    }

    /// There is no message by which an agent could ask for a secret: it gets what the tasks need that the managers gave it.
    @Test func aNodeIsToldItsOwnSecretsAndNoOthers() async throws {
        try await withDispatcher { cluster, dispatcher in
            try await cluster.addSecret("s1", "one")
            try await cluster.addSecret("s2", "two")
            try await cluster.use(secrets: ["s1"], in: "t1")
            try await cluster.use(secrets: ["s2"], in: "t2")
            let (first, second) = (connect(dispatcher, "n1"), connect(dispatcher, "n2"))
            first.register("n1")
            // It claims the other one's task: who it is, is what its certificate says.
            second.register(
                "n2", address: "192.0.2.2",
                statuses: [TaskStatusUpdate(taskID: "t1", status: TaskStatus(timestamp: start, state: .running))])
            #expect(await first.files()?.map(\.id) == ["s1"])
            #expect(await first.assignments()?.files == ["s1"])
            #expect(await second.files() == [AssignedFile(id: "s2", content: Base64Bytes(Array("two".utf8)))])
            #expect(await second.assignments()?.files == ["s2"])
            // One more that uses both: only what is new goes over the wire, before the task.
            try await cluster.addTask("t3", node: "n1", state: .assigned)
            #expect(await first.changes()?.updatedTasks.map(\.id) == ["t3"])
            try await cluster.use(secrets: ["s1", "s2"], in: "t3")
            #expect(await first.files()?.map(\.id) == ["s2"])
            #expect(await first.changes()?.updatedTasks.map(\.id) == ["t3"])
            try await cluster.change(ClusterTask.self, "t3") { $0.status.state = .complete }
            #expect(await first.changes()?.removedFiles == ["s2"])
        }
    }

    @Test func registeringMakesANodeReadyAndSaysWhatItIs() async throws {
        try await withDispatcher { cluster, dispatcher in
            try await cluster.change(Node.self, "n1") { $0.status.state = .down }
            let link = connect(dispatcher, "n1")
            link.register("renamed")
            _ = try #require(await link.session())
            let node = try #require(cluster.snapshot.get(Node.self, "n1"))
            #expect(node.status.state == .ready)
            #expect(node.description.hostname == "renamed")
        }
    }

    /// Containers on other nodes reach those of this one at the address that it has now.
    @Test func aNodeThatMovedIsFoundAtItsNewAddress() async throws {
        try await withDispatcher { cluster, dispatcher in
            try await cluster.change(ClusterTask.self, "t1") { $0.status.state = .running }
            let other = connect(dispatcher, "n2")
            other.register("n2", address: "192.0.2.2")
            let set = try #require(await other.assignments())
            let tunnel = { (state: NetworkState?) in
                state?.networks.first { $0.name == "app" }?.endpoints.first { $0.taskID == "t1" }
                    .map { "\($0.tunnelAddress)" }
            }
            #expect(tunnel(set.networkState) == "192.0.2.1")
            let link = connect(dispatcher, "n1")
            link.register("n1", address: "192.0.2.77", cluster: "192.0.2.77:2377", problem: "it has moved")
            _ = try #require(await link.session())
            var state: NetworkState? = set.networkState
            while tunnel(state) != "192.0.2.77", let changes = await other.changes() {
                if let news = changes.unpacked.networkChanges { state = state?.applying(news) }
            }
            #expect(tunnel(state) == "192.0.2.77")
            let node = try #require(cluster.snapshot.get(Node.self, "n1"))
            #expect(node.status.address == "192.0.2.77" && node.problem == "it has moved")
        }
    }

    @Test func aNodeWhoseHostShutsDownIsDrainedUntilItRegistersAnew() async throws {
        try await withDispatcher { cluster, dispatcher in
            let node = { cluster.snapshot.get(Node.self, "n1") }
            let link = connect(dispatcher, "n1")
            link.register("n1")
            _ = try #require(await link.session())
            link.register("n1", isShuttingDown: true)
            _ = try #require(await link.session(), "the node waits for this confirmation")
            #expect(node()?.isDrained == true)
            #expect(node()?.isActive == false && node()?.spec.availability == .active)
            link.close()
            let next = connect(dispatcher, "n1")
            next.register("n1")
            _ = try #require(await next.session())
            #expect(node()?.isDrained == false && node()?.isActive == true)
        }
    }

    @Test func onlyConnectedNodesAreAskedForContainers() async throws {
        try await withDispatcher { _, dispatcher in
            #expect(await !dispatcher.isConnected("n2"))
            let new = connect(dispatcher, "n2")
            new.register("n2")
            _ = try #require(await new.assignments())
            #expect(await dispatcher.isConnected("n2"))
            try await dispatcher.callContainers(of: "n2")
            #expect(await new.hear { if case .callContainers = $0 { true } else { nil } } == true)
        }
    }

    @Test func requestAfterAnElectionWaitsForItsNode() async throws {
        try await withDispatcher { _, dispatcher in
            async let call: Void = dispatcher.callContainers(of: "n1")
            let link = connect(dispatcher, "n1")
            link.register("n1")
            try await call
            #expect(await link.hear { if case .callContainers = $0 { true } else { nil } } == true)
        }
    }

    @Test func aNodeOfNoClusterIsRefused() async throws {
        try await withDispatcher { _, dispatcher in
            let link = connect(dispatcher, "stranger")
            link.register("stranger")
            #expect(await link.refusal()?.contains("stranger") == true)
            await link.untilClosed()
        }
    }

    @Test func aNodeThatIsRemovedHearsOfIt() async throws {
        try await withDispatcher { cluster, dispatcher in
            let link = connect(dispatcher, "n1")
            link.register("n1")
            _ = try #require(await link.assignments())
            try await cluster.write { $0.delete(Node.self, "n1") }
            #expect(await link.refusal() != nil)
            await link.untilClosed()
        }
    }

    @Test func somethingElseThanARegistrationIsNoBeginning() async throws {
        try await withDispatcher { _, dispatcher in
            let link = connect(dispatcher, "n1")
            link.say(.heartbeat(sessionID: "x"))
            #expect(await link.hear() == nil)
        }
    }

    @Test func aSecondSessionTakesTheFirstOnesPlace() async throws {
        try await withDispatcher { cluster, dispatcher in
            let first = connect(dispatcher, "n1")
            first.register("n1")
            let session = try #require(await first.session())
            _ = try #require(await first.assignments())
            let second = connect(dispatcher, "n1")
            second.register("n1", after: session)
            _ = try #require(await second.assignments())
            await first.untilClosed()
            try await cluster.addTask("t3", node: "n1", state: .assigned)
            #expect(await second.changes()?.updatedTasks.map(\.id) == ["t3"])
        }
    }

    @Test func ofManySessionsAtOnceOneStays() async throws {
        try await withDispatcher { cluster, dispatcher in
            let links = (0..<8).map { _ in connect(dispatcher, "n1") }
            for link in links { link.register("n1") }
            try await eventually { await dispatcher.connection(of: "n1") != nil }
            let last = await withTaskGroup(of: Void.self) { group in
                for link in links {
                    group.addTask {
                        // A registration that finds a session challenges it, and is refused if it answers.
                        while let message = await link.hear() {
                            if case .challenge(let number) = message { link.say(.present(number)) }
                        }
                    }
                }
                for _ in 1..<links.count { await group.next() }
                // Nobody listens any more to a link that is not waited for: it ends with the dispatcher's next word.
                defer { group.cancelAll() }
                return await dispatcher.connection(of: "n1") as? TestLink
            }
            #expect(links.contains { $0 === last })
        }
    }

    @Test func aHeartbeatOfAnotherSessionEndsIt() async throws {
        try await withDispatcher { _, dispatcher in
            let link = connect(dispatcher, "n1")
            link.register("n1")
            let session = try #require(await link.session())
            #expect(await link.beat(session) == 500_000_000)
            link.say(.heartbeat(sessionID: "another"))
            await link.untilClosed()
        }
    }

    @Test func anAgentThatTakesNothingHoldsUpNobody() async throws {
        try await withDispatcher { cluster, dispatcher in
            let stuck = connect(dispatcher, "n1", isStuck: true)
            stuck.register("n1")
            _ = try #require(await stuck.session())
            let link = connect(dispatcher, "n2")
            link.register("n2")
            _ = try #require(await link.assignments())
            try await cluster.addTask("t3", node: "n2", state: .assigned)
            #expect(await link.changes()?.updatedTasks.map(\.id) == ["t3"])
        }
    }

    // MARK: What is reported

    @Test func reportsGoForwardAndAreBelievedOfTheTasksNodeAlone() async throws {
        try await withDispatcher { cluster, dispatcher in
            let link = connect(dispatcher, "n1")
            link.register("n1", statuses: [.init(taskID: "t1", status: .init(timestamp: start, state: .preparing))])
            _ = try #require(await link.assignments())
            try await eventually { cluster.state(of: "t1") == .preparing }
            link.report("t1", .running)
            try await eventually { cluster.state(of: "t1") == .running }
            link.report("t1", .starting)
            link.report("t2", .failed)
            link.report("nobody", .failed)
            link.report("t1", .failed)
            try await eventually { cluster.state(of: "t1") == .failed }
            link.report("t1", .running)
            link.report("t1", .orphaned)
            let other = connect(dispatcher, "n2")
            other.register("n2")
            other.report("t2", .complete)
            try await eventually { cluster.state(of: "t2") == .complete }
            #expect(cluster.state(of: "t1") == .failed)
        }
    }

    @Test func reportsWaitForAQuorum() async throws {
        try await withDispatcher { cluster, dispatcher in
            let link = connect(dispatcher, "n1")
            link.register("n1")
            _ = try #require(await link.assignments())
            await cluster.proposer.fail(times: 3)
            link.report("t1", .running)
            try await eventually { cluster.state(of: "t1") == .running }
        }
    }

    // MARK: Leaving

    @Test func othersHearOfALeavingTaskBeforeItsOwnNode() async throws {
        try await withDispatcher { cluster, dispatcher in
            let own = connect(dispatcher, "n2")
            own.register("n2", address: "192.0.2.2")
            let other = connect(dispatcher, "n1")
            other.register("n1")
            _ = try #require(await own.assignments())
            _ = try #require(await other.assignments())
            try await cluster.change(ClusterTask.self, "t2") { $0.desiredState = .shutdown }
            for link in [other, own] {
                let changes = try #require(await link.changes())
                #expect(changes.updatedTasks.isEmpty)
                let news = try #require(changes.networkChanges)
                #expect(news.networks.flatMap(\.unready) == ["t2"])
                link.say(.networksApplied(revision: news.revision))
            }
            try await eventually { await !dispatcher.drain.isSpreading }
            cluster.time.advance(by: DrainPause.length)
            // So that the dispatcher looks again even where its own wake-up has passed on this test's way here.
            try await cluster.change(Node.self, "n1") { $0.spec.labels = ["a": "b"] }
            #expect(await own.changes()?.updatedTasks.map(\.desiredState) == [.shutdown])
        }
    }

    @Test func aTaskIsToldToStopWhenTheOtherNodesHaveAppliedThatItLeaves() async throws {
        try await withDispatcher { cluster, dispatcher in
            let own = connect(dispatcher, "n2")
            own.register("n2", address: "192.0.2.2")
            let other = connect(dispatcher, "n1")
            other.register("n1")
            let first = try #require(await other.assignments())
            other.say(.networksApplied(revision: first.networkState.revision))
            _ = try #require(await own.assignments())
            try await cluster.change(ClusterTask.self, "t2") { $0.desiredState = .shutdown }
            let changes = try #require(await other.changes())
            let leaving = try #require(changes.networkChanges)
            #expect(leaving.base == first.networkState.revision)
            #expect(leaving.networks.flatMap(\.unready) == ["t2"])
            let ownChanges = try #require(await own.changes())
            #expect(ownChanges.updatedTasks.isEmpty)
            own.say(.networksApplied(revision: try #require(ownChanges.networkChanges).revision))

            // Far beyond the pause: without the acknowledgement the task is not told.
            cluster.time.advance(by: DrainPause.length * 3)
            try await cluster.change(Node.self, "n1") { $0.spec.labels = ["a": "b"] }
            try await cluster.addTask("t3", node: "n2", state: .assigned)
            #expect(await own.changes()?.updatedTasks.map(\.id) == ["t3"])
            other.say(.networksApplied(revision: leaving.revision))
            try await eventually { await !dispatcher.drain.isSpreading }
            cluster.time.advance(by: DrainPause.length)
            try await cluster.change(Node.self, "n1") { $0.spec.labels = ["a": "c"] }
            #expect(await own.changes()?.updatedTasks.map(\.id) == ["t2"])
        }
    }
}
