import CLinux
import Glibc
import Platform
import TestSupport
import Testing

@Suite struct SQLiteTests {
    @Test func valuesThereAndBack() throws {
        let folder = try TemporaryDirectory()
        let values: [SQLiteValue] = [
            .null, .integer(Int64.min), .real(0.5), .text(""), .text("größe\0x"), .blob([]), .blob([0, 255]), 7, "x",
            nil,
        ]
        do {
            let database = try SQLiteDatabase(folder.file("db"))
            try database.execute("CREATE TABLE t (id INTEGER PRIMARY KEY, v)")
            let insert = try database.prepare("INSERT INTO t (v) VALUES (?)")
            for value in values { try insert.run([value]) }
            #expect(database.changes == 1)
            try database.setUserVersion(3)
        }
        let database = try SQLiteDatabase(folder.file("db"), isReadOnly: true)
        #expect(try database.prepare("SELECT v FROM t ORDER BY id").rows { $0.value(0) } == values)
        #expect(try database.userVersion() == 3)
        #expect(throws: SQLiteError.self) { try database.execute("DELETE FROM t") }
    }

    /// They hold the environment of containers, and their folder is open to all.
    @Test func onlyTheOwnerReadsADatabase() throws {
        let folder = try TemporaryDirectory()
        let path = folder.file("db")
        func modes() -> [mode_t] {
            ["", "-wal", "-shm"].map { suffix in
                var status = stat()
                return stat(path + suffix, &status) == 0 ? status.st_mode & 0o777 : 0
            }
        }
        let first = try SQLiteDatabase(path)
        try first.execute("CREATE TABLE t (v)")
        #expect(modes() == [0o600, 0o600, 0o600])
        // As earlier versions left them.
        for suffix in ["", "-wal", "-shm"] { #expect(chmod(path + suffix, 0o644) == 0) }
        let second = try SQLiteDatabase(path)
        #expect(modes() == [0o600, 0o600, 0o600])
        try second.execute("INSERT INTO t VALUES (1)")
        withExtendedLifetime(first) {}
    }

    @Test func transactionsHoldOrAreUndone() throws {
        struct Refusal: Error {}
        let folder = try TemporaryDirectory()
        let database = try SQLiteDatabase(folder.file("db"), synchronous: .full)
        try database.execute("CREATE TABLE t (id INTEGER PRIMARY KEY)")
        try database.transaction { try database.execute("INSERT INTO t VALUES (1)") }
        #expect(throws: Refusal.self) {
            try database.transaction {
                try database.execute("INSERT INTO t VALUES (2)")
                throw Refusal()
            }
        }
        let count = try database.prepare("SELECT count(*) FROM t").firstRow { $0.integer(0) }
        #expect(count == 1)
        let other = try SQLiteDatabase(folder.file("db"), busyTimeout: .milliseconds(10))
        let busy = #expect(throws: SQLiteError.self) {
            try database.transaction { try other.transaction {} }
        }
        #expect(busy?.isBusy == true)
        try database.checkpoint()
    }

    @Test func boundsAndErrors() throws {
        let database = try SQLiteDatabase(":memory:", valueLimit: 1000)
        #expect(throws: SQLiteError.self) { try database.prepare("SELEC 1") }
        let echo = try database.prepare("SELECT ?")
        #expect(throws: SQLiteError.self) { try echo.run([.blob([UInt8](repeating: 0, count: 1001))]) }
        #expect(throws: SQLiteError.self) { try echo.bind(2, .null) }
        #expect(try echo.firstRow([.text("a")]) { $0.text(0) } == "a")
        #expect(throws: SQLiteError.self) { _ = try SQLiteDatabase("/nowhere/db") }
    }

    @Test(.enabled(if: Probe.isRoot, "needs root, to mount a small disk"))
    func aDatabaseOnAFullDiskCanBeReadAndSaysThatItIsFull() throws {
        let folder = try TemporaryDirectory()
        let disk = folder.file("disk")
        try Files.createDirectories(disk)
        try checked(cl_mount("tmpfs", disk, "tmpfs", 0, "size=256k"), "mount", disk)
        defer { try? Mounts.detach(disk) }
        do {
            let database = try SQLiteDatabase(disk + "/db")
            try database.execute("CREATE TABLE t (v); INSERT INTO t VALUES (7)")
        }
        var isFull = false
        while !isFull {
            do { try Files.append(disk + "/ballast", [UInt8](repeating: 1, count: 4096)) } catch { isFull = true }
        }
        let database = try SQLiteDatabase(disk + "/db")
        #expect(try database.prepare("SELECT v FROM t").firstRow { $0.integer(0) } == 7)
        let error = #expect(throws: SQLiteError.self) { try database.execute("INSERT INTO t VALUES (8)") }
        #expect(error?.isFull == true)
        // A removed file would keep its space while the new child process of another test has its descriptor.
        try checked(truncate(disk + "/ballast", 0), "truncate")
        try database.execute("INSERT INTO t VALUES (8)")
    }

    @Test func aDamagedDatabaseIsKeptAndReplaced() throws {
        let folder = try TemporaryDirectory()
        let path = folder.file("db")
        func open() throws -> Int64? {
            try SQLiteDatabase.replacingDamaged(path) {
                let database = try SQLiteDatabase(path)
                try database.execute("CREATE TABLE IF NOT EXISTS t (v)")
                return try database.prepare("SELECT count(*) FROM t").firstRow { $0.integer(0) }
            }
        }
        #expect(try open() == 0)
        try SQLiteDatabase(path).execute("INSERT INTO t VALUES (1)")
        #expect(try open() == 1)
        let damaged = randomBytes(9000)
        try Files.write(path, damaged)
        #expect(try open() == 0)
        #expect(try Files.read(path + ".damaged") == damaged)
    }

    @Test func aFileThatIsNoDatabase() throws {
        let folder = try TemporaryDirectory()
        try Files.write(folder.file("db"), randomBytes(8192))
        let error = #expect(throws: SQLiteError.self) { _ = try SQLiteDatabase(folder.file("db")) }
        #expect(error?.isCorrupt == true)
    }
}
