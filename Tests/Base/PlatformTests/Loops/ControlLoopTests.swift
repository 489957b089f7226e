import Platform
import Synchronization
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(10))) struct ControlLoopTests {
    /// Time that passes only while the loop waits, and records each wait.
    private final class Clock: TimeSource {
        let waits = Mutex<[Duration]>([])
        var nanoseconds: Int64 { waits.withLock { $0.reduce(.zero, +) }.nanoseconds }
        var wall: Timestamp { .zero + monotonic }
        func sleep(for duration: Duration) { waits.withLock { $0.append(duration) } }
        func pause(for duration: Duration) { sleep(for: duration) }
    }

    /// Runs one round for each result, and returns the seconds at which they and one more began.
    private func starts(
        rest: ControlLoop.Rest = .fixed(.zero), work: Duration = .zero, _ results: [Result<Duration, TimeLimitPassed>]
    ) async -> [Double] {
        let clock = Clock()
        let loop = ControlLoop(to: "test", on: clock, rest: rest, retry: Backoff(from: .seconds(1), to: .seconds(3)))
        return await Task {
            var starts: [Double] = []
            await loop.run {
                starts.append(clock.monotonic.seconds)
                clock.sleep(for: work)
                if starts.count <= results.count { return try results[starts.count - 1].get() }
                withUnsafeCurrentTask { $0?.cancel() }
                return nil
            }
            return starts
        }.value
    }

    @Test func roundRunsWhenItIsDueButNotBeforeTheEndOfTheRest() async {
        let results: [Result<Duration, TimeLimitPassed>] = [
            .success(.seconds(10)), .success(.zero), .success(.seconds(1)),
        ]
        #expect(await starts(rest: .fixed(.seconds(2)), results) == [0, 10, 12, 14])
    }

    @Test(arguments: [(0.25, 2.25), (1, 4), (5, 15)])
    func restFollowsTheLengthOfTheRoundWithinItsLimits(work: Double, second: Double) async {
        let rest = ControlLoop.Rest.times(3, within: .seconds(2)...(.seconds(10)))
        #expect(await starts(rest: rest, work: .seconds(work), [.success(.zero)]) == [0, second])
    }

    @Test func failedRoundsAreRepeatedWithABackoffThatASuccessResets() async {
        let failure = Result<Duration, TimeLimitPassed>.failure(TimeLimitPassed())
        #expect(await starts([failure, failure, failure, .success(.zero), failure]) == [0, 1, 3, 6, 6, 7])
    }

    @Test func loopWithNothingDueSetsNoTimerAndRunsAfterAWake() async throws {
        let clock = Clock()
        let rounds = Atomic(0)
        let loop = ControlLoop(to: "test", on: clock)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { @Sendable in
                await loop.run {
                    rounds.add(1, ordering: .relaxed)
                    return nil
                }
            }
            try await eventually { rounds.load(ordering: .relaxed) == 1 }
            loop.signal.wake()
            try await eventually { rounds.load(ordering: .relaxed) == 2 }
            group.cancelAll()
        }
        #expect(rounds.load(ordering: .relaxed) == 2 && clock.waits.withLock { $0.isEmpty })
    }
}
