import Platform
import Testing

@Suite struct BackoffTests {
    @Test func pausesDoubleUpToTheLongestAndStartAgainAfterAReset() {
        var backoff = Backoff(from: .seconds(1), to: .seconds(5))
        #expect((0..<5).map { _ in backoff.next() } == [1, 2, 4, 5, 5].map { .seconds($0) })
        #expect(backoff.isAtLongest && backoff.count == 5)
        backoff.reset()
        #expect(backoff.present == .seconds(1) && !backoff.isAtLongest)
    }

    @Test func storedCountsOutOfRangeGiveTheFirstOrTheLongestPause() {
        let backoff = Backoff(from: .milliseconds(1), to: .seconds(3_600))
        #expect(backoff.pause(after: -1) == .milliseconds(1))
        #expect(backoff.pause(after: .max) == .seconds(3_600))
    }
}
