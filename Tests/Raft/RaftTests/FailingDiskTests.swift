import RaftSimulation
import TestSupport
import Testing

@testable import Raft

/// The production driver on simulated disks that fail, hang, fill up, or lose what was on them.
@Suite(.besideOthers) struct FailingDiskTests: SimulatedGroupTests {
    /// A data key is forgotten while the member runs, once nothing is sealed with it; whatever becomes of the power after that, the
    /// newest opens all.
    @Test(arguments: 1...4 as ClosedRange<UInt64>) func aFormerKeyIsForgotten(seed: UInt64) throws {
        var options = SimulationOptions()
        options.members = 3
        options.faultMilliseconds = 0
        options.clientMilliseconds = 0
        options.sealsFiles = true
        options.settings.snapshotAfterEntries = 20
        let simulation = Simulation(seed: seed, options: options)
        try simulation.found()
        try simulation.run(until: 2 * Self.second)
        for round in 0..<4 {
            // In half of the rounds nothing is written, and no snapshot would be due.
            if round.isMultiple(of: 2) { try write(30, to: simulation) }
            for member in simulation.members { member.keys.rotate() }
            // Writing a snapshot takes a moment, and one that was not to be had is tried again after ten seconds.
            let end = simulation.now + 15 * Self.second
            while simulation.members.contains(where: { $0.keys.areSeveral }), simulation.now < end {
                try simulation.run(until: simulation.now + Self.second / 10)
            }
            #expect(simulation.members.allSatisfy { !$0.keys.areSeveral })
            for member in simulation.members { simulation.powerOff(member, for: 100_000_000) }
            try simulation.run(until: simulation.now + 3 * Self.second)
            #expect(simulation.members.allSatisfy { $0.driver != nil && $0.failure == nil })
        }
        try simulation.heal()
    }

    /// scenarios.md, Raft and storage, 10.
    @Test func aSingleMemberAcknowledgesOnlyAfterTheSync() throws {
        let simulation = try group(1)
        let member = try leader(simulation)
        let acknowledged = simulation.acknowledged
        member.disk.operationsUntilPowerLoss = 2  // the write goes through, its sync does not
        try simulation.propose(to: member)
        #expect(simulation.acknowledged == acknowledged)
        #expect(member.driver == nil)
        try simulation.heal()
    }

    /// scenarios.md, Raft and storage, 11: an error of fsync stops the member; the others go on.
    @Test func aFailedSyncStopsTheMember() throws {
        let simulation = try group(3)
        let member = try leader(simulation)
        let driver = try #require(member.driver)
        member.disk.syncsFail = true
        driver.propose([1], token: 999)
        #expect { try driver.run() } throws: { ($0 as? RaftError)?.code == .storageFailed }
        #expect(driver.takeOutcomes().isEmpty)
        member.disk.syncsFail = false
        driver.propose([1], token: 1000)
        #expect { try driver.run() } throws: { ($0 as? RaftError)?.code == .storageFailed }
        simulation.powerOff(member, for: 5 * Self.second)
        try simulation.run(until: simulation.now + 3 * Self.second)
        try write(3, to: simulation)
        #expect(try leader(simulation).id != member.id)
    }

    /// A leader's own sync overlaps with those of its followers: they have the entry although its disk never gets it.
    @Test func appendsLeaveBeforeTheLeadersOwnSync() throws {
        let simulation = try group(3)
        let member = try leader(simulation)
        let before = try #require(member.driver?.core.lastIndex)
        let others = simulation.members.filter { $0.id != member.id }
        member.disk.operationsUntilPowerLoss = 2  // the write goes through, its sync does not
        try simulation.propose(to: member)
        #expect(member.driver == nil)
        try simulation.run(until: simulation.now + 20_000_000)
        #expect(others.allSatisfy { $0.driver?.core.lastIndex == before + 1 })
        try simulation.heal()
    }

