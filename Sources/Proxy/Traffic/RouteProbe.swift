import Channels
import Curl
public import Model
import Platform

/// A request that a node sends through a proxy for the leader, to find out whether a route answers.
public struct RouteProbe: Codable, Sendable, Equatable {
    /// The result of a probe.
    public enum Answer: Codable, Sendable, Equatable {
        case status(Int)
        /// No connection came about, or the answer did not begin in time.
        case silence
        /// The proxy responded, but its certificate is not among `RouteProbe.fingerprints`.
        case wrongCertificate(status: Int)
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
    /// The SHA-256 fingerprints of the certificates that the proxy may serve; nil for any.
    public var fingerprints: [String]?

    public init(url: String, address: String, key: String?, timeout: Duration) {
        self.url = url
        self.address = address
        self.key = key
        timeoutMilliseconds = Int(timeout / .milliseconds(1))
    }

    /// The fingerprints of the table's certificates for a route: that of its host, and that of a wildcard which covers it.
    ///
    /// - Returns: nil if the route has no TLS or no certificate yet, or if its host is an IP address, for which clients send no server name.
    public static func fingerprints(of route: WebRoute, in table: ProxyTable) -> [String]? {
        guard route.tls != .off, IPv4Address(route.host.text) == nil else { return nil }
        let hosts: [RouteHost] = [route.host, route.host.wildcard].compactMap(\.self)
        let all: [String] = hosts.compactMap { fingerprint(of: table.certificates[$0.text]?.bytes) }
        return all.isEmpty ? nil : all
    }

    private static func fingerprint(of pem: [UInt8]?) -> String? {
        pem.flatMap { try? Certificate(pem: $0) }.map { Digest.hex($0.digest) }
    }

    /// Sends a GET, and follows no redirect. It does not verify the certificate's chain or dates, which have alerts of their own.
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
        request.recordsCertificate = fingerprints != nil
        var settings = TransferSettings()
        settings.verifies = false
        let response: TransferResponse
        do { response = try await TransferPool().send(request, settings) } catch is TransferError { return .silence }
        guard let fingerprints, let served = Self.fingerprint(of: response.certificate), !fingerprints.contains(served)
        else { return .status(response.status) }
        return .wrongCertificate(status: response.status)
    }
}
