internal import Platform
public import Store

/// The kinds `kv-txn` and `kv-txn-2`: several operations on keys, all or none.
///
/// `format u8, count u16`, then each `TransactionOperation`.
public struct TransactionCommand: CommandKind {
    private static let format: UInt8 = 1

    private static let names = (first: "kv-txn", current: "kv-txn-2")

    private let writing: KeyWriting
    public var name: String { writing == .first ? Self.names.first : Self.names.current }

    public init() { self.init(.keepingUnchanged) }

    init(_ writing: KeyWriting) { self.writing = writing }

    static func command(_ operations: [TransactionOperation]) -> Command {
        var writer = ByteWriter()
        writer.integer(format)
        writer.integer(UInt16(clamping: operations.count))
        for operation in operations { operation.write(to: &writer) }
        return Command(kind: names.current, payload: writer.bytes)
    }

    /// A transaction may write as much as it deletes.
    public func mayUseReserve(_ payload: ArraySlice<UInt8>) -> Bool { false }

    /// - Returns: an encoded `TransactionResult`.
    public func apply(_ payload: ArraySlice<UInt8>, to state: inout AppliedChanges) throws -> [UInt8] {
        var reader = ByteReader(payload)
        guard try reader.integer(UInt8.self) == Self.format else {
            throw StoreError(.unknownKind, "a transaction has an unknown format")
        }
        var operations: [TransactionOperation] = []
        for _ in 0..<(try reader.integer(UInt16.self)) { operations.append(try TransactionOperation(from: &reader)) }
        // On a copy: where one operation fails, nothing was done.
        var run = TransactionRun(
            KeyValueTransaction(keys: state.part(), revision: state.revision, writing), state.part(SessionState.self))
        run.run(operations)
        if !run.result.failures.isEmpty || !run.finish(&state) { state.keepRevision() }
        return run.result.encoded
    }
}
