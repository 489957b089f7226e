import Platform

/// The ID of this installation in `/info` and in its control groups, whatever cluster it is in. It is made once for a
/// data directory.
enum EngineID {
    /// Nil if the directory has none, or a damaged one.
    static func existing(in dataDirectory: String) -> String? {
        guard Files.exists(dataDirectory + "/engine-id") else { return nil }
        return try? of(dataDirectory)
    }

    static func of(_ dataDirectory: String) throws -> String {
        let path = dataDirectory + "/engine-id"
        guard Files.exists(path) else {
            let id = Identifier.random()
            try Files.replace(path, with: Array(id.utf8))
            return id
        }
        let text = try Files.readText(path, limit: 64).prefix { !$0.isWhitespace }
        guard !text.isEmpty, text.utf8.allSatisfy({ $0.isDigit || $0.isLowercaseLetter }) else {
            throw ConfigurationError("\(path) is corrupt: it must contain letters and digits. Restore or remove it")
        }
        return String(text)
    }
}
