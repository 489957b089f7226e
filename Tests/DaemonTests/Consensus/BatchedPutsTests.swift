import Platform
import Raft
import RaftSimulation
import Testing

@testable import Daemon
@testable import Discovery
@testable import Store

/// Commands of one turn share an entry of the log, and behave as if each had its own.
@Suite struct BatchedPutsTests {
    /// The only member of a group, on a simulated disk and clock.
    private final class Leader: BatchingStateMachine {
        let store = Store(schema: StateCommands.schema)
        let disk = SimulatedDisk(seed: 1)
        var settings = RaftSettings()
        /// The sizes of the commands in the applied entries.
        var sizes: [Int] = []
        private var state: ReplicatedStore { ReplicatedStore(store) }

        func start() throws -> RaftDriver {
            let id = NodeID(1)
            settings.segmentBytes = 1 << 16
            settings.checkpointInterval = nil
            if try !RaftDriver.hasLog(disk) {
                try RaftDriver.bootstrap(
                    id: id, configuration: Configuration(voters: [Raft.Member(id: id, address: "m")]),
                    settings: settings, disk: disk, seed: 1)
            }
            let driver = try RaftDriver(
                id: id, settings: settings, disk: disk, stateMachine: self, transport: LocalNetwork(),
                seed: 2 + appliedIndex,
                now: MonotonicInstant(nanoseconds: 0))
            for second in 1...3 as ClosedRange<UInt64> {
                driver.advance(to: MonotonicInstant(nanoseconds: second * 1_000_000_000))
                try driver.run()
            }
            return driver
        }

        func apply(_ entries: [Entry]) throws -> [[UInt8]] {
            sizes += entries.filter { $0.kind == .command }.map(\.data.count)
            return try state.apply(entries)
        }

        var appliedIndex: LogIndex { state.appliedIndex }
        func snapshot() throws -> StateSnapshot { try state.snapshot() }
        func read(from source: any ByteSource, index: LogIndex) throws -> () -> Void {
            try state.read(from: source, index: index)
        }
        func mayUseReserve(_ command: [UInt8]) -> Bool { state.mayUseReserve(command) }
        func batch(_ commands: ArraySlice<[UInt8]>) -> (command: [UInt8], count: Int)? { state.batch(commands) }
        func results(ofBatch result: [UInt8]) throws -> [[UInt8]] { try state.results(ofBatch: result) }
        func commandCount(in command: [UInt8]) -> Int { state.commandCount(in: command) }
    }

    /// A put of a key of 5 bytes.
    private func put(_ number: Int, bytes: Int = 256) -> [UInt8] {
        KeyValueCommand.command(.set, key: Array("\(10_000 + number)".utf8), value: Array(repeating: 1, count: bytes))
            .encoded
    }

    /// Proposes the commands in one turn. Returns the revision of each, or nil if it failed with `refusal`.
    @discardableResult
    private func turn(_ commands: [[UInt8]], _ driver: RaftDriver, refusal: RaftError.Code? = nil) throws -> [UInt64?] {
        driver.propose(together: commands.enumerated().map { ($1, UInt64($0)) })
        // A snapshot is written in pieces, one in each run.
        for _ in 0..<10 { try driver.run() }
        return try driver.takeOutcomes().sorted { $0.token < $1.token }.map { outcome in
            if case .failure(let error) = outcome.result, error.code == refusal { return nil }
            return try CommandResult(decoding: outcome.result.get().bytes).get().revision
        }
    }

    @Test(arguments: [100, 1_000]) func entriesAndBytesOfPutsDoNotDependOnTheNumberOfKeys(keys: Int) throws {
        let leader = Leader()
        let driver = try leader.start()
        try turn((0..<keys).map { put($0, bytes: 1) }, driver)
        leader.sizes = []
        let index = driver.core.lastIndex
        try turn([put(0)], driver)
        let revisions = try turn((1...64).map { put($0) }, driver)
        let expected: [UInt64?] = (2...65).map { UInt64(keys + $0) }
        #expect(revisions == expected)
        #expect(driver.core.lastIndex == index + 2)
        // Beside 261 bytes of key and value, a put takes 31 alone, and 26 in a batch, whose head has 22.
        #expect(leader.sizes == [292, 18_390])
    }

    @Test func otherKindsAndLargeValuesKeepTheirPlaceAndTheirOwnEntry() throws {
        let leader = Leader()
        let session = SessionCommand.create(KeySession(id: "s")).encoded
        let commands = [put(0), put(1), session, put(2), put(3), put(4, bytes: CommandBatch.bytesLimit), put(5)]
        #expect(try turn(commands, leader.start()) == [1, 2, 3, 4, 5, 6, 7])
        #expect(leader.sizes.count == 5)
    }

    @Test func everyPutCountsTowardsASnapshotAlsoAfterARestart() throws {
        let leader = Leader()
        leader.settings.snapshotAfterEntries = 50
        try turn((0..<30).map { put($0) }, leader.start())
        leader.disk.processEnded()
        let driver = try leader.start()
        #expect(driver.core.snapshot == nil)
        try turn((30..<60).map { put($0) }, driver)
        let index = driver.core.lastIndex
        #expect(driver.core.snapshot?.index == index)
        try turn((60..<90).map { put($0) }, driver)
        #expect(driver.core.snapshot?.index == index)
    }

    @Test func anOverloadedLeaderAcceptsThePutsThatFit() throws {
        let leader = Leader()
        leader.settings.maximumUncommittedBytes = 2_900
        let session = SessionCommand.create(KeySession(id: "s")).encoded
        let commands = [session] + (0..<4).map { put($0, bytes: 1_000) }
        #expect(try turn(commands, leader.start(), refusal: .overloaded) == [1, 2, 3, nil, nil])
    }

    @Test func aFullDiskRefusesThePutsOfATurnAndAcceptsItsDeletion() throws {
        let leader = Leader()
        let driver = try leader.start()
        leader.disk.freeBytes = 0
        for number in 0..<200 where !driver.isDiskFull { try turn([put(number, bytes: 2_000)], driver) }
        let deletion = KeyValueCommand.command(.delete, key: Array("10000".utf8)).encoded
        let next = leader.store.revision + 1
        #expect(try turn([put(1), deletion, put(2)], driver, refusal: .diskFull) == [nil, next, nil])
    }

    @Test func aDamagedBatchIsNeverAppliedInPart() throws {
        let schema = StateCommands.schema
        let batch = try #require(CommandBatch.join((0..<3).map { put($0, bytes: 2) }[...], in: schema)).command
        var random = SeededGenerator(seed: 1)
        var refused = 0
        for place in batch.indices {
            var changed = batch
            changed[place] ^= UInt8(1 + random.below(255))
            for damaged in [changed, Array(batch[..<place])] {
                let store = Store(schema: schema)
                guard (try? store.apply(index: 1, term: 1, command: damaged)) == nil else { continue }
                refused += 1
                #expect(store.revision == 0 && store.applied.index == 0)
            }
        }
        #expect(refused > batch.count)
    }
}
