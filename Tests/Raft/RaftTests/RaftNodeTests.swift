import Foundation
import Raft
import RaftSimulation
import Synchronization
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(15))) struct RaftNodeTests: NodeGroupTests {
    @Test func aloneItAnswersAndRemembers() async throws {
        let group = NodeGroup()
        let machine = RecordingStateMachine()
        var node = try await group.start(1, machine, founding: true)
        _ = try await leader(of: [node])
        for number in 1...50 as ClosedRange<UInt8> {
            let answer = try await node.propose([number])
            #expect(answer.bytes == Array("\(number)".utf8))
        }
        #expect(try await node.readIndex() >= 52)
        await node.stop()
        await #expect(throws: RaftError.self) { try await node.propose([1]) }

        let again = RecordingStateMachine()
        node = try await group.start(1, again, founding: true)
        _ = try await leader(of: [node])
        _ = try await node.readIndex()
        #expect(again.commands == (1...50 as ClosedRange<UInt8>).map { [$0] })
        await node.stop()
    }

    @Test func folderIsLockedByItsMember() async throws {
        let group = NodeGroup()
        let node = try await group.start(1, RecordingStateMachine(), founding: true)
        await #expect(throws: RaftError.self) { _ = try await group.start(1, RecordingStateMachine()) }
        await node.stop()
        let other = try await group.start(1, RecordingStateMachine())
        await other.stop()
        await #expect("another member's log") {
            _ = try await RaftNode.start(
                .init(id: NodeID(9), directory: "\(group.folder)/1"), stateMachine: RecordingStateMachine(),
                transport: group.network)
        } throws: { ($0 as? RaftError)?.code == .alreadyInUse }
    }

    /// scenarios.md, Raft and storage, 8: a large state takes long to read; the member answers heartbeats meanwhile, and the leader
    /// keeps it for one that lives.
    @Test func aFollowerAnswersWhileItReadsASnapshot() async throws {
        let group = NodeGroup()
        var settings = RaftSettings.calm
        settings.snapshotAfterEntries = 100
        settings.trailingEntries = 10
        let members = try await three(group, settings: settings)
        await group.kill(members[2].0)
        let leader = try await leader(of: [members[0].0, members[1].0])
        for number in 0..<150 as Range<UInt8> { _ = try await leader.propose([number]) }
        try await eventually("a snapshot") { leader.status.snapshotIndex > 50 }
        let machine = RecordingStateMachine()
        machine.readingHangs.store(true, ordering: .relaxed)
        let node = try await group.start(3, machine, settings: settings)
        try await eventually("it reads") { machine.isReading.load(ordering: .relaxed) }
        let term = leader.status.term
        for number in 0..<20 as Range<UInt8> { _ = try await leader.propose([number]) }
        // Now its answers alone say that the leader still leads.
        let other = members[0].0 === leader ? members[1].0 : members[0].0
        group.network.silence(other.id)
        for _ in 0..<3 { _ = try await leader.readIndex() }
        group.network.unsilence(other.id)
        try await eventually("it follows") { node.status.leader == leader.id && node.status.term == term }
        #expect(leader.status.reachable.contains(node.id))
        #expect(machine.commands.isEmpty)
        machine.readingHangs.store(false, ordering: .relaxed)
        try await eventually("it has all") { machine.appliedIndex == leader.status.appliedIndex }
        #expect(machine.commands.count == 170 && leader.status.term == term)
        for node in [members[0].0, members[1].0, node] { await node.stop() }
    }

    @Test func manyProposalsShareOneSync() async throws {
        let group = NodeGroup()
        let members = try await three(group, settings: .calm)
        let node = members[0].0
        let start = ContinuousClock.now
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            for _ in 0..<64 {
                tasks.addTask {
                    for _ in 0..<50 { _ = try await node.propose([UInt8](repeating: 7, count: 256)) }
                }
            }
            try await tasks.waitForAll()
        }
        let elapsed = ContinuousClock.now - start
        print("raft: 3 members, 64 writers, 3,200 proposals of 256 B: \(elapsed)")
        #expect(members[0].1.commands.count == 3_200)
        for (node, _) in members { await node.stop() }
    }

    /// scenarios.md, Raft and storage, 11: a member whose disk hangs refuses at once what it cannot do, and does not pass for
    /// a leader; then it goes on.
    @Test func aMemberThatHangsSaysSo() async throws {
        let group = NodeGroup()
        let machine = RecordingStateMachine()
        let settings = RaftSettings.patient
        let node = try await group.start(1, machine, founding: true, settings: settings)
        _ = try await leader(of: [node])
        machine.hangs.store(true, ordering: .relaxed)
        defer { machine.hangs.store(false, ordering: .relaxed) }
        let hanging = Task { try await propose([1], to: node) }
        try await eventually("the thread stands still") { machine.isHanging.load(ordering: .relaxed) }
        try await eventually("it hangs") { node.status.role == .follower && node.status.leader == nil }
        let begin = Date()
        await #expect { try await node.propose([2]) } throws: { ($0 as? RaftError)?.code == .notLeader(leader: nil) }
        await #expect(throws: RaftError.self) { try await node.readIndex() }
        #expect(Date().timeIntervalSince(begin) < 300)
        machine.hangs.store(false, ordering: .relaxed)
        try await hanging.value
        try await propose([3], to: node)
        #expect(machine.commands == [[1], [3]])
        await node.stop()
    }

    @Test func newLeaderCatchesUpAfterAStallOfItsDisk() async throws {
        let (group, machine, clock) = (NodeGroup(), RecordingStateMachine(), HandClock())
        let node = try await group.start(1, machine, founding: true, settings: .patient)
        _ = try await leader(of: [node])
        let term = node.status.term
        machine.hangs.store(true, ordering: .relaxed)
        defer { machine.hangs.store(false, ordering: .relaxed) }
        let stalled = Task { try await propose([1], to: node) }
        try await eventually("it shows as a follower") {
            machine.isHanging.load(ordering: .relaxed) && node.status.role == .follower
        }
        async let leads = node.catchUp(asLeaderOf: term, on: clock)
        try await eventually("it waits") { clock.sleeping > 0 }
        machine.hangs.store(false, ordering: .relaxed)
        try await stalled.value
        try await propose([2], to: node)
        clock.advance(by: .seconds(1))
        #expect(await leads)
        await node.stop()
    }

    /// scenarios.md, Raft and storage, 11: nobody waits for a disk that hangs longer than for any other answer. What was taken may
    /// still be done, what was not is not.
    @Test func hangingDiskDoesNotDelayAnswers() async throws {
        let group = NodeGroup()
        let machine = RecordingStateMachine()
        // Long enough for what is refused at once to be refused before, and short enough to be waited for.
        var settings = RaftSettings()
        settings.answerTimeout = .seconds(15)
        let node = try await group.start(1, machine, founding: true, settings: settings)
        _ = try await leader(of: [node])
        machine.hangs.store(true, ordering: .relaxed)
        defer { machine.hangs.store(false, ordering: .relaxed) }
        let taken = Task { try await propose([1], to: node) }
        try await eventually("the thread stands still") { machine.isHanging.load(ordering: .relaxed) }
        let untaken = Task { try await node.propose([2]) }
        await #expect { try await untaken.value } throws: { ($0 as? RaftError)?.code == .notLeader(leader: nil) }
        await #expect { try await taken.value } throws: { ($0 as? RaftError)?.code == .timedOut }
        let isHanging = machine.isHanging.load(ordering: .relaxed)
        #expect(isHanging)
        machine.hangs.store(false, ordering: .relaxed)
        try await propose([3], to: node)
        #expect(machine.commands == [[1], [3]])
        await node.stop()
    }
}
