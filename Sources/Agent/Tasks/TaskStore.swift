import Engine
import FoundationEssentials
import Model
import Platform

/// The node's assignments and what was last reported of them: with it a node goes on without managers. What is lost of it they send
/// again.
final class TaskStore {
    private static let schemaVersion = 1
    private static let prefix = "tasks-"
    private static let suffix = ".db"

    /// Bytes of changes that are kept beside a network state, unless the state is larger itself.
    private static let leastJournal = 64 << 10

    private let database: SQLiteDatabase
    private let put: SQLiteStatement
    private let putStatus: SQLiteStatement
    private let drop: SQLiteStatement
    /// How many bytes of changes may still be added before the network state is written as a whole; nil if it must be.
    private var journalRoom: Int?
    /// As they were saved: a status changes often, and the task may be large.
    private var tasks: [String: ClusterTask] = [:]
    private let log = Logger("agent")

    /// Opens the database, or makes an empty one. A damaged one is kept beside it.
    static func open(_ path: String) throws -> TaskStore {
        try SQLiteDatabase.replacingDamaged(path) {
            let store = try TaskStore(path: path)
            _ = try store.all()
            return store
        }
    }

    static func path(of nodeID: String, in dataDirectory: String) -> String {
        "\(dataDirectory)/\(prefix)\(nodeID)\(suffix)"
    }

    /// The node whose records a file holds, be it the database or one that SQLite keeps beside it; nil for other files.
    static func nodeID(ofFile name: String) -> String? {
        guard name.hasPrefix(prefix), let end = name.lastIndex(byte: ".") else { return nil }
        let kind = name[end...]
        guard ["", "-wal", "-shm", "-journal"].contains(where: { kind == suffix + $0 }) else { return nil }
        return String(name[..<end].dropFirst(prefix.count))
    }

    init(path: String) throws {
        database = try SQLiteDatabase(path)
        let version = try database.userVersion()
        guard version <= Self.schemaVersion else {
            throw EngineError(
                .unsupported, "\(path) was written by a newer version of clusterd (schema \(version)). Upgrade this one"
            )
        }
        // This writes nothing if the tables exist: the disk may be full.
        try database.execute(
            """
            CREATE TABLE IF NOT EXISTS tasks (id TEXT PRIMARY KEY, task BLOB NOT NULL, status BLOB NOT NULL);
            CREATE TABLE IF NOT EXISTS networks (id INTEGER PRIMARY KEY CHECK (id = 0), state BLOB NOT NULL);
            CREATE TABLE IF NOT EXISTS network_changes (id INTEGER PRIMARY KEY, changes BLOB NOT NULL);
            """)
        if version < Self.schemaVersion { try database.setUserVersion(Self.schemaVersion) }
        put = try database.prepare("INSERT OR REPLACE INTO tasks (id, task, status) VALUES (?, ?, ?)")
        putStatus = try database.prepare("UPDATE tasks SET status = ? WHERE id = ?")
        drop = try database.prepare("DELETE FROM tasks WHERE id = ?")
    }

    func all() throws -> [(task: ClusterTask, status: TaskStatus)] {
        return try database.prepare("SELECT task, status, id FROM tasks ORDER BY id")
            .rows { row -> (task: ClusterTask, status: TaskStatus)? in
                do {
                    let status = try JSON.decode(TaskStatus.self, from: row.blob(1))
                    return (
                        try JSON.decode(ClusterTask.self, from: row.blob(0)), Migration.withReasons(status) ?? status
                    )
                } catch {
                    log.error(
                        "the record of a task is damaged",
                        ["task": row.text(2), "file": database.path, "error": "\(error)"])
                    return nil
                }
            }
            .compactMap { $0 }
    }

    func save(_ machine: TaskStateMachine) throws {
        let task = machine.task
        let status = try JSON.encode(machine.status)
        if tasks[task.id] == task { return try putStatus.run([.blob(status), .text(task.id)]) }
        tasks[task.id] = nil
        try put.run([.text(task.id), .blob(try JSON.encode(task)), .blob(status)])
        tasks[task.id] = task
    }

    func remove(_ taskID: String) throws {
        tasks[taskID] = nil
        try drop.run([.text(taskID)])
    }

    /// The `MachineMarks` of the machine that last had a session. Throws if none were saved.
    func machineMarks() throws -> [String] {
        try database.prepare("SELECT mark FROM machine ORDER BY mark").rows { $0.text(0) }
    }

    /// Writes nothing if they are the same: the disk may be full.
    func save(machineMarks marks: [String]) throws {
        guard marks.sorted() != (try? machineMarks()) ?? [] else { return }
        try database.transaction {
            try database.execute("CREATE TABLE IF NOT EXISTS machine (mark TEXT NOT NULL); DELETE FROM machine")
            for mark in marks { try database.prepare("INSERT INTO machine (mark) VALUES (?)").run([.text(mark)]) }
        }
    }

    /// The state that was saved last, put together from the last whole one and the changes since.
    func networkState() throws -> NetworkState? {
        let bytes = try database.prepare("SELECT state FROM networks").firstRow { $0.blob(0) }
        let whole: NetworkState?
        do { whole = try bytes.map { try JSON.decode(NetworkState.self, from: $0) } } catch {
            log.error("the record of the networks is damaged", ["file": database.path, "error": "\(error)"])
            return nil
        }
        guard var state = whole else { return nil }
        let journal = try database.prepare("SELECT changes FROM network_changes ORDER BY id").rows { $0.blob(0) }
        for bytes in journal {
            // The managers send what is missing.
            guard let changes = try? JSON.decode(NetworkStateChanges.self, from: bytes),
                let next = state.applying(changes)
            else { break }
            state = next
        }
        return state
    }

    /// Saves the state as a whole, or only the changes that led to it from the one that was saved before.
    func save(_ state: NetworkState, after changes: NetworkStateChanges? = nil) throws {
        let room = journalRoom
        // Whatever fails, the next state is written as a whole.
        journalRoom = nil
        if let changes, let room {
            let bytes = try JSON.encode(changes)
            if bytes.count <= room {
                try database.prepare("INSERT INTO network_changes (changes) VALUES (?)").run([.blob(bytes)])
                journalRoom = room - bytes.count
                return
            }
        }
        let bytes = try JSON.encode(state)
        try database.transaction {
            try database.prepare("INSERT OR REPLACE INTO networks (id, state) VALUES (0, ?)").run([.blob(bytes)])
            try database.execute("DELETE FROM network_changes")
        }
        journalRoom = max(bytes.count, Self.leastJournal)
    }
}
