internal import Platform
public import Store

/// The kind `catalog`: changes of what is registered, all of them or none. The payload is as `CatalogCoding` has it.
public struct CatalogCommand: CommandKind {
    public let name = "catalog"

    public init() {}

    static func command(_ changes: [CatalogChange]) -> Command {
        Command(kind: "catalog", payload: CatalogCoding.encoded(changes))
    }

    /// Removals free space, and so may use what is kept for a full disk.
    public func mayUseReserve(_ payload: ArraySlice<UInt8>) -> Bool {
        guard let changes = try? CatalogCoding.changes(from: payload) else { return false }
        return !changes.contains { if case .put = $0 { true } else { false } }
    }

    /// - Returns: nothing, or why none of the changes was made, as UTF-8.
    public func apply(_ payload: ArraySlice<UInt8>, to state: inout AppliedChanges) throws -> [UInt8] {
        let changes = try CatalogCoding.changes(from: payload)
        // A copy, so that a refusal leaves the state as it is.
        var catalog = state.part(CatalogState.self)
        var writes: [RowWrite] = []
        do throws(CatalogState.Refusal) {
            for change in changes { writes += try catalog.apply(change) }
        } catch {
            state.keepRevision()
            return Array(error.message.utf8)
        }
        if writes.isEmpty { state.keepRevision() } else { state.put(catalog, writes: writes) }
        return []
    }
}
