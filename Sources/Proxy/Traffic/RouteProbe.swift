import Curl
import Platform

/// A request that a node sends through a proxy for the leader, to find out whether a route answers.
public struct RouteProbe: Codable, Sendable, Equatable {
    /// The result of a probe.
    public enum Answer: Codable, Sendable, Equatable {
        case status(Int)
        /// No connection came about, or the answer did not begin in time.
        case silence
    }

    /// The path at which a node takes a probe from the leader.
    public static let path = "/proxy/probe"
    /// The header with `ProxyListeners.probeKey`.
    static let keyField = "X-Martlet-Probe"
    /// The part of a page that is read. Servers log an error if a client leaves in the middle of one, but a stream never ends.
    private static let bodyBytes = 256 << 10

    public var url: String
    /// The proxy, as `IP:PORT`.
    public var address: String
    public var key: String?
    public var timeoutMilliseconds: Int

    public init(url: String, address: String, key: String?, timeout: Duration) {
        self.url = url
        self.address = address
        self.key = key
        timeoutMilliseconds = Int(timeout / .milliseconds(1))
    }

    /// Sends a GET, and follows no redirect. It accepts any certificate, because certificates have alerts of their own.
    ///
    /// - Throws: `ProxyError` for an invalid URL, or `CancellationError`.
    public func send() async throws -> Answer {
        guard let target = WebAddress(url) else { throw ProxyError("the URL of the probe is invalid") }
        var request = TransferRequest(address: target)
        request.headers = [("User-Agent", "martlet-probe")] + (key.map { [(Self.keyField, $0)] } ?? [])
        request.route = address
        request.sharesConnections = false
        request.timeout = .milliseconds(timeoutMilliseconds)
        request.limit = Self.bodyBytes
        request.acceptsPart = true
        var settings = TransferSettings()
        settings.verifies = false
        do { return .status(try await TransferPool().send(request, settings).status) } catch is TransferError {
            return .silence
        }
    }
}
