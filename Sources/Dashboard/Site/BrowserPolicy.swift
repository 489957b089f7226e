import HTTP
import Platform

/// Keeps the pages of other sites away from the dashboard, and foreign content out of it.
enum BrowserPolicy {
    private static let loopbackNames: Set<String> = ["127.0.0.1", "localhost", "[::1]"]

    /// Inline styles are allowed for xterm.js, which creates `<style>` elements. They cannot load anything from other hosts.
    private static let contentSecurityPolicy = [
        "default-src 'none'", "script-src 'self'", "style-src 'self' 'unsafe-inline'", "img-src 'self' data:",
        "connect-src 'self'", "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'",
    ].joined(separator: "; ")

    /// - Parameter isLoopbackOnly: refuses other host names, which a foreign site may point at 127.0.0.1 (DNS rebinding). Any port is
    ///   accepted, because ssh may forward another one.
    /// - Throws: `HTTPError` 403.
    static func check(_ request: HTTPRequest, isLoopbackOnly: Bool) throws(HTTPError) {
        let host = (request.headers["Host"] ?? "").lowercased()
        if isLoopbackOnly, !loopbackNames.contains(withoutPort(host)) {
            throw HTTPError(.forbidden, "this dashboard is only served as 127.0.0.1 or localhost")
        }
        for origin in request.headers.values(of: "Origin")
        where !["http://\(host)", "https://\(host)"].contains(origin.lowercased()) {
            throw HTTPError(.forbidden, "pages of \(origin.prefix(200)) may not use this dashboard")
        }
    }

    /// Adds the headers that every answer of the site has.
    static func addHeaders(to response: inout HTTPResponse) {
        response.headers["Content-Security-Policy"] = contentSecurityPolicy
        response.headers["X-Content-Type-Options"] = "nosniff"
        response.headers["Referrer-Policy"] = "same-origin"
        response.headers["Cross-Origin-Opener-Policy"] = "same-origin"
        response.headers["Cross-Origin-Resource-Policy"] = "same-origin"
        if response.headers["Cache-Control"] == nil { response.headers["Cache-Control"] = "no-store" }
    }

    private static func withoutPort(_ host: String) -> String {
        guard let colon = host.lastIndex(byte: ":"), UInt16(host[host.utf8.index(after: colon)...]) != nil else {
            return host
        }
        return String(host[..<colon])
    }
}
