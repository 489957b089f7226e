extension SQLiteDatabase {
    /// Opens a database whose content can be made again. A damaged one is moved to `PATH.damaged`, and `open` is called once more, for
    /// an empty one.
    ///
    /// - Parameter open: reads what it needs, so that damage is found here.
    public static func replacingDamaged<Store>(_ path: String, open: () throws -> Store) throws -> Store {
        do { return try open() } catch let error as SQLiteError where error.isCorrupt {
            Logger("sqlite").error(
                "a database is damaged, starting with an empty one",
                ["file": path, "kept": path + ".damaged", "error": "\(error)"])
            for suffix in ["-wal", "-shm"] { try Files.unlink(path + suffix) }
            try Files.rename(path, to: path + ".damaged")
            return try open()
        }
    }
}
