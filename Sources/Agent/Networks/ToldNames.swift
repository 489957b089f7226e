import DNS
import Platform

/// What the resolver was told last. It is told nothing twice, and nothing older than what it knows.
actor ToldNames {
    private var networks: [NetworkNames]?
    /// Revision of the newest names that came.
    private var newest: UInt64 = 0
    private let turns = Gate(width: 1)

    /// Has `send` tell these names, unless they are known or newer ones have come. An attempt to repeat an older state may overlap that of
    /// a newer one.
    func tell(_ names: NameState, by send: @Sendable (NameState) async throws -> Void) async throws {
        newest = max(newest, names.revision)
        await turns.enter()
        defer { turns.leave() }
        guard names.revision == newest, names.networks != networks else { return }
        networks = nil
        try await send(names)
        if names.revision == newest { networks = names.networks }
    }

    /// Takes whatever names come next.
    func beginAnew() { (networks, newest) = (nil, 0) }
}
