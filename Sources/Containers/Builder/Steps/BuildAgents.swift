import Platform

/// The SSH agents that a client forwards to `RUN --mount=type=ssh`, by their IDs.
protocol BuildAgents: Sendable {
    func has(_ id: String) async throws -> Bool
    /// Connects a program with an agent until one of them ends.
    func serve(_ program: any ByteStream, by id: String) async
}
