internal import Platform
public import Store

/// The kind `txn`: operations on keys and changes of the catalog, all or none.
///
/// `format u8, count u16` and each `TransactionOperation`, `count u16` and each condition (`id, isThere u8, row`), then the changes as
/// `CatalogCoding` has them.
public struct CatalogTransactionCommand: CommandKind {
    private static let format: UInt8 = 1
    private static let kind = "txn"

    /// The answer to the proposer. Its first byte is one of these.
    enum Outcome: Sendable, Equatable {
        /// How many of the result's entries are each operation's.
        case result(TransactionResult, counts: [Int])
        /// An entry of the catalog is another than when the transaction was planned: it has to be planned anew.
        case changed
        case refused(String)

        var encoded: [UInt8] {
            var writer = ByteWriter()
            switch self {
            case .changed: writer.integer(UInt8(0))
            case .result(let result, let counts):
                writer.integer(UInt8(1))
                writer.integer(UInt16(clamping: counts.count))
                for count in counts { writer.integer(UInt32(clamping: count)) }
                writer.raw(result.encoded)
            case .refused(let message):
                writer.integer(UInt8(2))
                writer.string(message)
            }
            return writer.bytes
        }

        init(decoding bytes: [UInt8]) throws {
            var reader = ByteReader(bytes[...])
            switch try reader.integer(UInt8.self) {
            case 0: self = .changed
            case 1:
                var counts: [Int] = []
                for _ in 0..<(try reader.integer(UInt16.self)) { counts.append(Int(try reader.integer(UInt32.self))) }
                self = .result(try TransactionResult(decoding: Array(reader.rest)), counts: counts)
            default: self = .refused(try reader.string())
            }
        }
    }

    public let name = Self.kind

    public init() {}

    static func command(_ operations: [TransactionOperation], _ catalog: CatalogTransaction) -> Command {
        var writer = ByteWriter()
        writer.integer(format)
        writer.integer(UInt16(clamping: operations.count))
        for operation in operations { operation.write(to: &writer) }
        writer.integer(UInt16(clamping: catalog.conditions.count))
        for condition in catalog.conditions {
            writer.data(condition.id)
            writer.integer(UInt8(condition.row == nil ? 0 : 1))
            writer.data(condition.row ?? [])
        }
        writer.raw(CatalogCoding.encoded(catalog.changes))
        return Command(kind: kind, payload: writer.bytes)
    }

    /// A transaction may write as much as it deletes.
    public func mayUseReserve(_ payload: ArraySlice<UInt8>) -> Bool { false }

    /// - Returns: an encoded `Outcome`.
    public func apply(_ payload: ArraySlice<UInt8>, to state: inout AppliedChanges) throws -> [UInt8] {
        var reader = ByteReader(payload)
        guard try reader.integer(UInt8.self) == Self.format else {
            throw StoreError(.unknownKind, "a transaction has an unknown format")
        }
        var operations: [TransactionOperation] = []
        for _ in 0..<(try reader.integer(UInt16.self)) { operations.append(try TransactionOperation(from: &reader)) }
        var catalog = state.part(CatalogState.self)
        var isChanged = false
        for _ in 0..<(try reader.integer(UInt16.self)) {
            let place = CatalogState.place(ofRow: try reader.data())
            let isThere = try reader.integer(UInt8.self) == 1
            let row = try reader.data()
            isChanged = isChanged || place.flatMap { catalog.row(at: $0) } != (isThere ? row : nil)
        }
        let changes = try CatalogCoding.changes(from: reader.rest)
        func refuse(_ outcome: Outcome) -> [UInt8] {
            state.keepRevision()
            return outcome.encoded
        }
        if isChanged { return refuse(.changed) }
        // On copies: where one operation fails, nothing was done.
        var run = TransactionRun(
            KeyValueTransaction(keys: state.part(), revision: state.revision), state.part(SessionState.self))
        run.run(operations)
        let outcome = Outcome.result(run.result, counts: run.counts)
        guard run.result.failures.isEmpty else { return refuse(outcome) }
        var writes: [RowWrite] = []
        do throws(CatalogState.Refusal) {
            for change in changes { writes += try catalog.apply(change) }
        } catch {
            return refuse(.refused(error.message))
        }
        let changesKeys = run.finish(&state)
        if !writes.isEmpty { state.put(catalog, writes: writes) } else if !changesKeys { state.keepRevision() }
        return outcome.encoded
    }
}
