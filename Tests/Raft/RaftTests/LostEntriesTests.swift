import Testing

@testable import Raft

/// A member whose disk was put back to an earlier state.
struct LostEntriesTests {
    /// Member 1 leads, and member 3 has forgotten an entry that it had acknowledged.
    private func group(forgetsTerm: Bool = false) throws -> CoreGroup {
        let group = try CoreGroup(logs: [[], [], []])
        var snapshot = group[3]
        group.campaign(1)
        if !forgetsTerm { snapshot = group[3] }
        try group.propose(1)
        group.pass(milliseconds: 200)
        group[3] = snapshot
        group.pass(milliseconds: 200)
        return group
    }

    @Test(arguments: [false, true]) func memberAndLeaderNoticeIt(forgetsTerm: Bool) throws {
        let group = try group(forgetsTerm: forgetsTerm)
        #expect(group[3].isOutdated && !group[2].isOutdated)
        #expect(group[1].outdatedFollowers == [NodeID(3)])
        #expect(group.faults.isEmpty)
    }

    @Test func outdatedMemberHelpsNeitherACommitNorAnElection() throws {
        let group = try group()
        let committed = group[1].commitIndex
        group.isolate(2)
        try group.propose(1)
        group.pass(milliseconds: 500)
        #expect(group[1].commitIndex == committed)
        group.isolate(1)
        group.pass(milliseconds: 10_000)
        #expect(group.leaders.isEmpty)
    }

    @Test func memberThatWasCutOffLagsAndIsNotOutdated() throws {
        let group = try CoreGroup(logs: [[], [], []])
        group.campaign(1)
        group.passes = { message in
            if case .append = message.body { message.to != NodeID(3) } else { true }
        }
        try group.propose(1)
        group.pass(milliseconds: 6_000)
        #expect(group[1].laggingFollowers(at: group.now) == [NodeID(3)] && !group[3].isOutdated)
        group.passes = { _ in true }
        group.pass(milliseconds: 2_000)
        #expect(group[1].laggingFollowers(at: group.now).isEmpty && !group[3].isOutdated)
    }
}
