import Platform

/// Recognizes restic's messages about missing or corrupt files in a repository. The exit status does not tell: it is the same for an
/// unreachable target, and is 0 for some damage.
extension Restic {
    private static let damageMessages = [
        // Changed bytes.
        "ciphertext verification failed", "invalid data returned", "nonce is invalid", "wrong data returned",
        "file is too short", "pack size does not match",
        // Blobs, packs and snapshots that are gone.
        "not found in repository", "not found in the index", "not found in the repository index", "Unknown blob",
        "index is not complete", "packs from index missing", "no matching ID found", "is not known; the repository",
    ]
    /// A missing file, as a directory, SFTP, S3 and the gateway report it.
    private static let missingMessages = ["no such file", "does not exist", "(404)"]
    private static let truncatedMessages = [": EOF", ": unexpected EOF", "(416)", "range is not satisfiable"]
    /// A lost connection also ends a read early, but not this often for the same range of one file.
    private static let truncatedReads = 5
    /// restic retries each file for a minute. A read of a snapshot is stopped after this many attempts to load missing files.
    private static let missingReads = 3

    /// Whether a call that has failed has found damage.
    static func isDamage(_ errors: String) -> Bool {
        reportsDamage(errors) || !failedLoads(in: errors, for: missingMessages).isEmpty || hasTruncatedFile(errors)
    }

    /// Whether restic reports damage that its retries have not resolved. A corrupt lock affects no backup.
    static func reportsDamage(_ errors: String) -> Bool {
        errors.lines.contains { line in
            guard !line.mentions(anyOf: ["retrying after", "<lock/"]) else { return false }
            return line.mentions(anyOf: damageMessages)
                || line.mentions(anyOf: ["the repository could be damaged"]) && line.mentions(anyOf: missingMessages)
        }
    }

    /// Whether a running restic is retrying files that it will never be able to read.
    static func retriesInVain(_ errors: String) -> Bool {
        failedLoads(in: errors, for: missingMessages).count >= missingReads || hasTruncatedFile(errors)
    }

    /// Whether a running restic is retrying a lock that was removed after it had listed the locks.
    static func retriesMissingLock(_ errors: String) -> Bool {
        errors.lines.contains {
            $0.hasPrefix(bytes: "Load(<lock/") && $0.mentions(anyOf: ["retrying after"])
                && $0.mentions(anyOf: missingMessages)
        }
    }

    /// Whether restic has ended without success during or after such retries.
    static func wasStoppedAtMissingLock(_ output: ChildProcess.Output) -> Bool {
        !output.status.isSuccess && retriesMissingLock(output.stderrText)
    }

    /// Whether a backup has reported an error without a text. restic 0.14 does that for a corrupt parent snapshot.
    static func hasBlankError(_ errors: String) -> Bool { errors.cut(bytes: #""error":{},"#).after != nil }

    /// The short IDs of the snapshots that `restic snapshots` has left out because it cannot read them.
    static func unreadableSnapshots(in errors: String) -> [String] {
        errors.lines.compactMap { line in
            let id = (line.cut(bytes: "load snapshot ").after ?? "").utf8.prefix(64).prefix(
                while: \.isLowercaseHexDigit)
            return id.isEmpty ? nil : String(decoding: id, as: UTF8.self)
        }
    }

    private static func hasTruncatedFile(_ errors: String) -> Bool {
        Dictionary(grouping: failedLoads(in: errors, for: truncatedMessages)) { $0 }.values.contains {
            $0.count >= truncatedReads
        }
    }

    /// The file and range of each attempt that has failed with one of these messages. An HTTP request without a response does not count.
    private static func failedLoads(in errors: String, for messages: [String]) -> [String] {
        errors.lines.filter { line in
            ["data", "index", "snapshot"].contains { line.hasPrefix(bytes: "Load(<\($0)/") }
                && line.mentions(anyOf: messages) && !line.mentions(anyOf: [#"Get "http"#])
        }.map { String($0.cut(byte: ")").before) }
    }
}

extension Substring {
    fileprivate func mentions(anyOf texts: [String]) -> Bool { texts.contains { cut(bytes: $0).after != nil } }
}
