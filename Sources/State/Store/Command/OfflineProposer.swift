/// Applies each command at once, to a store that is not part of a Raft group.
public actor OfflineProposer: Proposer {
    private let store: Store

    /// Nothing else may apply commands to the store.
    public init(_ store: Store) { self.store = store }

    /// Applies the command as the entry after the store's last one.
    public func propose(_ command: [UInt8]) throws -> [UInt8] {
        let last = store.applied
        return try store.apply(index: last.index + 1, term: max(last.term, 1), command: command)
    }
}
