import RaftSimulation
import TestSupport
import Testing

@testable import Raft

/// What a member starts with when files are missing or damaged: with all that it has acknowledged, or not at all.
@Suite(.besideOthers) struct MemberFolderTests: SimulatedGroupTests {
    /// A member that has stopped with a snapshot, a log that was cut behind it, and a state that has everything.
    private func stoppedMember() throws -> SimulatedMember {
        let simulation = try group(1)
        let member = try leader(simulation)
        try write(120, to: simulation)
        member.machine.durableOneIn = 1
        try write(1, to: simulation)
        simulation.kill(member, for: 1_000 * Self.second)
        #expect(member.disk.snapshots.count == 1)
        return member
    }

    private func start(_ member: SimulatedMember, _ machine: SimulatedStateMachine? = nil) throws -> RaftDriver {
        try RaftDriver(
            id: member.id, settings: SimulationOptions.smallSettings, disk: member.disk,
            stateMachine: machine ?? member.machine, transport: LocalNetwork(), seed: 5,
            now: MonotonicInstant(nanoseconds: 1))
    }

    /// Refused as often as it is tried, for systemd does that.
    private func refuses(
        _ member: SimulatedMember, _ machine: SimulatedStateMachine? = nil, naming file: String,
        sourceLocation: SourceLocation = #_sourceLocation
    ) {
        for _ in 0..<3 {
            do {
                _ = try start(member, machine)
                Issue.record("it starts", sourceLocation: sourceLocation)
            } catch {
                let error = error as? RaftError
                #expect(error?.code == .corrupted, sourceLocation: sourceLocation)
                #expect(
                    error?.message.contains(file) == true, "\(error?.message ?? "")", sourceLocation: sourceLocation)
            }
        }
    }

    private func remove(_ prefix: String, of member: SimulatedMember) throws {
        for name in member.disk.names where name.hasPrefix(prefix) { try member.disk.remove(name) }
        try member.disk.syncDirectory()
    }

    @Test func aMissingVoteIsNotForgotten() throws {
        let member = try stoppedMember()
        try remove("vote", of: member)
        refuses(member, naming: "vote")
        // Whoever is made the only member needs none.
        let alone = Member(id: member.id, address: "m1")
        #expect(
            try RaftDriver.forceNewGroup(
                of: alone, settings: SimulationOptions.smallSettings, disk: member.disk, seed: 3
            ).isEmpty)
        #expect(try start(member).appliedIndex == member.machine.appliedIndex)
    }

    @Test func anOlderVoteThanTheLogIsRefused() throws {
        let member = try stoppedMember()
        try remove("vote", of: member)
        _ = try VoteFile.open(disk: member.disk, member: member.id)
        refuses(member, naming: "vote")
    }

    @Test(arguments: [false, true]) func aMissingLogIsNotMadeGoodByAnOldSnapshot(hasState: Bool) throws {
        let member = try stoppedMember()
        try remove("segment-", of: member)
        let machine = hasState ? nil : SimulatedStateMachine(seed: 1)
        refuses(member, machine, naming: "segment-")
        try remove("snapshot-", of: member)
        refuses(member, machine, naming: "segment-")
    }

    /// Versions without a log from the beginning were stopped like that when their first snapshot was on its way.
    @Test func aMemberInItsFirstSnapshotStartsAgain() throws {
        let member = try stoppedMember()
        for prefix in ["segment-", "snapshot-", "members"] { try remove(prefix, of: member) }
        _ = try member.disk.open("incoming.tmp", creating: true)
        try member.disk.syncDirectory()
        let driver = try start(member, SimulatedStateMachine(seed: 1))
        #expect(driver.appliedIndex == 0)
        #expect(member.disk.names.contains { $0.hasPrefix("segment-") })
        #expect(!member.disk.names.contains("incoming.tmp"))
    }

    @Test func aMissingEndOfTheLogIsNoticedByTheState() throws {
        let member = try stoppedMember()
        let newest = try #require(member.disk.names.last { $0.hasPrefix("segment-") })
        try remove(newest, of: member)
        refuses(member, naming: "segment-")
    }

    static let damages: [(String, @Sendable (inout [UInt8]) -> Void)] = [
        ("emptied", { $0 = [] }), ("cut", { $0 = Array($0.prefix(20)) }), ("changed", { $0[14] ^= 1 }),
    ]

    @Test(arguments: [0, 1, 2, 3]) func aDamagedSnapshotIsWrittenAgainFromTheState(damage: Int) throws {
        let member = try stoppedMember()
        let name = try #require(member.disk.snapshots.first)
        if damage < 3 { member.disk.modify(name, Self.damages[damage].1) } else { try remove(name, of: member) }
        // Without the state, nothing else has what the log has no more.
        refuses(member, SimulatedStateMachine(seed: 1), naming: "snapshot-")
        let driver = try start(member)
        #expect(driver.core.configuration.isVoter(member.id))
        let snapshots = try SnapshotStore.open(disk: member.disk)
        #expect(snapshots.latest?.index == member.machine.appliedIndex)
        #expect(try !snapshots.readAll().isEmpty)
        #expect(try start(member, SimulatedStateMachine(seed: 1)).appliedIndex == member.machine.appliedIndex)
    }

    @Test func aNewMemberThatLosesItsPowerMayStartAgain() throws {
        for operation in 1...40 {
            let disk = SimulatedDisk(seed: UInt64(operation))
            disk.operationsUntilPowerLoss = operation
            func start() throws -> RaftDriver {
                try RaftDriver(
                    id: NodeID(1), settings: SimulationOptions.smallSettings, disk: disk,
                    stateMachine: SimulatedStateMachine(seed: 1), transport: LocalNetwork(), seed: 5,
                    now: MonotonicInstant(nanoseconds: 1))
            }
            _ = try? start()
            disk.restorePower()
            #expect(try start().core.lastIndex == 0)
        }
    }
}
