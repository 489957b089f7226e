import RaftSimulation
import TestSupport
import Testing

@testable import Raft

@Suite(.besideOthers) struct VoteFileTests {
    private let member = NodeID(7)

    @Test func remembers() throws {
        let disk = SimulatedDisk(seed: 1)
        let (file, state, isNew) = try VoteFile.open(disk: disk, member: member)
        #expect(isNew && state == HardState())
        for term in 1...5 as ClosedRange<Term> { try file.write(HardState(term: term, vote: NodeID(term))) }
        let again = try VoteFile.open(disk: disk, member: member)
        #expect(!again.isNew && again.state == HardState(term: 5, vote: NodeID(5)))
        #expect(throws: RaftError.self) { try VoteFile.open(disk: disk, member: NodeID(8)) }
    }

    /// One damaged copy is made good by the other: the last vote is never forgotten.
    @Test func aBitFlippedAnywhereIsMadeGood() throws {
        let disk = SimulatedDisk(seed: 1)
        let (file, _, _) = try VoteFile.open(disk: disk, member: member)
        try file.write(HardState(term: 3, vote: NodeID(2)))
        try file.write(HardState(term: 4, vote: nil))
        let whole = disk.content(of: "vote")
        for position in whole.indices where whole[position] != 0 || position % 97 == 0 {
            for bit in 0..<8 {
                disk.modify("vote") { bytes in
                    bytes = whole
                    bytes[position] ^= 1 << UInt8(bit)
                }
                #expect(try VoteFile.open(disk: disk, member: member).state == HardState(term: 4, vote: nil))
            }
        }
        disk.modify("vote") { bytes in
            bytes[20] ^= 1
            bytes[4096 + 20] ^= 1
        }
        #expect(throws: RaftError.self) { try VoteFile.open(disk: disk, member: member) }
    }

    @Test(arguments: 1...40 as ClosedRange<UInt64>) func powerLossKeepsTheOldOrTheNew(seed: UInt64) throws {
        for operation in 1...25 {
            let disk = SimulatedDisk(seed: seed * 100 + UInt64(operation))
            disk.operationsUntilPowerLoss = operation
            var written: Term = 0
            do {
                let (file, _, _) = try VoteFile.open(disk: disk, member: member)
                while true {
                    try file.write(HardState(term: written + 1, vote: NodeID(written + 1)))
                    written += 1
                }
            } catch {}
            disk.restorePower()
            let state = try VoteFile.open(disk: disk, member: member).state
            #expect(state.term == written || state.term == written + 1)
            #expect(state.vote?.value ?? 0 == state.term)
        }
    }

    /// What a process wrote and did not sync is there for the next one to read; what that one answers for must outlive the power.
    /// Found by the simulator, seed 12987: two processes ended one after the other, each before its sync.
    @Test(arguments: 1...14 as ClosedRange<Int>) func readVoteIsDurable(operation: Int) throws {
        for seed in 1...30 as ClosedRange<UInt64> {
            let disk = SimulatedDisk(seed: seed)
            let member = NodeID(7)
            try VoteFile.open(disk: disk, member: member).file.write(HardState(term: 1, vote: member))
            let file = try VoteFile.open(disk: disk, member: member).file
            disk.operationsUntilError = 1
            #expect(throws: RaftError.self) { try file.write(HardState(term: 2, vote: member)) }
            disk.processEnded()
            disk.operationsUntilError = operation
            _ = try? VoteFile.open(disk: disk, member: member)
            disk.processEnded()
            let state = try VoteFile.open(disk: disk, member: member).state
            disk.restorePower()
            #expect(try VoteFile.open(disk: disk, member: member).state == state)
        }
    }
}