    /// scenarios.md, Raft and storage, 11: a leader whose disk hangs in the middle of a write is replaced, and follows after that.
    @Test func aLeaderWhoseDiskHangsIsReplaced() throws {
        let simulation = try group(3)
        let member = try leader(simulation)
        member.disk.operationsUntilStall = 1
        member.disk.stallNanoseconds = 4 * Self.second
        try simulation.propose(to: member)
        let acknowledged = simulation.acknowledged
        try simulation.run(until: simulation.now + 2 * Self.second)
        #expect(simulation.acknowledged == acknowledged, "the answer waits for the disk")
        let next = try #require(simulation.members.first { $0.id != member.id && $0.driver?.core.role == .leader })
        try simulation.propose(to: next)
        try simulation.run(until: simulation.now + Self.second)
        #expect(simulation.acknowledged == acknowledged + 1)
        try simulation.run(until: simulation.now + 3 * Self.second)
        #expect(member.driver?.core.role == .follower)
        #expect(simulation.acknowledged == acknowledged + 2, "what it had taken was committed by the others")
        try simulation.heal()
    }

    /// scenarios.md, Raft and storage, 11: a full disk refuses writes, serves reads, and recovers.
    @Test func aFullDiskRefusesWritesAndServesReads() throws {
        let simulation = try group(3) { $0.snapshotAfterEntries = 1_000_000 }
        for member in simulation.members { member.disk.freeBytes = 0 }
        let member = try leader(simulation)
        let driver = try #require(member.driver)
        var rounds = 0
        while !driver.isDiskFull, rounds < 200 {
            try write(1, to: simulation)
            rounds += 1
        }
        #expect(driver.isDiskFull)
        let refused = simulation.refused
        try write(5, to: simulation)
        #expect(simulation.refused == refused + 5)
        let reads = simulation.confirmedReads
        for _ in 0..<5 {
            try simulation.read(from: member)
            try simulation.run(until: simulation.now + Self.second)
        }
        #expect(simulation.confirmedReads == reads + 5)
        #expect(simulation.leader?.id == member.id, "it leads on")
        for member in simulation.members { member.disk.freeBytes = nil }
        try simulation.run(until: simulation.now + Self.second)
        let acknowledged = simulation.acknowledged
        try write(20, to: simulation)
        #expect(simulation.acknowledged == acknowledged + 20)
        try simulation.heal()
    }

    /// Others have space for what a leader with a full disk would refuse. It may have to ask several.
    @Test(arguments: [1, 2]) func aLeaderWithAFullDiskHandsOver(full: Int) throws {
        let simulation = try group(5) { $0.snapshotAfterEntries = 1_000_000 }
        let former = try leader(simulation)
        let others = simulation.members.filter { $0.id != former.id }
        let isFull = Set([former.id] + others.prefix(full - 1).map(\.id))
        for member in simulation.members where isFull.contains(member.id) { member.disk.freeBytes = 0 }
        for _ in 0..<600 {
            if let leader = simulation.leader {
                if !isFull.contains(leader.id) { break }
                try simulation.propose(to: leader)
            }
            try simulation.run(until: simulation.now + 15_000_000)
        }
        #expect(try !isFull.contains(leader(simulation).id))
        try simulation.run(until: simulation.now + Self.second)
        let acknowledged = simulation.acknowledged
        try write(50, to: simulation)
        #expect(simulation.acknowledged == acknowledged + 50)
        try simulation.heal()
    }

    /// The pause between two rounds of asking does not begin while there is nobody to ask.
    @Test func aLoneLeaderWithAFullDiskHandsOverToANewVoter() throws {
        var options = SimulationOptions()
        (options.members, options.spares) = (1, 1)
        (options.faultMilliseconds, options.clientMilliseconds) = (0, 0)
        options.settings.snapshotAfterEntries = 1_000_000
        let simulation = Simulation(seed: 1, options: options)
        try simulation.found()
        try simulation.run(until: 2 * Self.second)
        let (former, newcomer) = (simulation.member(1), simulation.member(2))
        let driver = try #require(former.driver)
        former.disk.freeBytes = 0
        for _ in 0..<200 where !driver.isDiskFull { try write(1, to: simulation) }
        try #require(driver.isDiskFull)

        driver.addVoter(newcomer.member, token: 1_000)
        try simulation.run(until: simulation.now + 5 * Self.second)
        #expect(try leader(simulation).id == newcomer.id)
    }

