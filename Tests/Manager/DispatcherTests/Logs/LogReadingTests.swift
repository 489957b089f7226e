import DockerAPI
import Glibc
import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Dispatcher
@testable import Manager
@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(15))) struct LogReadingTests {
    private struct Bench: Sendable {
        let cluster: TestCluster
        let manager: Manager

        /// An agent that has registered, and that took its assignments too unless they are left.
        func agent(_ nodeID: String, takesAssignments: Bool = true) async -> TestLink {
            let link = TestLink()
            // Ends with the link, which the manager closes at the end of its term.
            Task { await manager.serve(link, nodeID: nodeID) }
            link.register(nodeID)
            _ = await link.session()
            if takesAssignments { _ = await link.assignments() }
            return link
        }

        func read(_ options: LogOptions = LogOptions(), task: String? = nil) -> LogLines {
            manager.logs(of: LogSubject(serviceID: "web", taskID: task), options) {
                $0.get(AccessToken.self, "gone") == nil
            }
        }
    }

    private func withManager(_ body: (Bench) async throws -> Void) async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addNode("n2")
        // Without a planner's interest: what a test puts there stays.
        try await cluster.addService("web", replicas: 2)
        let manager = Manager(
            store: cluster.store, proposer: cluster.proposer, members: cluster.members, clock: cluster.time)
        for (id, node, slot) in [("t1", "n1", 1), ("t2", "n2", 2)] {
            try await cluster.addTask(id, node: node)
            try await cluster.change(ClusterTask.self, id) { $0.slot = slot }
        }
        manager.startLeading()
        defer { manager.stopLeading() }
        try await body(Bench(cluster: cluster, manager: manager))
    }

    /// An agent's message with lines of one task.
    private func batch(of subscription: String, _ entries: [LogEntry]) -> AgentMessage {
        let lines: [LogBatch.Line] = entries.map { .init(timestamp: $0.timestamp, stream: $0.stream, bytes: $0.bytes) }
        return .logBatch(LogBatch(subscription: subscription, taskID: entries[0].taskID, lines: lines))
    }

    private func entry(_ text: String, _ task: String, _ node: String, at second: Int64 = 0) -> LogEntry {
        LogEntry(
            timestamp: start + .seconds(second), stream: .stdout, taskID: task, nodeID: node, bytes: Array(text.utf8))
    }

    private func text(_ entries: [LogEntry]?) -> String {
        String(decoding: (entries ?? []).flatMap(\.bytes), as: UTF8.self)
    }

    @Test func readerWithoutRightsIsCutOff() async throws {
        try await withManager { bench in
            let agent = await bench.agent("n1")
            var lines = bench.read(LogOptions(follow: true), task: "t1").makeAsyncIterator()
            let subscription = try #require(await agent.subscription())
            agent.say(batch(of: subscription.id, [entry("a", "t1", "n1")]))
            #expect(text(try await lines.next()) == "a")
            try await bench.cluster.write { tx in
                try tx.put(AccessToken(id: "gone", createdAt: start, name: "x", hash: "", policy: .init(rules: [])))
            }
            await #expect(throws: LogError.notAllowed) { try await lines.next() }
            #expect(await agent.hear { if case .logCancel(let id) = $0 { id } else { nil } } == subscription.id)
        }
    }

    @Test func allNodesAreAskedAndTheEndIsTheLastOnes() async throws {
        try await withManager { bench in
            let (first, second) = (await bench.agent("n1"), await bench.agent("n2"))
            var lines = bench.read(LogOptions(tail: 7)).makeAsyncIterator()
            let one = try #require(await first.subscription())
            let two = try #require(await second.subscription())
            #expect(one.taskIDs == ["t1"] && two.taskIDs == ["t2"])
            #expect(one.options.tail == 7)
            first.say(batch(of: one.id, [entry("a", "t1", "n1")]))
            first.say(.logEnd(subscription: one.id, error: nil))
            // What was not asked of a node is not taken from it.
            first.say(batch(of: two.id, [entry("forged", "t2", "n1")]))
            first.say(.logEnd(subscription: two.id, error: nil))
            first.say(.heartbeat(sessionID: "any"))
            await first.untilClosed()
            second.say(batch(of: two.id, [entry("b", "t2", "n2", at: 1)]))
            second.say(.logEnd(subscription: two.id, error: nil))
            var seen: String = ""
            while let entries = try await lines.next() { seen += text(entries) }
            #expect(seen == "ab")
        }
    }

    @Test func unavailableLogsAreReported() async throws {
        try await withManager { bench in
            let first = await bench.agent("n1")
            var lines = bench.read().makeAsyncIterator()
            let one = try #require(await first.subscription())
            let missing = try await lines.next()
            #expect(missing?.map(\.stream) == [.stderr] && missing?.first?.taskID == "t2")
            #expect(text(missing).contains("node n2 is not available"))
            first.say(.logEnd(subscription: one.id, error: "the disk is gone"))
            #expect(text(try await lines.next()).contains("the disk is gone"))
            #expect(try await lines.next() == nil)
        }
    }

    @Test func followingTakesInTasksThatComeLater() async throws {
        try await withManager { bench in
            let (first, second) = (await bench.agent("n1"), await bench.agent("n2"))
            var lines = bench.read(LogOptions(follow: true)).makeAsyncIterator()
            let one = try #require(await first.subscription())
            let two = try #require(await second.subscription())
            // An empty batch ends the past lines, which are sorted.
            first.say(.logBatch(LogBatch(subscription: one.id, taskID: "t1", lines: [])))
            second.say(.logBatch(LogBatch(subscription: two.id, taskID: "t2", lines: [])))
            try await bench.cluster.addTask("t3", node: "n2", state: .assigned)
            try await bench.cluster.change(ClusterTask.self, "t3") { $0.slot = 3 }
            second.report("t3", .accepted)
            let three = try #require(await second.subscription())
            #expect(three.taskIDs == ["t3"])
            second.say(batch(of: three.id, [entry("c", "t3", "n2")]))
            #expect(text(try await lines.next()) == "c")
            first.say(.logEnd(subscription: one.id, error: nil))
            try await bench.cluster.write { $0.delete(Service.self, "web") }
            second.say(.logEnd(subscription: three.id, error: nil))
        }
    }

    @Test func followingGoesOnWhereAnAgentCameBack() async throws {
        try await withManager { bench in
            let first = await bench.agent("n1")
            var lines = bench.read(LogOptions(follow: true, tail: 5), task: "t1").makeAsyncIterator()
            let one = try #require(await first.subscription())
            first.say(batch(of: one.id, [entry("a", "t1", "n1", at: 9)]))
            #expect(text(try await lines.next()) == "a")
            first.close()
            #expect(text(try await lines.next()).contains("node n1 is not available"))
            let again = await bench.agent("n1", takesAssignments: false)
            let next = try #require(await again.subscription())
            #expect(next.options.since == start + .seconds(9))
            #expect(next.options.tail == nil)
            again.say(batch(of: next.id, [entry("b", "t1", "n1", at: 10)]))
            again.say(.logEnd(subscription: next.id, error: nil))
            #expect(text(try await lines.next()) == "b")
            #expect(try await lines.next() == nil)
        }
    }

    /// Lines that a container writes at once have one timestamp, and a connection may end between them.
    @Test func linesOfOneInstantComeOnceEach() async throws {
        try await withManager { bench in
            let first = await bench.agent("n1")
            var lines = bench.read(LogOptions(follow: true), task: "t1").makeAsyncIterator()
            let one = try #require(await first.subscription())
            first.say(
                batch(of: one.id, [entry("a", "t1", "n1", at: 9), entry("a", "t1", "n1", at: 9)]))
            #expect(text(try await lines.next()) == "aa")
            first.close()
            _ = try await lines.next()
            let again = await bench.agent("n1", takesAssignments: false)
            let next = try #require(await again.subscription())
            let all = ["a", "a", "b"].map { entry($0, "t1", "n1", at: 9) } + [entry("c", "t1", "n1", at: 10)]
            again.say(batch(of: next.id, all))
            again.say(.logEnd(subscription: next.id, error: nil))
            #expect(text(try await lines.next()) == "bc")
        }
    }

    /// Asked for nothing but what is new, the reader gets what came while the agent was away.
    @Test func followingFromTheEndGoesOnFromWhereItBegan() async throws {
        try await withManager { bench in
            let first = await bench.agent("n1")
            var lines = bench.read(LogOptions(follow: true, tail: 0), task: "t1").makeAsyncIterator()
            #expect(try #require(await first.subscription()).options.tail == 0)
            first.close()
            _ = try await lines.next()
            let again = await bench.agent("n1", takesAssignments: false)
            let next = try #require(await again.subscription())
            #expect(next.options.tail == nil && next.options.since != nil)
            again.say(.logEnd(subscription: next.id, error: nil))
        }
    }

    @Test func anAgentHearsThatTheReaderHasGone() async throws {
        try await withManager { bench in
            let first = await bench.agent("n1")
            let reader = Task {
                for try await _ in bench.read(LogOptions(follow: true), task: "t1") {}
            }
            let one = try #require(await first.subscription())
            reader.cancel()
            let cancelled = await first.hear { message -> String? in
                if case .logCancel(let id) = message { id } else { nil }
            }
            #expect(cancelled == one.id)
        }
    }

    @Test func theEndOfATermEndsAFollowedLog() async throws {
        try await withManager { bench in
            let first = await bench.agent("n1")
            var lines = bench.read(LogOptions(follow: true), task: "t1").makeAsyncIterator()
            _ = try #require(await first.subscription())
            bench.manager.stopLeading()
            await #expect(throws: LogError.leaderChanged) { while try await lines.next() != nil {} }
        }
    }

    @Test func aServiceWithoutTasksHasAnEmptyLog() async throws {
        try await withManager { bench in
            let stream = bench.manager.logs(of: LogSubject(serviceID: "none"), LogOptions()) { _ in true }
            for try await entries in stream { Issue.record("\(entries)") }
        }
    }

    /// `service logs | less` lost lines, and ended with "unexpected EOF".
    @Test func anAgentSendsWhatTheReaderTakesAndNoMore() async throws {
        try await withManager { bench in
            let agent = await bench.agent("n1")
            var lines = bench.read(task: "t1").makeAsyncIterator()
            let one = try #require(await agent.subscription())
            let window = try #require(one.window)
            let batch = { (number: Int) in
                LogBatch(
                    subscription: one.id, taskID: "t1",
                    lines: [
                        .init(
                            timestamp: start, stream: .stdout,
                            bytes: Array("\(number + 10) ".utf8) + Array(repeating: 120, count: window / 8))
                    ])
            }
            for number in 0..<7 { agent.say(.logBatch(batch(number))) }
            var granted = 0
            for number in 0..<40 {
                #expect(text(try await lines.next()).hasPrefix("\(number + 10) "))
                if number % 4 == 3 {
                    granted += try #require(
                        await agent.hear { if case .logMore(one.id, let bytes) = $0 { bytes } else { nil } })
                    #expect(granted == batch(0).size * (number + 1))
                }
                agent.say(.logBatch(batch(number + 7)))
            }
            agent.say(.logEnd(subscription: one.id, error: nil))
            for _ in 40..<47 { _ = try await lines.next() }
            #expect(try await lines.next() == nil)
        }
    }

    @Test func aReaderWhoStopsReadingEndsTheReading() async throws {
        try await withManager { bench in
            let agent = await bench.agent("n1")
            do {
                var lines = bench.read(LogOptions(follow: true), task: "t1").makeAsyncIterator()
                let one = try #require(await agent.subscription())
                agent.say(batch(of: one.id, [entry("a", "t1", "n1")]))
                #expect(text(try await lines.next()) == "a")
            }
            #expect(await agent.hear { if case .logCancel(let id) = $0 { id } else { nil } } != nil)
        }
    }

    /// The other part of a log ends while the reader is being told why this one did.
    @Test func whatIsMissingIsSaidBeforeTheLogEnds() async throws {
        let cluster = try await TestCluster()
        let broker = LogBroker()
        let dispatcher = Dispatcher(
            store: cluster.store, proposer: cluster.proposer, clock: cluster.time, members: cluster.members,
            logs: broker)
        let links = [TestLink(), TestLink()]
        for (number, link) in links.enumerated() {
            let nodeID = "n\(number)"
            try await cluster.addNode(nodeID)
            try await cluster.addTask("t\(number)", node: nodeID)
            // Ends with the link.
            Task { try? await dispatcher.serve(link, nodeID: nodeID) }
            link.register(nodeID)
            try await eventually { await dispatcher.connection(of: nodeID) != nil }
        }
        defer { for link in links { link.close() } }
        let meanwhile = Mutex<(@Sendable () -> Void)?>(nil)
        let reading = LogReading(
            of: LogSubject(serviceID: "web"), LogOptions(), store: cluster.store, broker: broker,
            now: {
                let action = meanwhile.withLock { action in
                    defer { action = nil }
                    return action
                }
                action?()
                return start
            })
        let running = Task { await reading.run { dispatcher } }
        let first = try #require(await links[0].subscription())
        let second = try #require(await links[1].subscription())
        meanwhile.withLock {
            $0 = {
                broker.end(second.id, from: "n1")
                // Time for the log to end, should it do so.
                usleep(200_000)
            }
        }
        broker.end(first.id, from: "n0", error: "the disk is gone")
        var lines = reading.lines().makeAsyncIterator()
        #expect(text(try await lines.next()).contains("the disk is gone"))
        #expect(try await lines.next() == nil)
        await running.value
    }
}
