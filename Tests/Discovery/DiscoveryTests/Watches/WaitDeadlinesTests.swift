import Platform
import TestSupport
import Testing

@testable import Discovery

@Suite(.timeLimit(.minutes(15))) struct WaitDeadlinesTests {
    private let clock = HandClock()
    private let loop: EventLoop
    private let deadlines: WaitDeadlines<Void>

    init() throws {
        loop = try EventLoop(name: "deadlines", time: clock)
        deadlines = WaitDeadlines(loop: loop)
    }

    @Test func eachWaitEndsInItsTime() async throws {
        defer { loop.stop() }
        let waits: [Duration] = [.zero, .milliseconds(10), .milliseconds(999), .seconds(5), .seconds(5), .seconds(300)]
        let waiters = waits.map { _ in BlockingWaiter<Void>(index: 0) }
        for (waiter, wait) in zip(waiters, waits) { deadlines.end(waiter, after: wait) }
        let course: [(at: Duration, ended: Int)] = [
            (.zero, 1), (.milliseconds(9), 1), (.milliseconds(11), 2), (.milliseconds(998), 2),
            (.milliseconds(1_099), 3),
            (.milliseconds(4_999), 3), (.seconds(5), 5), (.seconds(299), 5), (.seconds(300), 6),
        ]
        var passed = Duration.zero
        for (time, ended) in course {
            clock.advance(by: time - passed)
            passed = time
            try await loop.settle()
            #expect(waiters.filter(\.isFinished).count == ended, "after \(time)")
        }
        #expect(deadlines.count == 0)
    }

    /// Clients that are woken again and again wait anew each time.
    @Test func thoseWhoWereWokenAreNotKept() {
        defer { loop.stop() }
        let staying = (0..<2_000).map { _ in BlockingWaiter<Void>(index: 0) }
        for waiter in staying { deadlines.end(waiter, after: .seconds(300)) }
        for number in 0..<20_000 {
            let waiter = BlockingWaiter<Void>(index: 0)
            deadlines.end(waiter, after: .milliseconds(300_000 + number % 18_000))
            waiter.finish(.changed(()))
        }
        #expect((2_000...4_001).contains(deadlines.count))
        #expect(!staying.contains { $0.isFinished })
    }
}
