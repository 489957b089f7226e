import Platform
import TestSupport
import Testing

@testable import APIClient
@testable import clusterctl

@Suite(.timeLimit(.minutes(15))) struct SessionWaitTests {
    /// A clock that each pause moves forward.
    private struct Clock: TimeSource {
        let hand: HandClock = HandClock()
        var nanoseconds: Int64 { hand.nanoseconds }
        var wall: Timestamp { hand.wall }
        func sleep(for duration: Duration) async throws { try await hand.sleep(for: duration) }
        func pause(for duration: Duration) async throws {
            try Task.checkCancellation()
            hand.advance(by: duration)
        }
    }

    private static let noLeader: EngineError = EngineError(status: 503, message: "The swarm does not have a leader")
    private let session: Session

    init() throws { session = try Session.withoutDaemon(time: Clock()) }

    /// The seconds at which a wait with an interval of one second checks a condition that holds the fifth time.
    private func checks(upTo longest: Duration? = nil, within limit: Duration? = nil, pausesFirst: Bool = false)
        async throws -> [Int64]
    {
        let start = session.time.monotonic
        var times: [Int64] = []
        let held = try await session.wait(every: .seconds(1), upTo: longest, within: limit, pausesFirst: pausesFirst) {
            times.append((session.time.monotonic - start).components.seconds)
            return times.count == 5
        }
        #expect(held == (times.count == 5))
        return times
    }

    @Test func conditionIsCheckedAtOnceAndAfterEachInterval() async throws {
        #expect(try await checks() == [0, 1, 2, 3, 4])
        #expect(try await checks(pausesFirst: true) == [1, 2, 3, 4, 5])
    }

    @Test func intervalDoublesUpToTheLongest() async throws {
        #expect(try await checks(upTo: .seconds(5)) == [0, 1, 3, 7, 12])
        #expect(try await checks(upTo: .seconds(5), pausesFirst: true) == [1, 3, 7, 12, 17])
    }

    @Test func lastCheckIsAtTheLimit() async throws {
        #expect(try await checks(within: .seconds(2)) == [0, 1, 2])
        #expect(try await checks(within: .seconds(-1)) == [0])
    }

    @Test func toleratedErrorsAreReportedAndDoNotExtendTheLimit() async throws {
        var reports = 0
        let held = try await session.wait(every: .seconds(1), within: .seconds(2)) {
            throw Self.noLeader
        } onTransientError: {
            reports += 1
        }
        #expect(!held && reports == 3)
    }

    @Test func transientErrorEndsAWaitWithoutAHandler() async {
        await #expect(throws: EngineError.self) { try await session.wait(every: .seconds(1)) { throw Self.noLeader } }
    }

    @Test func otherErrorsEndAWaitDespiteAHandler() async {
        await #expect(throws: EngineError.self) {
            try await session.wait(every: .seconds(1)) {
                throw EngineError(status: 403, message: "access denied")
            } onTransientError: {
                Issue.record("a refusal is not transient")
            }
        }
    }

    @Test func cancellationEndsAWaitWithoutALimit() async {
        await withThrowingTaskGroup(of: Bool.self) { group in
            group.addTask { try await session.wait(every: .seconds(1)) { false } }
            group.cancelAll()
            let result = await group.nextResult()
            #expect(throws: CancellationError.self) { try result?.get() }
        }
    }
}
