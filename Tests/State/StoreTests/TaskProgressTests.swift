import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Store

/// What changes of a task while it runs is written alone, and leaves the same row as a write of the whole task.
@Suite struct TaskProgressTests {
    private static func task(_ text: String = "web") -> ClusterTask {
        var task = makeTask("t1", service: "s", slot: 1, node: "n1")
        task.labels = [text: text]
        task.spec.containerSpec?.env = [text]
        task.status.message = text
        task.notBefore = start
        return task
    }

    private static func changed(_ task: ClusterTask, _ text: String = "began") -> ClusterTask {
        var task = task
        task.status = TaskStatus(
            timestamp: start + .seconds(3), state: .running, message: text,
            containerStatus: .init(containerID: text, pid: 7))
        task.desiredState = .shutdown
        return task
    }

    /// Names of members in strings, quotes and brackets.
    @Test(arguments: ["web", #""Status":{"#, "Status", #""UpdatedAt":"#, #"\"}],{["#, "\\", "ä", ""])
    func theRowIsThatOfTheWholeTask(text: String) async throws {
        let (whole, parts) = (Store(), Store())
        let proposers = (LocalProposer(whole), LocalProposer(parts))
        for change in [Self.task(text), Self.changed(Self.task(text), text), Self.task(text)] {
            for (store, proposer, knowsProgress) in [(whole, proposers.0, false), (parts, proposers.1, true)] {
                var transaction = Transaction(store.snapshot, at: start + .seconds(Int64(store.revision)))
                try transaction.put(change)
                let commands = try transaction.commands(knowsProgress: knowsProgress)
                #expect(commands.count == 1)
                for command in commands {
                    let isShort = command.kind == ObjectsCommand.withProgress.name
                    #expect(isShort == (knowsProgress && store.revision > 0))
                    _ = try await proposer.propose(command.encoded)
                }
            }
            #expect(parts.snapshot.get(ClusterTask.self, "t1") == whole.snapshot.get(ClusterTask.self, "t1"))
            #expect(parts.digest == whole.digest && parts.isSound())
        }
        #expect(whole.revision == 3)
    }

    @Test func otherChangesAreWrittenAsAWhole() throws {
        let task = Self.task()
        #expect(TaskProgress(from: task, to: Self.changed(task)) != nil)
        var moved = Self.changed(task)
        moved.nodeID = "n2"
        #expect(TaskProgress(from: task, to: moved) == nil)
        var other = Self.changed(task)
        other.spec.containerSpec?.image = "other:1"
        #expect(TaskProgress(from: task, to: other) == nil)
    }

    /// Of two who saw the same version, one comes too late; so does who saw a task that is gone.
    @Test func aTaskThatChangedMeanwhileIsAConflict() async throws {
        let store = Store()
        let proposer = LocalProposer(store)
        try await store.update(through: proposer, at: start) { try $0.put(Self.task()) }
        let seen = store.snapshot
        func propose() async throws -> CommandResult {
            var transaction = Transaction(seen, at: start)
            try transaction.put(Self.changed(Self.task()))
            let command = try #require(try transaction.commands().first)
            return try CommandResult(decoding: try await proposer.propose(command.encoded))
        }
        guard case .applied = try await propose() else {
            Issue.record("the first was refused")
            return
        }
        #expect(try await propose() == .conflict(Conflict(.changed, table: "task", id: "t1")))
        try await store.update(through: proposer, at: start) { $0.delete(ClusterTask.self, "t1") }
        #expect(try await propose() == .conflict(Conflict(.missing, table: "task", id: "t1")))
    }

    /// Managers of earlier versions get whole tasks.
    @Test func itIsProposedOnceEveryManagerKnowsIt() async throws {
        final class Listening: Proposer {
            let inner: LocalProposer
            let kinds = Mutex<[String]>([])

            init(_ store: Store) { inner = LocalProposer(store) }

            func propose(_ command: [UInt8]) async throws -> [UInt8] {
                let kind = try Command(decoding: command).kind
                kinds.withLock { $0.append(kind) }
                return try await inner.propose(command)
            }
        }
        let store = Store()
        let listening = Listening(store)
        let level = Mutex(CommandLevel.taskProgress - 1)
        let proposer = LevelledProposer(listening, schema: .cluster) { (level.withLock { $0 }, ["host2"]) }
        try await store.update(through: proposer, at: start) { try $0.put(Self.task()) }
        try await store.update(through: proposer, at: start) { try $0.put(Self.changed(Self.task())) }
        level.withLock { $0 = CommandLevel.taskProgress }
        proposer.reconsider()
        try await store.update(through: proposer, at: start) { try $0.put(Self.task()) }
        #expect(listening.kinds.withLock { $0 } == ["objects", "objects", "objects-2"])
        #expect(store.snapshot.get(ClusterTask.self, "t1")?.status.state == .new)
        // Also where somebody did not ask before.
        level.withLock { $0 = CommandLevel.taskProgress - 1 }
        proposer.reconsider()
        var transaction = Transaction(store.snapshot, at: start)
        try transaction.put(Self.changed(Self.task()))
        let command = try #require(try transaction.commands().first)
        await #expect(throws: StoreError.self) { try await proposer.propose(command.encoded) }
        #expect(store.revision == 3)
    }

    @Test func garbageIsRefused() async throws {
        let store = Store()
        let proposer = LocalProposer(store)
        try await store.update(through: proposer, at: start) {
            try $0.put(Self.task())
            try $0.put(makeService("s", name: "web"))
        }
        let before = store.digest
        func apply(_ write: ObjectsCommand.Write) throws {
            _ = try store.apply(
                index: store.applied.index + 1, term: 1, command: ObjectsCommand.command([write]).encoded)
        }
        let valid = try ObjectCoding.encode(
            try #require(TaskProgress(from: Self.task(), to: Self.changed(Self.task()))))
        for length in 0..<valid.count {
            #expect(throws: StoreError.self) {
                try apply(.init(table: "task", id: "t1", expected: 1, progress: Array(valid[..<length])))
            }
        }
        // Tasks alone are written so, and only by the kind that has it.
        #expect(throws: StoreError.self) {
            try apply(.init(table: "service", id: "s", expected: 1, progress: valid))
        }
        let write = ObjectsCommand.Write(table: "task", id: "t1", expected: 1, progress: valid)
        let disguised = Command(kind: "objects", payload: Array(ObjectsCommand.command([write]).payload))
        #expect(throws: StoreError.self) {
            try store.apply(index: store.applied.index + 1, term: 1, command: disguised.encoded)
        }
        #expect(store.digest == before)
        try apply(write)
        #expect(store.snapshot.get(ClusterTask.self, "t1")?.status.state == .running)
    }
}
