import Platform
import TestSupport
import Testing

@Suite struct PollTests {
    /// Each check takes one second. The check that ends at the limit still counts.
    @Test(arguments: [(1, true, 1), (3, true, 3), (4, false, 3)])
    func pollingEndsWhenTheConditionHoldsOrTheLimitPasses(needed: Int, holds: Bool, expected: Int) async throws {
        let clock = HandClock()
        var checks = 0
        let result = try await clock.poll(every: .zero, within: .seconds(3)) {
            clock.advance(by: .seconds(1))
            checks += 1
            return checks == needed
        }
        #expect(result == holds && checks == expected)
    }

    @Test func cancellationEndsPolling() async {
        let polling = Task { try await HandClock().poll(every: .milliseconds(1), within: .seconds(1)) { false } }
        polling.cancel()
        await #expect(throws: CancellationError.self) { try await polling.value }
    }
}
