import CCurl
import Platform
import Synchronization

/// Sends requests through libcurl, each on a thread of its own, and keeps connections for the next ones.
public final class TransferPool: Sendable {
    /// Handles that are kept, with their connections.
    private static let idleLimit = 16

    private let idle = Mutex<[(settings: TransferSettings, handle: CurlHandle)]>([])

    public init() {}

    /// Runs one exchange; redirects are answers.
    ///
    /// - Throws: `TransferError`, what the sink throws, `SystemError` for a file that cannot be read, or `CancellationError`.
    public func send(_ request: TransferRequest, _ settings: TransferSettings) async throws -> TransferResponse {
        try Task.checkCancellation()
        let exchange = Exchange(request)
        let transfer: @Sendable () throws -> TransferResponse = { [self] in
            guard let handle = request.sharesConnections ? take(settings) : CurlHandle() else {
                throw TransferError(reason: .unreachable, description: "libcurl has no memory")
            }
            // Connections were made with these settings: no other server's transfer may use them.
            defer { if request.sharesConnections { keep(handle, settings) } }
            return try exchange.run(on: handle, settings)
        }
        return try await withTaskCancellationHandler {
            guard let namespace = request.namespace else { return try await runOnThread(named: "transfer", transfer) }
            return try await namespace.perform(transfer)
        } onCancel: {
            exchange.cancel()
        }
    }

    private func take(_ settings: TransferSettings) -> CurlHandle? {
        let kept = idle.withLock { idle in
            idle.lastIndex { $0.settings == settings }.map { idle.remove(at: $0).handle }
        }
        return kept ?? CurlHandle()
    }

    private func keep(_ handle: CurlHandle, _ settings: TransferSettings) {
        idle.withLock { if $0.count < Self.idleLimit { $0.append((settings, handle)) } }
    }
}
