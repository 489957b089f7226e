import Model
import Platform
import TestSupport
import Testing

@testable import Store

@Suite struct TaskRecordTests {
    private static func task(_ number: Int, service: String = "s") -> ClusterTask {
        var task = makeTask("t\(number)", service: service, slot: number, node: "n\(number)")
        task.spec.containerSpec?.env = ["LARGE=" + String(repeating: "ä", count: 500)]
        task.networksAttachments = [.init(network: .init(id: "n", name: "net"), addresses: ["10.0.0.\(number)/24"])]
        return task
    }

    private static func running(_ task: ClusterTask) -> ClusterTask {
        var task = task
        task.status = TaskStatus(
            timestamp: start + .nanoseconds(3), state: .running, message: "started",
            containerStatus: .init(containerID: "c", pid: 7, exitCode: -1))
        task.status.containerStatus?.exposedPorts = [80, 443]
        return task
    }

    /// Changes of each part of a record.
    private static let changes: [@Sendable (inout ClusterTask) -> Void] = [
        { $0 = running($0) }, { $0.desiredState = .shutdown }, { $0.status.error = "\"failed\"" },
        { $0.status.reason = .lost }, { $0.status.awaitsHealth = true }, { $0.status.containerStatus?.answer = 200 },
        { $0.status.containerStatus = .init(containerID: nil) }, { ($0.slot, $0.nodeID) = (nil, nil) },
        { $0.nodeID = "" },
        { $0.networksAttachments?[0].addresses += ["fd00::1/64"] }, { $0.networksAttachments = nil },
        { $0.spec.containerSpec?.image += "x" }, { $0.replaces = $0.id }, { $0.notBefore = start },
    ]

    /// - Parameter asJSON: writes the tasks as releases before 0.5.0 did.
    @discardableResult private func apply(
        to store: Store, asJSON: Bool = false, _ body: (inout Transaction) throws -> Void
    ) throws -> [Command] {
        var transaction = Transaction(store.snapshot, at: start)
        try body(&transaction)
        let commands = try asJSON ? jsonCommands(of: transaction, after: store.snapshot) : transaction.commands()
        for command in commands {
            _ = try store.apply(index: store.applied.index + 1, term: 1, command: command.encoded)
        }
        return commands
    }

    private func jsonCommands(of transaction: Transaction, after base: Snapshot) throws -> [Command] {
        let changed = transaction.snapshot.all(ClusterTask.self) {
            let key = Store.RowKey(table: "task", id: $0.id)
            return transaction.snapshot.row(key) !== base.row(key)
        }
        let writes = try changed.map {
            ObjectsCommand.Write(
                table: "task", id: $0.id, expected: $0.version.index, object: try ObjectCoding.encode($0))
        }
        return writes.isEmpty ? [] : [ObjectsCommand.command(writes)]
    }

    /// Both forms can follow each other in the log of a previous release.
    @Test func recordsGiveTheSameTasksAsJSON() throws {
        var random = Seeded(80)
        let (json, mixed) = (Store(), Store())
        for round in 0..<150 {
            let steps = (0..<3).map { _ in
                (
                    round / 10 + Int.random(in: 0..<4, using: &random),
                    Int.random(in: Self.changes.indices, using: &random)
                )
            }
            for store in [json, mixed] {
                try apply(to: store, asJSON: store === json || round % 7 == 0) { transaction in
                    for (number, change) in steps {
                        var task = transaction.get(ClusterTask.self, "t\(number)") ?? Self.task(number)
                        Self.changes[change](&task)
                        try transaction.put(task)
                    }
                }
            }
            let tasks = mixed.snapshot.all(ClusterTask.self)
            let copy = Store()
            try copy.restore(mixed.snapshotBytes().bytes)
            #expect(tasks == json.snapshot.all(ClusterTask.self) && tasks == copy.snapshot.all(ClusterTask.self))
            #expect(mixed.isSound() && copy.digest == mixed.digest)
            let message = ManagerMessage.assignmentChanges(AssignmentChanges(sequence: 1, updatedTasks: tasks))
            #expect(try message.bytes().map(ManagerMessage.init(bytes:)) == message)
        }
    }

    @Test(arguments: [1, 10]) func commandsAndSnapshotsHaveEachSpecificationOnce(services: Int) throws {
        let store = Store()
        let tasks = (0..<200).map { Self.task($0, service: "s\($0 % services)") }
        let created = try apply(to: store) { for task in tasks { try $0.put(task) } }
        let begun = try apply(to: store) { for task in tasks { try $0.put(Self.running(task)) } }
        #expect((created + begun).map(\.kind) == ["objects-4", "objects-4"])
        #expect(created[0].payload.count < 1_200 + services * 400 + 200 * 160)
        #expect(begun[0].payload.count < 200 * 125)
        #expect(store.snapshotBytes().bytes.count < 1_200 + services * 400 + 200 * 185)
    }

    @Test func progressOfAChangedOrRemovedTaskIsAConflict() throws {
        let store = Store()
        try apply(to: store) { try $0.put(Self.task(1)) }
        let command = try apply(to: store) { try $0.put(Self.running(Self.task(1))) }[0].encoded
        let again = {
            try CommandResult(decoding: store.apply(index: store.applied.index + 1, term: 1, command: command))
        }
        #expect(try again() == .conflict(Conflict(.changed, table: "task", id: "t1")))
        try apply(to: store) {
            $0.delete(ClusterTask.self, "t1")
            try $0.put(makeService("s", name: "web"))
        }
        #expect(try again() == .conflict(Conflict(.missing, table: "task", id: "t1")))
        let other = ObjectsCommand.command(
            [.init(table: "service", id: "s", expected: 3, progress: [1])])
        #expect(throws: StoreError.self) { try store.apply(index: 9, term: 1, command: other.encoded) }
    }

    /// Damage renames members in the texts. A row must keep those, as it must keep the members of a later version.
    @Test(arguments: [false, true]) func damagedRecordsAreRefusedOrStable(hasError: Bool) throws {
        var (task, encoder, random) = (Self.running(Self.task(1)), TaskRecord.Encoder(), Seeded(81))
        task.spec.containerSpec?.env = nil
        if hasError { task.status.error = "failed" }
        let (whole, schema) = (try encoder.encode(task), Store().snapshot.table(ClusterTask.self).schema)
        for length in 0..<whole.count {
            #expect(throws: StoreError.self) { try schema.decode(Array(whole[..<length]), 1) }
        }
        var later = whole
        later[try #require(whole.firstRange(of: "ContainerSpec".utf8)).lowerBound] = UInt8(ascii: "X")
        #expect(try schema.decode(later, 1).encoded == later)
        var accepted = 0
        for _ in 0..<1_500 {
            var bytes = whole
            bytes[Int.random(in: bytes.indices, using: &random)] = UInt8.random(in: 0...255, using: &random)
            guard let row = try? schema.decode(bytes, 1) else { continue }
            accepted += 1
            #expect(try schema.decode(row.encoded, 1).hash == row.hash)
            #expect(try schema.decode(ObjectCoding.encode(row.anyObject), 1).id == row.id)
        }
        #expect(accepted > 50)
    }
}