    /// Deletions go on when nothing else is taken, and never take what the group itself needs.
    @Test func aFullDiskTakesWhatTheReserveIsFor() throws {
        let simulation = try group(1) { $0.snapshotAfterEntries = 1_000_000 }
        let member = try leader(simulation)
        member.disk.freeBytes = 0
        let driver = try #require(member.driver)
        for _ in 0..<200 where !driver.isDiskFull { try write(1, to: simulation) }
        var (refused, acknowledged) = (simulation.refused, simulation.acknowledged)
        try write(3, to: simulation)
        #expect(simulation.refused == refused + 3)
        member.machine.usesReserve = true
        try write(3, to: simulation)
        #expect(simulation.acknowledged == acknowledged + 3)
        (refused, acknowledged) = (simulation.refused, simulation.acknowledged)
        try write(200, to: simulation)
        #expect(simulation.refused > refused, "it has an end")
        #expect(simulation.refused + simulation.acknowledged == refused + acknowledged + 200, "nothing is left waiting")
        member.disk.freeBytes = nil
        try simulation.run(until: simulation.now + Self.second)
        (refused, acknowledged) = (simulation.refused, simulation.acknowledged)
        try write(20, to: simulation)
        #expect(simulation.acknowledged == acknowledged + 20)
        try simulation.heal()
    }

    /// It stays due, also if nothing more is written, and takes nothing of the little space that is left.
    @Test(arguments: [0, 1]) func aSnapshotThatFoundTheDiskFullIsTakenOnceThereIsSpace(free: Int) throws {
        let simulation = try group(1) { settings in
            settings.segmentBytes = 1 << 20
            settings.snapshotAfterEntries = 60
        }
        let member = try leader(simulation)
        let driver = try #require(member.driver)
        for _ in 0..<200 where driver.snapshots.latest == nil { try write(1, to: simulation) }
        let former = try #require(driver.snapshots.latest)
        member.disk.freeBytes = free
        for _ in 0..<200 where driver.shortage == nil { try write(1, to: simulation) }
        let end = try #require(driver.shortage).end
        try simulation.run(until: simulation.now + 20 * Self.second)
        #expect(driver.snapshots.latest == former)
        #expect(driver.shortage?.end == end, "nothing is tried in vain")
        member.disk.freeBytes = nil
        try simulation.run(until: simulation.now + 3 * Self.second)
        #expect(driver.snapshots.latest != former)
        try simulation.heal()
    }

    /// scenarios.md, Raft and storage, 11: a bit flipped in the middle keeps the member from starting.
    @Test func aDamagedLogDoesNotStart() throws {
        let simulation = try group(3)
        try write(10, to: simulation)
        let member = simulation.members[0]
        simulation.powerOff(member, for: 1_000 * Self.second)
        let name = try #require(member.disk.names.first { $0.hasPrefix("segment-") })
        member.disk.modify(name) { $0[200] ^= 8 }
        #expect {
            _ = try RaftDriver(
                id: member.id, settings: simulation.options.settings, disk: member.disk,
                stateMachine: member.machine, transport: simulation, seed: 5, now: MonotonicInstant(nanoseconds: 0))
        } throws: { ($0 as? RaftError)?.code == .corrupted }
    }

    @Test func aLogWithoutVotesDoesNotStart() throws {
        let simulation = try group(1)
        let member = simulation.members[0]
        simulation.powerOff(member, for: 1_000 * Self.second)
        try member.disk.remove("vote")
        #expect {
            _ = try RaftDriver(
                id: member.id, settings: simulation.options.settings, disk: member.disk,
                stateMachine: member.machine, transport: simulation, seed: 5, now: MonotonicInstant(nanoseconds: 0))
        } throws: { ($0 as? RaftError)?.code == .corrupted }
    }
}
