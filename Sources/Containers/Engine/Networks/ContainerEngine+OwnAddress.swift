public import Platform

extension ContainerEngine {
    /// Resolves a name or an IP address as the container would, for a connection to that container inside its network namespace.
    ///
    /// - Returns: nil if it leads anywhere else.
    /// - Throws: `EngineError` if the container does not run, or the name cannot be resolved.
    public func ownAddress(
        _ host: String, of id: String
    ) async throws -> (address: String, namespace: NetworkNamespace)? {
        let dialer = try ContainerDialer(try record(id))
        return try await dialer.ownAddress(host).map { ($0, dialer.namespace) }
    }
}
