import Curl
import HTTP
import Platform

/// A check by an HTTP request: 2xx is passing, 429 a warning, all else critical.
enum HTTPProbe {
    private enum Limits {
        /// As Go's client has it.
        static let redirects = 10
    }

    /// Nil for what is no http or https URL.
    static func address(of check: CheckDefinition) -> WebAddress? { parts(of: check.http).address }

    /// Nil for what is no method.
    static func method(of check: CheckDefinition) -> TransferRequest.Method? {
        check.method.isEmpty ? .get : TransferRequest.Method(check.method)
    }

    /// The URL without user and password, and the field that shows them.
    private static func parts(of url: String) -> (address: WebAddress?, authorization: String?) {
        let (scheme, rest) = url.cut(bytes: "://")
        guard let rest else { return (nil, nil) }
        let end = rest.utf8.firstIndex { "/?#".utf8.contains($0) } ?? rest.endIndex
        guard let at = rest[..<end].lastIndex(byte: "@") else { return (WebAddress(url), nil) }
        guard let user = try? PercentCoding.decode(String(rest[..<at])) else { return (nil, nil) }
        return (WebAddress("\(scheme)://\(rest[rest.utf8.index(after: at)...])"), "Basic " + Base64.text(user.utf8))
    }

    static func run(
        _ check: CheckDefinition, _ client: ProbeClient, timeout: Duration, time: any TimeSource
    ) async throws -> CheckResult {
        let (address, authorization) = parts(of: check.http)
        guard let address, let method = method(of: check) else {
            return CheckResult(status: .critical, output: "'\(check.http)' is not an HTTP URL")
        }
        var request = TransferRequest(method: method, address: address)
        if !check.body.isEmpty { request.body = .bytes(Array(check.body.utf8)) }
        request.headers = fields(of: check, authorization)
        request.limit = CheckOutput.limit(of: check)
        request.acceptsPart = true
        let end = time.monotonic + timeout
        var response = try await client.send(request, for: check, timeout: timeout)
        var redirects = 0
        while !check.disablesRedirects, let next = redirected(request, response) {
            redirects += 1
            guard redirects <= Limits.redirects else {
                return CheckResult(status: .critical, output: "stopped after \(Limits.redirects) redirects")
            }
            request = next
            response = try await client.send(request, for: check, timeout: end - time.monotonic)
        }
        let output = CheckOutput.text(response.body, limit: request.limit)
        return CheckResult(
            status: response.isSuccess ? .passing : response.status == 429 ? .warning : .critical,
            output: "HTTP \(method.name) \(address): \(HTTPStatus(response.status)) Output: \(output)")
    }

    private static func fields(
        of check: CheckDefinition, _ authorization: String?
    ) -> [(name: String, value: String)] {
        var fields = check.header.sorted { $0.key < $1.key }.flatMap { name, values in
            values.map { (name: name, value: $0) }
        }
        let defaults = [
            ("User-Agent", "Consul Health Check"), ("Accept", "text/plain, text/*, */*"),
            ("Authorization", authorization ?? ""),
        ]
        for (name, value) in defaults where !value.isEmpty {
            if !fields.contains(where: { $0.name.lowercased() == name.lowercased() }) { fields.append((name, value)) }
        }
        return fields
    }

    private static func redirected(_ request: TransferRequest, _ response: TransferResponse) -> TransferRequest? {
        guard [301, 302, 303, 307, 308].contains(response.status), let location = response["location"],
            let address = request.address.resolving(location)
        else { return nil }
        var next = request
        next.address = address
        if response.status < 307, request.method != .head { (next.method, next.body) = (.get, .none) }
        if !address.hasOrigin(of: request.address) {
            // They were for the first server.
            let secret: Set = ["authorization", "cookie", "host", "www-authenticate"]
            next.headers.removeAll { secret.contains($0.name.lowercased()) }
        }
        return next
    }
}
