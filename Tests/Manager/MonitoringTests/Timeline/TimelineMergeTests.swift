import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Monitoring

@Suite(.timeLimit(.minutes(15))) struct TimelineMergeTests {
    @Test func allManagersGetWhatAnyOfThemHasAlsoAfterAFailedAttempt() async throws {
        let directory = try TemporaryDirectory()
        let (cluster, loop) = (try await TestCluster(), try EventLoop(name: "timeline"))
        defer { loop.stop() }
        let base = directory.path
        var (timelines, exchanges, servers): ([Timeline], [TimelineExchange], [HTTPServer]) = ([], [], [])
        for id in ["m0", "m1", "m2"] {
            var node = TestCluster.node(id, address: "192.0.2.1", state: .ready)
            node.spec.role = .manager
            try await cluster.write { try $0.put(node) }
            try Files.createDirectories("\(base)/\(id)")
            let timeline = Timeline(
                of: Store(), nodeID: id, in: "\(base)/\(id)", keys: DataKeys(.first()), clock: cluster.time)
            await timeline.load()
            var router = Router()
            exchanges.append(TimelineExchange())
            exchanges.last?.register(in: &router)
            servers.append(HTTPServer(loop: loop, router: router))
            _ = try servers.last?.listen(on: .unix("\(base)/\(id)/s"))
            timelines.append(timeline)
        }
        // Each has more records than one transfer takes.
        let records = (0..<750).map { TimelineWorld.record(.release, $0) }
        for (index, timeline) in timelines.enumerated() {
            await timeline.add(Array(records[(index * 250)...].prefix(250)))
        }
        let merge = TimelineMerge(timelines[0], store: cluster.store, clock: cluster.time) { id, _ in
            HTTPClient(.unix("\(base)/\(id)/s"), loop: loop)
        }

        #expect(await merge.round() == TimelineMerge.Limits.retry.present)
        #expect(try await timelines[0].present().records.count == 250)
        for (exchange, timeline) in zip(exchanges, timelines) { exchange.serve(timeline) }
        cluster.time.advance(by: TimelineMerge.Limits.retry.present)
        #expect(await merge.round() == .zero)
        #expect(await merge.round() == TimelineMerge.Limits.period)
        for timeline in timelines { #expect(try await timeline.present().records == records) }
        #expect(try await merge.awaitFirstExchange() == nil)
        for server in servers { await server.shutdown(within: .milliseconds(100)) }
    }
}
