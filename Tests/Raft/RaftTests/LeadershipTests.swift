import Foundation
import Raft
import RaftSimulation
import Testing

/// Who leads, and how it changes.
@Suite(.timeLimit(.minutes(15))) struct LeadershipTests: NodeGroupTests {
    /// scenarios.md, Raft and storage, 16: what was acknowledged is there, and who asks too early is told where to go.
    @Test func leadershipGoesWhereItIsSent() async throws {
        let group = NodeGroup()
        let members = try await three(group, settings: .calm)
        let first = members[0].0
        let answer = try await first.propose([1])
        try await first.transferLeadership(to: NodeID(3))
        #expect(first.status.role == .follower)
        let leader = try await leader(of: members.map(\.0))
        #expect(leader.id == NodeID(3))
        #expect(try await leader.readIndex() > answer.index)
        #expect(members[2].1.commands == [[1]])
        await #expect {
            try await first.transferLeadership()
        } throws: { ($0 as? RaftError)?.code == .notLeader(leader: Member(id: NodeID(3), address: "m3")) }
        for member in members { await member.0.stop() }
    }

    @Test func followersNameTheLeader() async throws {
        let group = NodeGroup()
        let members = try await three(group, settings: .calm)
        let follower = members[1].0
        try await eventually("the follower knows") { follower.status.leader == NodeID(1) }
        await #expect {
            _ = try await follower.propose([1])
        } throws: { error in
            (error as? RaftError)?.code == .notLeader(leader: Member(id: NodeID(1), address: "m1"))
        }
        #expect(members[0].0.status.configuration.voters.map(\.address) == ["m1", "m2", "m3"])
        for (node, _) in members { await node.stop() }
    }

    /// Eight writers at once, each of whom finds the leader.
    private func write(_ count: Int, to members: [RaftNode], _ acknowledged: Acknowledged) async {
        await withTaskGroup(of: Void.self) { tasks in
            for writer in 0..<8 as Range<UInt8> {
                tasks.addTask {
                    for number in 0..<UInt8(count / 8) {
                        let command: [UInt8] = [writer, number]
                        while !Task.isCancelled {
                            guard let leader = members.first(where: { $0.status.role == .leader }) else {
                                try? await Task.sleep(for: .milliseconds(20))
                                continue
                            }
                            do {
                                _ = try await leader.propose(command)
                                await acknowledged.add(command)
                                break
                            } catch { try? await Task.sleep(for: .milliseconds(20)) }
                        }
                    }
                }
            }
        }
    }

    /// scenarios.md, Raft and storage, 16: leadership goes round while everybody writes, and nothing acknowledged is lost.
    @Test func leadershipGoesRoundUnderWrites() async throws {
        let group = NodeGroup()
        let members = try await three(group, settings: .patient)
        let nodes = members.map(\.0)
        let acknowledged = Acknowledged()
        let writers = Task { await write(400, to: nodes, acknowledged) }
        for round in 0..<6 {
            let before = await acknowledged.commands.count
            let target = nodes[round % 3].id
            try await eventually("\(target) leads") {
                guard let leader = nodes.first(where: { $0.status.role == .leader }) else { return false }
                if leader.id == target { return true }
                try? await leader.transferLeadership(to: target)
                return false
            }
            try await eventually("writes go on") {
                let count = await acknowledged.commands.count
                return count > before || count == 400
            }
        }
        await writers.value
        #expect(await acknowledged.commands.count == 400)
        let end = try await end(of: nodes)
        for (node, machine) in members {
            try await eventually("\(node.id) has all") { machine.appliedIndex >= end }
            let all = Set(machine.commands)
            for command in await acknowledged.commands { #expect(all.contains(command)) }
        }
        #expect(Set(members.map(\.1.commands)).count == 1)
        for (node, _) in members { await node.stop() }
    }

    /// scenarios.md, Raft and storage, 7: a lease is seen by other threads; it ends when nobody answers, before another leads, and
    /// at once where leadership is handed over.
    @Test func aLeaseEndsBeforeAnotherLeads() async throws {
        let group = NodeGroup()
        let nodes = try await three(group, settings: .patient).map(\.0)
        // Who leads now may not in a moment, but what is said of a term holds for ever.
        func lease() async throws -> (RaftNode, Term) {
            while true {
                for node in nodes {
                    if let term = node.leadingTerm, node.holdsLease(in: term) { return (node, term) }
                }
                try await Task.sleep(for: .milliseconds(5))
            }
        }
        #expect(nodes.allSatisfy { !$0.holdsLease(in: $0.status.term) }, "nobody was allowed to")
        for node in nodes { node.allowLeases(true) }
        let (first, term) = try await lease()
        #expect(!first.holdsLease(in: term - 1))
        #expect(nodes.allSatisfy { $0 === first || !$0.holdsLease(in: term) })
        try await eventually("it hands over") {
            try? await first.transferLeadership()
            return first.leadingTerm != term
        }
        #expect(!first.holdsLease(in: term))
        let (second, next) = try await lease()
        group.network.silence(second.id)
        // Without a pause, so that a lease beside a leader would be seen.
        let others = nodes.filter { $0 !== second }
        while !others.contains(where: { $0.leadingTerm ?? 0 > next }) { await Task.yield() }
        #expect(!second.holdsLease(in: next))
        group.network.unsilence(second.id)
        for node in nodes { await node.stop() }
    }

    @Test func theLeaderIsKilledAndNothingAcknowledgedIsLost() async throws {
        let group = NodeGroup()
        var settings = RaftSettings.patient
        settings.segmentBytes = 64 << 10
        settings.snapshotAfterEntries = 300
        settings.trailingEntries = 50
        var members = try await three(group, settings: settings)
        let acknowledged = Acknowledged()
        let current = members.map(\.0)
        let writers = Task { await write(960, to: current, acknowledged) }
        try await eventually("some writes") { await acknowledged.commands.count > 200 }
        let first = try await leader(of: current)
        let killedAt = ContinuousClock.now
        await group.kill(first)
        let before = await acknowledged.commands.count
        try await eventually("writes after the leader's end") {
            let count = await acknowledged.commands.count
            return count > before || count == 960
        }
        print("raft: leader stopped to next write: \(ContinuousClock.now - killedAt)")
        _ = await writers.value
        #expect(await acknowledged.commands.count == 960)

        let position = try #require(members.firstIndex { $0.0.id == first.id })
        let machine = RecordingStateMachine()
        members[position] = (try await group.start(first.id.value, machine, settings: settings), machine)
        let end = try await end(of: members.map(\.0))
        for (node, machine) in members {
            try await eventually("\(node.id) has all") { machine.appliedIndex >= end }
            let all = Set(machine.commands)
            for command in await acknowledged.commands { #expect(all.contains(command)) }
        }
        #expect(Set(members.map(\.1.commands)).count == 1)
        try await eventually("the leader's snapshot") {
            members.contains { $0.0.status.role == .leader && $0.0.status.snapshotIndex > 0 }
        }
        for (node, _) in members { await node.stop() }
    }

    @Test func rolesAreTold() async throws {
        let group = NodeGroup()
        let node = try await group.start(1, RecordingStateMachine(), founding: true)
        var last: RoleChange?
        for await change in node.roleChanges() {
            last = change
            if change.role == .leader { break }
        }
        #expect(last?.leader == NodeID(1))
        await node.stop()
        var rest: [RoleChange] = []
        for await change in node.roleChanges() { rest.append(change) }
        #expect(rest.count == 1)
    }

    private actor Acknowledged {
        private(set) var commands: [[UInt8]] = []
        func add(_ command: [UInt8]) { commands.append(command) }
    }
}
