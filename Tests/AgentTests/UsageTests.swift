import ContainerTestSupport
import Engine
import Foundation
import Model
import Platform
import TestSupport
import Testing

@testable import Agent

struct UsageTests {
    private static func consumed(_ milliseconds: UInt64, memory: Int64 = 100) -> Consumption {
        Consumption(processorTime: milliseconds * 1_000_000, memory: memory)
    }

    @Test func memoryThatTakesThePlaceOfFileCacheIsReported() throws {
        var reports = UsageReports()
        _ = reports.next(["a": TaskUsage(milliCPUs: 0, memory: 900 << 20, cache: 800 << 20)], node: nil)
        let report = reports.next(["a": TaskUsage(milliCPUs: 0, memory: 900 << 20, cache: 100 << 20)], node: nil)
        let received = try JSON.decode(UsageReport.self, from: JSON.encode(try #require(report)))
        #expect(received.figures.map(\.usage.size.memoryBytes) == [800 << 20])
    }

    @Test func usageIsWhatWasConsumedBetweenTwoLooks() {
        var sampler = UsageSampler()
        let gauge = MetricReading(value: 7, isCounter: false)
        let counter = { MetricReading(value: $0, isCounter: true) }
        #expect(sampler.usage(of: ["a": Self.consumed(100)], ["a": gauge], at: .seconds(1)).isEmpty)
        let second = sampler.usage(
            of: ["a": Self.consumed(5_100), "b": Self.consumed(3)], ["a": gauge, "b": counter(100)], at: .seconds(11))
        #expect(second == ["a": TaskUsage(milliCPUs: 500, memory: 100, metric: 7)])
        // The container of `a` was restarted and counts anew; the metric of `b` only grows.
        let third = sampler.usage(
            of: ["a": Self.consumed(1), "b": Self.consumed(3)], ["b": counter(150)], at: .seconds(21))
        #expect(third == ["b": TaskUsage(milliCPUs: 0, memory: 100, metric: 5)])
        let fourth = sampler.usage(of: ["b": Self.consumed(3)], ["b": counter(10)], at: .seconds(31))
        #expect(fourth["b"]?.metric == nil)
        #expect(sampler.usage(ofHost: Self.consumed(0), at: .seconds(1)) == nil)
        #expect(
            sampler.usage(ofHost: Self.consumed(3_000), at: .seconds(2)) == NodeUsage(milliCPUs: 3_000, memory: 100))
    }

    @Test func onlyNewsIsTold() {
        var reports = UsageReports()
        let idle = TaskUsage(milliCPUs: 3, memory: 50 << 20)
        let node = NodeUsage(milliCPUs: 100, memory: 1 << 30)
        #expect(reports.next([:], node: nil) == UsageReport(isWhole: true))
        #expect(reports.next(["a": idle], node: node) == UsageReport(isWhole: false, node: node, tasks: ["a": idle]))
        var other = idle
        // A slow change is told once it has come far enough from what was told.
        for milliCPUs in 4...13 {
            other.milliCPUs = milliCPUs
            #expect(reports.next(["a": other], node: node) == nil)
        }
        other.milliCPUs = 14
        #expect(reports.next(["a": other], node: node) == UsageReport(isWhole: false, tasks: ["a": other]))
        other.metric = 1
        #expect(reports.next(["a": other], node: node)?.figures.map(\.usage) == [other])
        other.metric = nil
        #expect(reports.next(["a": other], node: node)?.figures.map(\.usage) == [other])
        #expect(reports.next([:], node: node) == UsageReport(isWhole: false, removed: ["a"]))
        #expect(reports.next([:], node: node) == nil)
    }

    @Test func smallChangesOfANodesMemoryAndDiskAreReported() {
        var reports = UsageReports()
        var node = NodeUsage(milliCPUs: 100, memory: 7_000 << 20, diskPercent: 79)
        _ = reports.next([:], node: node)
        node.memory += 100 << 20
        #expect(reports.next([:], node: node)?.node == node)
        node.diskPercent = 80
        #expect(reports.next([:], node: node)?.node == node)
    }

    private static let page = """
        # HELP requests_in_flight Requests.
        # TYPE requests_in_flight gauge
        requests_in_flight{path="/a} \\"b",code="2"} 3 1700000000000
        requests_in_flight{path="/b"} 4.5
        requests_in_flight_total 99
        requests_in_flightx{} 99
        # TYPE done_total counter
        done_total 1e3
        empty NaN
        endless +Inf
        open{a="b 1
        """

    @Test func aMetricIsTheSumOfItsSeries() {
        let read = { (name: String, page: String) in MetricReading(name, on: Array(page.utf8)) }
        #expect(read("requests_in_flight", Self.page) == MetricReading(value: 7.5, isCounter: false))
        #expect(read("done_total", Self.page) == MetricReading(value: 1000, isCounter: true))
        for name in ["requests", "empty", "endless", "open", "TYPE", "#", "x"] { #expect(read(name, Self.page) == nil) }
        #expect(read("a", "a") == nil && read("a", "a{") == nil && read("a", "a x\na 2\r\n")?.value == 2)
    }

    /// As gauges they would grow for ever, and the service with them.
    @Test func partsOfAHistogramAreCounters() {
        let page = """
            # TYPE wait histogram
            wait_bucket{le="+Inf"} 9
            wait_sum 4.5
            wait_count 9
            # TYPE sent counter
            sent_total 3
            # TYPE open gauge
            open_count 2
            """
        let isCounter = { (name: String) in MetricReading(name, on: Array(page.utf8))?.isCounter }
        for name in ["wait_bucket", "wait_sum", "wait_count", "sent_total"] { #expect(isCounter(name) == true) }
        #expect(isCounter("open_count") == false)
    }

    /// Whatever a program sends, reading it ends and the sum is a number.
    @Test func damagedPagesAreRead() {
        var random = Seeded(1)
        let bytes = Array(Self.page.utf8)
        var accepted = 0
        for _ in 0..<2_000 {
            var damaged = bytes
            for _ in 0..<5 {
                damaged[Int.random(in: 0..<bytes.count, using: &random)] = .random(in: 0...255, using: &random)
            }
            damaged.removeLast(Int.random(in: 0..<bytes.count, using: &random))
            guard let reading = MetricReading("requests_in_flight", on: damaged) else { continue }
            #expect(reading.value.isFinite)
            accepted += 1
        }
        #expect(accepted > 0)
    }
}

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct UsageOfContainersTests {
    @Test("a running task is measured, and its metric is read from inside its network")
    func measured() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node)
        var task = makeTask(
            "mkdir /www; echo 'busy 42' >/www/metrics; httpd -p 127.0.0.1:9100 -h /www; while :; do :; done")
        task.labels = [Label.scaleMetric.name: "http://:9100/metrics#busy"]
        await worker.apply(AssignmentSet(sequence: 1, tasks: [task], networkState: NetworkState(revision: 1)))
        try await eventually { await taskState(worker, task.id) == .running }
        let manager = FakeManager { _ in [] }
        let connection = try await manager.connect(to: [], turn: .zero)
        let measuring = Task {
            var meter = UsageMeter(worker)
            try await meter.run(connection)
        }
        defer { measuring.cancel() }
        func reports() -> [UsageReport] {
            manager.received.compactMap { if case .usage(let report) = $0 { report } else { nil } }
        }
        // Its server may not listen yet when it is asked first.
        try await eventually {
            reports().contains { report in
                guard let usage = report.figures.first(where: { $0.id == task.id })?.usage else { return false }
                return usage.metric == 42 && usage.milliCPUs > 50 && usage.memory > 0
            }
        }
        #expect(reports().first?.isWhole == true && reports().first?.node?.milliCPUs ?? 0 > 0)
        let id = Worker.containerID(task.id)
        await #expect(throws: (any Error).self) { try await node.engine.page(of: id, port: 9100, path: "/none") }
        await #expect(throws: (any Error).self) { try await node.engine.page(of: id, port: 9101, path: "/metrics") }
        await worker.stopAll()
        try await eventually { await worker.tasks().isEmpty }
        await node.close()
    }
}
