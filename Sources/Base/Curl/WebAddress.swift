import CCurl
import Platform

/// An http or https URL in parts, read and resolved by libcurl.
public struct WebAddress: Hashable, Sendable, CustomStringConvertible {
    /// Bytes of an address at most.
    static let limit = 16 << 10

    /// The whole URL.
    public let text: String
    /// "http" or "https".
    public let scheme: String
    /// Lower case; an IPv6 address without its brackets.
    public let host: String
    public let port: Int
    /// Path and query, as they go over the wire.
    public let target: String

    /// Nil for what is no http or https URL, or names a user.
    public init?(_ text: String) { self.init([text]) }

    /// Where a `Location` leads that `self` answered with: an address, or a part of one.
    public func resolving(_ location: String) -> WebAddress? { WebAddress([text, location]) }

    /// Each part is resolved against what came before.
    private init?(_ parts: [String]) {
        guard parts.allSatisfy({ !$0.isEmpty && $0.utf8.count <= Self.limit }), let url = curl_url() else { return nil }
        defer { curl_url_cleanup(url) }
        for part in parts {
            guard curl_url_set(url, CURLUPART_URL, part, UInt32(CURLU_DISALLOW_USER)) == CURLUE_OK else { return nil }
        }
        func get(_ part: CURLUPart, _ flags: Int32 = 0) -> String? {
            var text: UnsafeMutablePointer<CChar>?
            guard curl_url_get(url, part, &text, UInt32(flags)) == CURLUE_OK, let text else { return nil }
            defer { curl_free(text) }
            return String(cString: text)
        }
        _ = curl_url_set(url, CURLUPART_FRAGMENT, nil, 0)
        guard let scheme = get(CURLUPART_SCHEME), scheme == "http" || scheme == "https",
            let host = get(CURLUPART_HOST), let port = get(CURLUPART_PORT, CURLU_DEFAULT_PORT).flatMap({ Int($0) }),
            let path = get(CURLUPART_PATH), let whole = get(CURLUPART_URL)
        else { return nil }
        let query = get(CURLUPART_QUERY)
        self.scheme = scheme
        self.host = host.lowercased().trimming("[", "]")
        self.port = port
        target = path + (query.map { "?" + $0 } ?? "")
        text = whole
    }

    public var description: String { text }

    /// The same path and query at another server.
    public func moved(to server: WebAddress) -> WebAddress? {
        WebAddress("\(server.scheme)://\(server.authority)\(target)")
    }

    /// Host and port, the latter only where it is not the scheme's own.
    public var authority: String {
        let name = host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]" : host
        return port == (scheme == "https" ? 443 : 80) ? name : "\(name):\(port)"
    }

    /// Whether credentials for one are for the other: the same scheme, host and port. A subdomain is another host.
    public func hasOrigin(of other: WebAddress) -> Bool {
        scheme == other.scheme && host == other.host && port == other.port
    }

    /// Whether it is this machine itself.
    public var isLoopback: Bool {
        if host == "localhost" || host == "::1" { return true }
        return IPv4Address(host).map { IPv4Prefix(address: IPv4Address(127, 0, 0, 0), length: 8).contains($0) } ?? false
    }

    /// The same with more parameters in its query, which are encoded here.
    public func adding(query: [(name: String, value: String)]) -> WebAddress? {
        guard !query.isEmpty else { return self }
        let more = query.map { "\(Self.encode($0.name))=\(Self.encode($0.value))" }.joined(separator: "&")
        return WebAddress(text + (text.utf8.contains(UInt8(ascii: "?")) ? "&" : "?") + more)
    }

    /// All but the unreserved characters of RFC 3986 as `%XX`.
    private static func encode(_ text: String) -> String {
        var bytes: [UInt8] = []
        for byte in text.utf8 {
            switch byte {
            case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, 0x2D, 0x2E, 0x5F, 0x7E: bytes.append(byte)
            default: bytes += Array("%\(Digest.hex([byte]).uppercased())".utf8)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

extension String {
    /// Without a first and a last character, where it has both.
    fileprivate func trimming(_ first: Character, _ last: Character) -> String {
        self.first == first && self.last == last ? String(dropFirst().dropLast()) : self
    }
}
