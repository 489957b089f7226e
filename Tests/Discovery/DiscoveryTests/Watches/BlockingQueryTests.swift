import HTTP
import Platform
import Store
import TestSupport
import Testing

@testable import Discovery

@Suite(.timeLimit(.minutes(15))) struct BlockingQueryTests {
    @Test func aQueryWaitsForItsKeyAndForNoOther() async throws {
        let member = try LoneMember()
        _ = try await member.ask(.put, "/v1/kv/a", "1")
        async let answer = member.ask(.get, "/v1/kv/a?index=1&raw")
        try await eventually { member.watches.waiting == 1 }
        _ = try await member.ask(.put, "/v1/kv/b", "x")
        _ = try await member.ask(.put, "/v1/kv/ab", "x")
        try await member.watches.loop.settle()
        #expect(member.watches.waiting == 1)
        _ = try await member.ask(.put, "/v1/kv/a", "2")
        #expect(try await answer.text == "2")
        #expect(try await answer.index == 4)
        #expect(member.watches.waiting == 0)
    }

    @Test func queryReturnsAtOnceIfKeyHasChanged() async throws {
        let member = try LoneMember()
        _ = try await member.ask(.put, "/v1/kv/a", "1")
        _ = try await member.ask(.put, "/v1/kv/a", "2")
        #expect(try await member.ask(.get, "/v1/kv/a?index=1&wait=10m&raw").text == "2")
        #expect(try await member.ask(.get, "/v1/kv/?recurse&index=1&wait=10m").index == 2)
        #expect(try await member.ask(.get, "/v1/kv/a?index=0&raw").text == "2")
    }

    @Test(arguments: ["/v1/kv/d/a?", "/v1/kv/d/?recurse&", "/v1/kv/d?keys&"])
    func aDeletionIsAChange(query: String) async throws {
        let member = try LoneMember()
        _ = try await member.ask(.put, "/v1/kv/d/a", "1")
        async let answer = member.ask(.get, query + "index=1")
        try await eventually { member.watches.waiting == 1 }
        _ = try await member.ask(.delete, "/v1/kv/d/a")
        #expect(try await answer.status == 404)
        #expect(try await answer.index == 2)
    }

    @Test func aMissingKeyIsWaitedFor() async throws {
        let member = try LoneMember()
        _ = try await member.ask(.put, "/v1/kv/a", "1")
        let missing = try await member.ask(.get, "/v1/kv/none")
        #expect(missing.index == 1)
        async let answer = member.ask(.get, "/v1/kv/none?index=\(missing.index)&raw")
        try await eventually { member.watches.waiting == 1 }
        _ = try await member.ask(.put, "/v1/kv/none", "there")
        #expect(try await answer.text == "there")
    }

    @Test func theTimeEndsAWaitWithWhatIsThere() async throws {
        let clock = HandClock()
        let member = try LoneMember(waits: clock)
        _ = try await member.ask(.put, "/v1/kv/a", "1")
        // On the loop, so that its time is set once that has settled.
        let answer = Task(executorPreference: member.watches.loop) {
            try await member.ask(.get, "/v1/kv/a?index=1&wait=16s&raw")
        }
        try await eventually { member.watches.waiting == 1 }
        try await member.watches.loop.settle()
        clock.advance(by: .milliseconds(15_999))
        // Behind what was due by then.
        try await member.watches.loop.settle()
        #expect(member.watches.waiting == 1)
        // At most a sixteenth comes on top.
        clock.advance(by: .milliseconds(1_001))
        #expect(try await answer.value.text == "1")
        #expect(try await answer.value.index == 1)
        #expect(member.watches.waiting == 0)
    }

    @Test func aClientThatLeavesIsForgotten() async throws {
        let member = try LoneMember()
        let task = Task { try await member.ask(.get, "/v1/kv/a?index=5") }
        try await eventually { member.watches.waiting == 1 }
        task.cancel()
        _ = try await task.value
        #expect(member.watches.waiting == 0)
    }

    /// Consul's Go client keeps its locks over a 500, and gives them up after anything else.
    @Test func waitingQueryGets500WhenManagerStops() async throws {
        let member = try LoneMember()
        async let answer = member.ask(.get, "/v1/kv/a?index=5")
        try await eventually { member.watches.waiting == 1 }
        member.watches.stop()
        #expect(try await answer.status == 500)
        #expect(try await answer.text.contains("stopping"))
    }

    @Test func tooManyAreToldSo() async throws {
        let member = try LoneMember(waiterLimit: 2)
        let tasks = (0..<2).map { key in Task { try await member.ask(.get, "/v1/kv/\(key)?index=5") } }
        try await eventually { member.watches.waiting == 2 }
        let refused = try await member.ask(.get, "/v1/kv/x?index=5")
        #expect(refused.status == 500)
        #expect(refused.text.contains("too many blocking queries"))
        for task in tasks { task.cancel() }
        for task in tasks { _ = try await task.value }
        #expect(try await member.ask(.get, "/v1/kv/x?index=5&wait=1ms").status == 404)
    }

    @Test func tenThousandWatchersShareOneAnswer() async throws {
        let member = try LoneMember()
        _ = try await member.ask(.put, "/v1/kv/a", "1")
        try await withThrowingTaskGroup(of: DiscoveryAnswer?.self) { group in
            for _ in 0..<10_000 {
                group.addTask {
                    try await member.watches.answer(
                        to: .entry(Array("a".utf8), isRaw: true), after: 1, within: .seconds(240))
                }
            }
            try await eventually(within: .seconds(120)) { member.watches.waiting == 10_000 }
            _ = try await member.ask(.put, "/v1/kv/a", "2")
            var identities: [UInt: Int] = [:]
            for try await answer in group {
                let answer = try #require(answer)
                #expect(answer.index == 2)
                // One buffer is one rendering.
                identities[answer.body.withUnsafeBytes { UInt(bitPattern: $0.baseAddress) }, default: 0] += 1
            }
            // Whoever had entered and not looked yet when the key changed answers for itself.
            #expect(identities.values.max() ?? 0 > 9_900, "\(identities.count) renderings")
        }
        #expect(member.watches.waiting == 0)
    }

    @Test func topicsThatNobodyWaitsForAreLetGo() async throws {
        let member = try LoneMember()
        for number in 0..<3_000 {
            _ = try await member.watches.answer(
                to: .entries(prefix: Array("k\(number)".utf8)), after: 9, within: .zero)
        }
        #expect(member.watches.topicCount <= WatchTopics.Limits.idle)
        #expect(member.watches.waiting == 0)
    }

    @Test func aReplacedStateIsLookedAtAgain() async throws {
        let clock = HandClock()
        let member = try LoneMember(waits: clock)
        let other = try LoneMember()
        for number in 0..<5 { _ = try await other.ask(.put, "/v1/kv/a", "\(number)") }
        async let changed = member.ask(.get, "/v1/kv/a?index=2&raw")
        let unchanged = Task(executorPreference: member.watches.loop) {
            try await member.ask(.get, "/v1/kv/a?index=7&raw&wait=200ms")
        }
        try await eventually { member.watches.waiting == 2 }
        try member.store.restore(other.store.snapshotBytes().bytes)
        #expect(try await changed.text == "4")
        #expect(try await changed.index == 5)
        // The other one waits again by then.
        try await member.watches.loop.settle()
        clock.advance(by: .seconds(1))
        #expect(try await unchanged.value.index == 5)
    }

    // MARK: On a member that does not lead

    @Test func aFollowerWaitsItselfAndAsksTheLeaderOnce() async throws {
        let leader = try LoneMember()
        let follower = try FollowingMember(of: leader)
        _ = try await leader.ask(.put, "/v1/kv/a", "1")
        async let answer = follower.ask(.get, "/v1/kv/a?index=1&raw")
        // What comes late of what the leader had before the question is no change.
        try await eventually { follower.clock.sleeping == 1 }
        #expect(follower.watches.waiting == 0)
        try follower.catchUp()
        follower.clock.advance(by: LeaderRevision.Limits.poll)
        try await eventually { follower.watches.waiting == 1 }
        #expect(leader.watches.waiting == 0)
        _ = try await leader.ask(.put, "/v1/kv/a", "2")
        try follower.catchUp()
        #expect(try await answer.text == "2")
        #expect(follower.forwarded == 1)
    }

    /// Who leads loses the lead just while it is asked: another does in a moment, and a read has that long.
    @Test(arguments: ["raw", "raw&consistent", "index=0&raw"])
    func aFollowerAsksAgainWhereTheLeaderHasLostTheLead(query: String) async throws {
        let leader = try LoneMember()
        let follower = try FollowingMember(of: leader)
        _ = try await leader.ask(.put, "/v1/kv/a", "1")
        try follower.catchUp()
        follower.refuse(times: 3)
        async let answer = follower.ask(.get, "/v1/kv/a?\(query)")
        for refused in 1...3 {
            try await eventually { follower.clock.sleeping == 1 }
            #expect(follower.forwarded == refused)
            follower.clock.advance(by: LeaderRevision.Limits.pause)
        }
        #expect(try await answer.text == "1")
        #expect(follower.forwarded == 4)
    }

    @Test func aFollowerThatLagsDoesNotAnswerWithThePast() async throws {
        let leader = try LoneMember()
        for number in 1...3 { _ = try await leader.ask(.put, "/v1/kv/a", "\(number)") }
        for query in ["index=1&raw", "raw", "raw&consistent"] {
            let follower = try FollowingMember(of: leader)
            async let answer = follower.ask(.get, "/v1/kv/a?\(query)")
            // It knows how far the leader is, and looks again and again whether it is there itself.
            for _ in 1...3 {
                try await eventually { follower.clock.sleeping == 1 }
                follower.clock.advance(by: LeaderRevision.Limits.poll)
            }
            try await eventually { follower.clock.sleeping == 1 }
            try follower.catchUp()
            follower.clock.advance(by: LeaderRevision.Limits.poll)
            #expect(try await answer.text == "3")
            #expect(try await answer.index == 3)
            #expect(follower.forwarded == 1)
        }
    }

    @Test func aFollowerThatLagsForTooLongSaysSo() async throws {
        let leader = try LoneMember()
        let follower = try FollowingMember(of: leader)
        _ = try await leader.ask(.put, "/v1/kv/a", "1")
        async let answer = follower.ask(.get, "/v1/kv/a")
        try await eventually { follower.clock.sleeping == 1 }
        follower.clock.advance(by: LeaderRevision.Limits.lag)
        #expect(try await answer.status == 500)
        #expect(try await answer.text.contains("lags behind the leader"))
    }

    @Test func simultaneousReadsShareOneRequestToTheLeader() async throws {
        let leader = try LoneMember()
        let follower = try FollowingMember(of: leader)
        _ = try await leader.ask(.put, "/v1/kv/a", "1")
        try follower.catchUp()
        let questions = follower.watches.questions
        await follower.gate.enter()
        try await withThrowingTaskGroup(of: String.self) { group in
            for number in 0..<2_000 {
                group.addTask { try await follower.ask(.get, number % 2 == 0 ? "/v1/kv/a?raw" : "/v1/kv/b").text }
            }
            try await eventually { questions.waiting == 1_999 }
            follower.gate.leave()
            for try await text in group { #expect(text == "1" || text.isEmpty) }
        }
        // One for the first, and one for all who came while it was under way.
        #expect(follower.forwarded == 2)
        // One who leaves takes nobody's answer along.
        await follower.gate.enter()
        let leaving = Task { try await follower.ask(.get, "/v1/kv/a") }
        try await eventually { follower.forwarded == 3 }
        async let staying = follower.ask(.get, "/v1/kv/a?raw")
        try await eventually { questions.waiting == 1 }
        leaving.cancel()
        follower.gate.leave()
        #expect(try await staying.text == "1")
        _ = try await leaving.value
        follower.cutOff()
        #expect(try await follower.ask(.get, "/v1/kv/a").status == 500)
    }

    @Test func aFollowerWithoutALeaderSaysSoWhenTheTimeIsOver() async throws {
        let leader = try LoneMember()
        let follower = try FollowingMember(of: leader)
        let answer = Task(executorPreference: follower.watches.loop) {
            try await follower.ask(.get, "/v1/kv/a?index=1&wait=200ms")
        }
        try await eventually { follower.watches.waiting == 1 }
        try await follower.watches.loop.settle()
        follower.cutOff()
        follower.clock.advance(by: .seconds(1))
        #expect(try await answer.value.status == 500)
        #expect(try await answer.value.response.headers["X-Consul-KnownLeader"] == "false")
    }

    @Test func staleIsAnsweredByWhoeverIsAsked() async throws {
        let leader = try LoneMember()
        let follower = try FollowingMember(of: leader)
        _ = try await leader.ask(.put, "/v1/kv/a", "1")
        let stale = try await follower.ask(.get, "/v1/kv/a?stale")
        #expect(stale.status == 404 && follower.forwarded == 0)
        #expect(stale.response.headers["X-Consul-LastContact"] == "1234")
        async let waiting = follower.ask(.get, "/v1/kv/a?stale&index=\(stale.index)&raw")
        try await eventually { follower.watches.waiting == 1 || stale.index == 0 }
        // Index 1 is what an empty state has, too: the first change is at revision 1.
        _ = try await leader.ask(.put, "/v1/kv/a", "2")
        try follower.catchUp()
        #expect(try await waiting.text == "2")
        #expect(follower.forwarded == 0)
        #expect(try await follower.ask(.get, "/v1/kv/a?raw").text == "2")
        #expect(follower.forwarded == 1)
    }
}
