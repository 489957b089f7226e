internal import Model
internal import Platform

/// A backup that was read to its end and found whole.
public struct Backup: Sendable {
    public let header: BackupHeader
    public let snapshot: Snapshot
    public let rows: UInt64
}

/// Reads a backup that comes piece by piece.
public enum BackupReader {
    /// Takes all of it, which may block as `next` does.
    ///
    /// Throws what `next` throws, and `StoreError`: `.malformed` for what is no backup, or is damaged or cut short;
    /// `.unknownKind` for one of a newer version.
    /// - Parameter next: the next piece; an empty one at the end.
    public static func read(_ schema: Schema, from next: @escaping () throws -> [UInt8]) throws -> Backup {
        let source = CheckedPieces(next)
        var reader = PieceReader("the backup") { try source.next() }
        let magic: [UInt8]
        do { magic = try reader.raw(BackupFormat.magic.count) } catch let error as StoreError {
            // Shorter than a digest it is no backup, whatever it begins with.
            throw source.hasMagic ? error : noBackup(isEmpty: source.isEmpty)
        }
        guard magic == BackupFormat.magic else { throw noBackup(isEmpty: false) }
        let version = try reader.integer(UInt32.self)
        let backup: Backup
        do {
            guard version == BackupFormat.version else {
                throw StoreError(.unknownKind, "it has format \(version), this version reads \(BackupFormat.version)")
            }
            backup = try readBody(schema, from: &reader)
            try reader.expectEnd()
        } catch let error as StoreError where error.code == .unknownKind {
            // A bit that flipped may read like something new. Another format may have its digest elsewhere.
            guard try version != BackupFormat.version || source.isWholeOnceRead() else { throw damaged }
            throw StoreError(
                .unknownKind,
                "the backup was made by a newer version of clusterd. Restore it with that version or a newer one",
                cause: error)
        } catch let error as StoreError {
            throw StoreError(
                .malformed, "the backup is corrupt or truncated. Copy it again or use another one", cause: error)
        }
        guard source.isWhole() else { throw damaged }
        return backup
    }

    private static let damaged = StoreError(
        .malformed, "the backup is corrupt: its checksum does not match. Copy it again or use another one")

    private static func readBody(_ schema: Schema, from reader: inout PieceReader) throws -> Backup {
        let cluster = try reader.string(limit: BackupFormat.clusterLimit)
        let created = Timestamp(seconds: try reader.integer())
        var decoder = SnapshotDecoder(schema: schema)
        let state = try decoder.decode(from: &reader)
        return Backup(
            header: BackupHeader(
                clusterID: cluster, revision: state.snapshot.revision, position: state.position, createdAt: created),
            snapshot: state.snapshot, rows: decoder.rows)
    }

    private static func noBackup(isEmpty: Bool) -> StoreError {
        StoreError(
            .malformed,
            isEmpty
                ? "the backup is empty"
                : "this is not a backup of a cluster. Use a file created by 'clusterctl manager backup'")
    }

    /// The pieces of a frame, with a check of the digest at its end.
    private final class CheckedPieces {
        private let source: () throws -> [UInt8]
        private var check = BackupCheck()

        init(_ source: @escaping () throws -> [UInt8]) { self.source = source }

        var isEmpty: Bool { check.size == 0 }

        var hasMagic: Bool { check.hasMagic }

        func next() throws -> [UInt8] {
            while true {
                let piece = try source()
                if piece.isEmpty { return [] }
                let content = check.take(piece)
                if !content.isEmpty { return content }
            }
        }

        func isWhole() -> Bool { check.isWhole() }

        /// The same, whatever is left being read first.
        func isWholeOnceRead() throws -> Bool {
            while case let piece = try source(), !piece.isEmpty { check.take(piece) }
            return check.isWhole()
        }
    }
}
