import Platform
import Testing

@testable import Engine

@Suite struct RestartDecisionTests {
    /// The delays between runs of so many seconds that end with code 1.
    private func delays(_ policy: RestartPolicy, runs: [Double]) -> [Duration?] {
        var decision = RestartDecision(policy: policy)
        return runs.map { seconds in
            let delay = decision.delay(afterExit: 1, ran: .seconds(seconds))
            guard let delay else { return nil }
            decision.restarts += 1
            decision.formerDelay = delay
            return delay
        }
    }

    /// scenarios.md, Health and restart: `--restart always` on `exit 1`.
    @Test func delaysDoubleUpToAMinuteAndBeginAnewAfterALongRun() {
        let expected: [Duration] = [
            .milliseconds(100), .milliseconds(200), .milliseconds(400), .milliseconds(800), .milliseconds(1_600),
            .milliseconds(3_200), .milliseconds(6_400), .milliseconds(12_800), .milliseconds(25_600),
            .milliseconds(51_200), .seconds(60), .seconds(60), .milliseconds(100), .milliseconds(200),
        ]
        #expect(delays(RestartPolicy(.always), runs: Array(repeating: 0, count: 12) + [10, 9.9]) == expected)
    }

    /// `on-failure:3` restarts three times.
    @Test func onFailureStopsAfterItsRetries() {
        let policy = RestartPolicy(.onFailure, maximumRetries: 3)
        #expect(delays(policy, runs: [0, 20, 0, 0]).map { $0 == nil } == [false, false, false, true])
        #expect(RestartDecision(policy: policy).delay(afterExit: 0, ran: .zero) == nil)
        #expect(delays(RestartPolicy(.onFailure), runs: Array(repeating: 0, count: 50)).allSatisfy { $0 != nil })
    }

    @Test(arguments: [RestartPolicy.Condition.always, .unlessStopped, .onFailure, .no])
    func containerStoppedByUserStaysStopped(_ condition: RestartPolicy.Condition) {
        let stopped = RestartDecision(policy: RestartPolicy(condition), wasStoppedByUser: true)
        #expect(stopped.delay(afterExit: 137, ran: .zero) == nil)
        // Only `always` is started with the daemon all the same.
        #expect(stopped.startsWithDaemon == (condition == .always))
        let other = RestartDecision(policy: RestartPolicy(condition))
        #expect(other.startsWithDaemon == (condition == .always || condition == .unlessStopped))
    }
}
