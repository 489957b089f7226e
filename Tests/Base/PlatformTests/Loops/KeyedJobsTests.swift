import Platform
import Synchronization
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(10))) struct KeyedJobsTests {
    private final class Log: Sendable {
        let lines = Mutex<[String]>([])
        func add(_ line: String) { lines.withLock { $0.append(line) } }
        var all: [String] { lines.withLock { $0 } }
    }

    @Test func keyIsTakenUntilItsJobReturns() async {
        let (ended, release, log) = (Signal(), Signal(), Log())
        let jobs = KeyedJobs<String>(waking: ended)
        jobs.start("a") { for await _ in release.wakes { return log.add("first") } }
        jobs.start("a") { log.add("second") }
        #expect(jobs.contains("a") && jobs.count == 1)
        release.wake()
        for await _ in ended.wakes { break }
        #expect(log.all == ["first"] && !jobs.contains("a"))
    }

    @Test func successorBeginsAfterTheCancelledJobAndKeepsTheKey() async throws {
        let (jobs, gate, log) = (KeyedJobs<String>(), Gate(width: 1), Log())
        let never = Signal()
        await gate.enter()
        jobs.start("a") {
            await gate.enter()
            log.add("first ends, cancelled: \(Task.isCancelled)")
        }
        jobs.start("a", after: jobs.cancel("a")) {
            log.add("second begins")
            for await _ in never.wakes {}
            log.add("second ends")
        }
        gate.leave()
        try await eventually { log.all.count >= 2 }
        #expect(log.all.prefix(2) == ["first ends, cancelled: true", "second begins"] && jobs.contains("a"))
        await jobs.stop()
        #expect(log.all.last == "second ends" && jobs.count == 0)
    }
}
