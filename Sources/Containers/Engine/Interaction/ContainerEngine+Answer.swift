import Curl
public import Model
import Platform

extension ContainerEngine {
    /// Sends a route's request to a container, from its own network namespace, and returns the status of the answer.
    ///
    /// - Parameter address: `IP:PORT`, as the proxy would connect to it.
    /// - Returns: nil if no answer has come within the limit.
    public func answer(of id: String, to check: TaskRouting.Check, at address: String, within limit: Duration) async
        -> Int?
    {
        guard let path = try? record(id).specification.network.namespacePath,
            let url = WebAddress("\(check.upstream == .https ? "https" : "http")://\(check.host)\(check.path)")
        else { return nil }
        var request = TransferRequest(address: url)
        request.headers = [("X-Forwarded-Proto", check.isSecure ? "https" : "http")]
        request.namespace = NetworkNamespace.open(path)
        request.route = address
        request.usesHTTP2 = check.upstream == .h2c
        request.sharesConnections = false
        request.timeout = limit
        // Servers log an error if a client leaves in the middle of a page. A stream may never end.
        request.limit = 1 << 20
        request.acceptsPart = true
        // The proxy does not verify the certificates of tasks either.
        var settings = TransferSettings()
        settings.verifies = false
        return try? await TransferPool().send(request, settings).status
    }
}
