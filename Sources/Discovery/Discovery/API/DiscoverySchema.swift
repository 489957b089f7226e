public import Store

/// The parts of a member's store that the discovery API needs.
public enum DiscoverySchema {
    public static let kinds: [any CommandKind] = [
        KeyValueCommand(), KeyValueCommand(.first), TransactionCommand(), TransactionCommand(.first), SessionCommand(),
        SessionCommand.withChecks, SessionCommand.ofTask, CatalogCommand(), CatalogTransactionCommand(),
        EventCommand(),
    ]
    public static let parts: [any StatePart.Type] = [
        KeyValueState.self, SessionState.self, CatalogState.self, EventState.self,
    ]
}
