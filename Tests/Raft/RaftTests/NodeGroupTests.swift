import Foundation
import Raft
import RaftSimulation
import Testing

/// Tests of members with real threads and files.
protocol NodeGroupTests: Sendable {}

private struct Late: Error {
    let what: String
}

extension NodeGroupTests {
    /// Looked at once more when the time is over: beside the simulations a test may not have had a turn for seconds.
    func eventually(_ what: String, within seconds: Double = 120, _ condition: () async throws -> Bool)
        async throws
    {
        let end = Date().addingTimeInterval(seconds)
        while true {
            let isLate = Date() >= end
            if try await condition() { return }
            if isLate { throw Late(what: "not within \(seconds) s: \(what)") }
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    func leader(of nodes: [RaftNode]) async throws -> RaftNode {
        var found: RaftNode?
        try await eventually("a leader") {
            found = nodes.first { $0.status.role == .leader && $0.status.leader == $0.id }
            return found != nil
        }
        return try #require(found)
    }

    func three(_ group: NodeGroup, settings: RaftSettings = .calm) async throws -> [(
        RaftNode, RecordingStateMachine
    )] {
        var members: [(RaftNode, RecordingStateMachine)] = []
        for number in 1...3 as ClosedRange<UInt64> {
            let machine = RecordingStateMachine()
            members.append((try await group.start(number, machine, founding: number == 1, settings: settings), machine))
        }
        for number in 2...3 as ClosedRange<UInt64> {
            let member = Member(id: NodeID(number), address: "m\(number)")
            try await eventually("member \(number) added") {
                // Where elections are quick, another may lead by now.
                guard let leader = members.map(\.0).first(where: { $0.status.role == .leader }) else { return false }
                do {
                    try await leader.addVoter(member)
                    return true
                } catch let error as RaftError {
                    return error.code == .invalidChange && leader.status.configuration.voters.contains(member)
                }
            }
        }
        return members
    }

    /// The end of what is acknowledged, as whoever leads says.
    func end(of nodes: [RaftNode]) async throws -> LogIndex {
        var end: LogIndex?
        try await eventually("a leader that answers") {
            end = try? await nodes.first { $0.status.role == .leader }?.readIndex()
            return end != nil
        }
        return try #require(end)
    }

    /// Proposes until it is taken. A member whose thread had no turn for a while passes for one that hangs, and refuses.
    func propose(_ command: [UInt8], to node: RaftNode) async throws {
        while true {
            do {
                _ = try await node.propose(command)
                return
            } catch let error as RaftError where error.code == .notLeader(leader: nil) {
                try await Task.sleep(for: .milliseconds(5))
            }
        }
    }
}
