import FoundationEssentials
import Model
import Platform

/// The node's containers as they survive a restart of the daemon.
///
/// SQLite with `synchronous=NORMAL`: a commit waits for no disk, and a power failure that takes the last ones takes the
/// containers as well. A full disk holds up no container either: what cannot be written is tried again with the next write, and after
/// a restart the runtime says what runs.
final class ContainerStore {
    private static let schemaVersion = 2

    private let database: SQLiteDatabase
    private let put: SQLiteStatement
    private let drop: SQLiteStatement
    /// Records that did not fit on the disk yet, by container ID; nil for a removed one.
    private var waiting: [String: ContainerRecord?] = [:]
    private let log = Logger("containers")

    /// Opens the database, or makes an empty one. A damaged one is kept beside it.
    static func open(_ path: String) throws -> ContainerStore {
        try SQLiteDatabase.replacingDamaged(path) {
            let store = try ContainerStore(path: path)
            _ = try store.all()
            return store
        }
    }

    init(path: String) throws {
        database = try SQLiteDatabase(path)
        let version = try database.userVersion()
        guard version <= Self.schemaVersion else {
            throw EngineError(
                .unsupported, "\(path) was written by a newer version of clusterd (schema \(version)). Upgrade this one"
            )
        }
        // Nothing is written where nothing is to be changed: the disk may be full.
        if version == 0 {
            try database.execute("CREATE TABLE IF NOT EXISTS containers (id TEXT PRIMARY KEY, record BLOB NOT NULL)")
        }
        put = try database.prepare("INSERT OR REPLACE INTO containers (id, record) VALUES (?, ?)")
        drop = try database.prepare("DELETE FROM containers WHERE id = ?")
        guard version < Self.schemaVersion else { return }
        try database.transaction {
            if version == 1 { try rewriteFirstSchema() }
            try database.setUserVersion(Self.schemaVersion)
        }
    }

    /// Schema 1 had the specification as the cluster's `ContainerSpec`.
    private func rewriteFirstSchema() throws {
        let records = try database.prepare("SELECT record FROM containers ORDER BY id").rows { row in
            try JSON.decode(FirstContainerRecord.self, from: row.blob(0))
        }
        for record in records { try write(record.current, of: record.current.id) }
    }

    /// All containers but those whose record is damaged: they are taken for strays.
    func all() throws -> [ContainerRecord] {
        try database.prepare("SELECT id, record FROM containers ORDER BY id").rows { row -> ContainerRecord? in
            do {
                var stored = try JSON.decode(StoredContainer.self, from: row.blob(1))
                if stored.exit?.error.map(Migration.isLostContainer) == true { stored.exit?.isLost = true }
                return stored.record
            } catch {
                log.error(
                    "the record of a container is damaged, removing the container",
                    ["container": row.text(0), "file": database.path, "error": "\(error)"])
                return nil
            }
        }.compactMap { $0 }
    }

    func save(_ record: ContainerRecord) throws { try keep(record, of: record.id) }

    func remove(_ id: String) throws { try keep(nil, of: id) }

    private func keep(_ record: ContainerRecord?, of id: String) throws {
        let wasWaiting = !waiting.isEmpty
        waiting.updateValue(record, forKey: id)
        do {
            for (id, record) in waiting {
                try write(record, of: id)
                waiting.removeValue(forKey: id)
            }
        } catch let error as SQLiteError where error.isFull {
            if !wasWaiting {
                log.error(
                    "the disk is full, the state of containers is not saved until there is space",
                    ["file": database.path])
            }
        }
    }

    private func write(_ record: ContainerRecord?, of id: String) throws {
        if let record {
            try put.run([.text(id), .blob(try JSON.encode(StoredContainer(record)))])
        } else {
            try drop.run([.text(id)])
        }
    }
}
