internal import CSQLite
internal import Glibc

/// A failure of SQLite: its extended result code, its message and what was to be done.
public struct SQLiteError: Error, Sendable, Hashable, CustomStringConvertible {
    /// The extended result code (SQLITE_BUSY is 5, SQLITE_FULL 13, SQLITE_CORRUPT 11 in the low byte).
    public let code: Int32
    public let message: String
    /// The statement or path.
    public let subject: String

    /// The disk, or a quota, is full. Without space for the file `-shm` SQLite says SQLITE_IOERR_SHMSIZE.
    public var isFull: Bool { code & 0xff == SQLITE_FULL || code == SQLITE_IOERR | 19 << 8 }
    /// Another connection holds a lock that was not released in time.
    public var isBusy: Bool { code & 0xff == SQLITE_BUSY }
    /// The file is not a sound database.
    public var isCorrupt: Bool { code & 0xff == SQLITE_CORRUPT || code & 0xff == SQLITE_NOTADB }

    public var description: String { "sqlite \(code): \(message): \(subject)" }
}

/// One connection to a SQLite database in WAL mode; used by one thread at a time (the type is not Sendable).
public final class SQLiteDatabase {
    /// The durability of a commit.
    public enum Synchronous: String, Sendable {
        /// After a power failure the last commits may be gone, never half of one.
        case normal = "NORMAL"
        /// A commit is durable when it returns.
        case full = "FULL"
    }

    /// The longest text or blob, where the caller names no other bound.
    public static let valueLimit = 64 << 20

    public let path: String
    let connection: OpaquePointer

    /// Opens or makes the database.
    /// - Parameters:
    ///   - path: the file, or `:memory:`.
    ///   - busyTimeout: how long to wait for another connection's lock.
    ///   - valueLimit: the longest text or blob in bytes, at most 1,000,000,000.
    ///   - pageSize: of a database that is made, in bytes, a power of two up to 65,536; nil leaves it to SQLite (4,096).
    public init(
        _ path: String, synchronous: Synchronous = .normal, isReadOnly: Bool = false,
        busyTimeout: Duration = .seconds(5), valueLimit: Int = SQLiteDatabase.valueLimit,
        pageSize: Int? = nil
    ) throws(SQLiteError) {
        self.path = path
        var settings = ["PRAGMA foreign_keys = ON"]
        if !isReadOnly {
            if let pageSize { settings.append("PRAGMA page_size = \(pageSize)") }
            settings += ["PRAGMA journal_mode = WAL", "PRAGMA synchronous = \(synchronous.rawValue)"]
            if path != ":memory:" { Self.keepPrivate(path) }
        }
        let flags = isReadOnly ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
        let open = { (settings: [String]) throws(SQLiteError) in
            try Self.connect(path, flags, busyTimeout, valueLimit, settings)
        }
        // A single connection keeps the index of the WAL in memory, and needs no disk space for it.
        let alone = ["PRAGMA locking_mode = EXCLUSIVE"] + settings
        do { connection = try open(Self.hasSmallBlocks(path) ? alone : settings) } catch {
            guard error.isFull else { throw error }
            connection = try open(alone)
        }
    }

    /// SQLite reserves one block in every 4,096 bytes of a mapped file. With smaller blocks, a full disk ends the process with SIGBUS.
    private static func hasSmallBlocks(_ path: String) -> Bool {
        var status = statvfs()
        return statvfs(path, &status) == 0 && status.f_frsize < 4_096
    }

    /// Has only the owner read the database: SQLite would make it as the umask says, and let every user see what is in it. Files that
    /// SQLite makes beside it get its mode.
    private static func keepPrivate(_ path: String) {
        // A file that is there is not opened: closing it would end the locks that this process has on it (fcntl(2)).
        let made = Glibc.open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        if made >= 0 {
            _ = Glibc.close(made)
        } else {
            for suffix in ["", "-wal", "-shm"] { _ = chmod(path + suffix, 0o600) }
        }
    }

    private static func connect(
        _ path: String, _ flags: Int32, _ busyTimeout: Duration, _ valueLimit: Int, _ settings: [String]
    ) throws(SQLiteError) -> OpaquePointer {
        var handle: OpaquePointer?
        var result = sqlite3_open_v2(path, &handle, flags | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, nil)
        var subject = path
        if result == SQLITE_OK, let handle {
            sqlite3_busy_timeout(handle, Int32(clamping: busyTimeout.nanoseconds / 1_000_000))
            sqlite3_limit(handle, SQLITE_LIMIT_LENGTH, Int32(clamping: valueLimit))
            for setting in settings where result == SQLITE_OK {
                result = sqlite3_exec(handle, setting, nil, nil, nil)
                subject = "\(path): \(setting)"
            }
            if result == SQLITE_OK { return handle }
        }
        let message = handle.map { String(cString: sqlite3_errmsg($0)) } ?? String(cString: sqlite3_errstr(result))
        sqlite3_close_v2(handle)
        throw SQLiteError(code: result, message: message, subject: subject)
    }

    deinit { sqlite3_close_v2(connection) }

    /// Runs one or several statements without results.
    public func execute(_ sql: String) throws(SQLiteError) {
        let result = sqlite3_exec(connection, sql, nil, nil, nil)
        if result != SQLITE_OK { throw error(result, sql) }
    }

    /// Compiles a statement, to be run many times.
    public func prepare(_ sql: String) throws(SQLiteError) -> SQLiteStatement {
        var handle: OpaquePointer?
        let result = sqlite3_prepare_v3(connection, sql, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &handle, nil)
        guard result == SQLITE_OK, let handle else { throw error(result, sql) }
        return SQLiteStatement(handle, database: self, sql: sql)
    }

    /// Runs the body in a transaction that takes the write lock at once; it is undone where the body throws.
    public func transaction<T>(_ body: () throws -> T) throws -> T {
        try execute("BEGIN IMMEDIATE")
        do {
            let value = try body()
            try execute("COMMIT")
            return value
        } catch {
            // A failure such as a full disk may have rolled back already.
            if sqlite3_get_autocommit(connection) == 0 { try? execute("ROLLBACK") }
            throw error
        }
    }

    /// The rows that the last insert, update or delete has changed.
    public var changes: Int { Int(sqlite3_changes(connection)) }

    /// The schema version that the application keeps in the file (PRAGMA user_version).
    public func userVersion() throws(SQLiteError) -> Int {
        try prepare("PRAGMA user_version").firstRow { Int($0.integer(0)) } ?? 0
    }

    /// Sets the schema version; can be part of a transaction.
    public func setUserVersion(_ version: Int) throws(SQLiteError) {
        try execute("PRAGMA user_version = \(version)")
    }

    /// Moves the WAL into the file, as far as readers let it.
    public func checkpoint() throws(SQLiteError) {
        let result = sqlite3_wal_checkpoint_v2(connection, nil, SQLITE_CHECKPOINT_PASSIVE, nil, nil)
        if result != SQLITE_OK { throw error(result, "wal_checkpoint") }
    }

    func error(_ code: Int32, _ subject: String) -> SQLiteError {
        SQLiteError(code: code, message: String(cString: sqlite3_errmsg(connection)), subject: subject)
    }
}
