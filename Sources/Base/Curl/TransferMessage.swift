import CCurl
public import Platform

/// A request to an HTTP server outside of the cluster.
public struct TransferRequest: Sendable {
    /// A method by its name (RFC 9110, 9.1).
    public struct Method: Sendable, Hashable {
        /// In capitals as a rule; names are told apart by case.
        public let name: String

        private init(known name: String) { self.name = name }

        /// Nil for what is no token.
        public init?(_ name: String) {
            guard TransferRequest.isToken(name) else { return nil }
            self.name = name
        }

        public static let get = Method(known: "GET")
        public static let head = Method(known: "HEAD")
        public static let post = Method(known: "POST")
        public static let put = Method(known: "PUT")
        public static let patch = Method(known: "PATCH")
    }

    /// The body of a request.
    public enum Body: Sendable {
        case none
        case bytes([UInt8])
        /// A part of a file, read while it is sent.
        case file(path: String, offset: Int64, length: Int64)

        var length: Int64 {
            switch self {
            case .none: 0
            case .bytes(let bytes): Int64(bytes.count)
            case .file(_, _, let length): length
            }
        }
    }

    /// Takes the pieces of an answer's body; what it throws ends the transfer and is thrown on.
    public typealias Sink = @Sendable (UnsafeRawBufferPointer) throws -> Void

    public var method: Method
    public var address: WebAddress
    public var headers: [(name: String, value: String)] = []
    public var body: Body
    /// Takes the body of an answer that is no error; nil: it is in the response.
    public var sink: (@Sendable (TransferResponse) throws -> Sink)?
    /// Bytes of a body that is in the response.
    public var limit = 4 << 20
    /// Whether an answer whose body is longer, or does not end in time, is one: with the bytes that came.
    public var acceptsPart = false
    /// How long nothing may move.
    public var patience = Duration.seconds(60)
    /// How long all of it may take; nil: as long as something moves.
    public var timeout: Duration?
    /// Whether the same request may be sent again where nobody knows what became of the first.
    public var isRepeatable = true
    /// Is told how many bytes of the body are sent.
    public var onSent: (@Sendable (Int64) -> Void)?
    /// The host and port to connect to, `HOST:PORT`, where it is not that of the address.
    public var route: String?
    /// The network namespace from which it is sent; nil for that of this process. It needs `sharesConnections` off.
    public var namespace: NetworkNamespace?
    /// Whether HTTP/2 is spoken, also without TLS.
    public var usesHTTP2 = false
    /// Only connects, with TLS for an https address, and sends nothing. The response has no status.
    public var onlyConnects = false
    /// Whether an earlier connection may serve, and this one others.
    public var sharesConnections = true
    /// Whether the response includes the server's certificate. It needs `sharesConnections` off.
    public var recordsCertificate = false

    public init(method: Method = .get, address: WebAddress, body: Body = .none) {
        self.method = method
        self.address = address
        self.body = body
    }

    /// Whether it can be the name of a method or a header field (RFC 9110, 5.6.2).
    static func isToken(_ text: String) -> Bool {
        !text.isEmpty
            && text.utf8.allSatisfy { byte in
                switch byte {
                case 0x30...0x39, 0x41...0x5A, 0x61...0x7A: true
                default: "!#$%&'*+-.^_`|~".utf8.contains(byte)
                }
            }
    }
}

/// The response of the server.
public struct TransferResponse: Sendable {
    /// The server that answered: after a redirect, another than was asked.
    public var address: WebAddress
    public var status = 0
    /// In the order in which they came, those behind the body last; names in lower case.
    public var headers: [(name: String, value: String)] = []
    /// Empty where a sink took it.
    public var body: [UInt8] = []
    /// The server's own certificate in PEM; nil without TLS or without `TransferRequest.recordsCertificate`.
    public var certificate: [UInt8]?

    public var isSuccess: Bool { (200...299).contains(status) }

    /// The first field of that name, in lower case.
    public subscript(name: String) -> String? { headers.first { $0.name == name }?.value }

    /// All fields of that name.
    public func all(_ name: String) -> [String] { headers.filter { $0.name == name }.map(\.value) }

    /// When the content changed last, as the server says; nil if it does not (RFC 9110, 8.8.2).
    public var lastModified: Timestamp? { date("last-modified") }

    /// The first field of that name as a date; nil if it is none.
    public func date(_ name: String) -> Timestamp? {
        guard let date = self[name].map({ curl_getdate($0, nil) }), date >= 0 else { return nil }
        return Timestamp(seconds: Int64(date))
    }
}

/// Why no answer came, or not all of it.
public struct TransferError: Error, Sendable, CustomStringConvertible {
    /// The kind of failure.
    public enum Reason: Sendable {
        /// No connection came about.
        case unreachable
        /// The server did not prove who it is.
        case untrusted
        /// The server does not speak TLS.
        case notTLS
        /// The connection was closed or reset during the TLS handshake, so the request was not sent.
        case closedInHandshake
        /// The connection ended, or nothing came any more.
        case interrupted
        /// The answer is no HTTP, or too large.
        case malformed
    }

    public let reason: Reason
    public let description: String

    /// Whether the same may work a moment later.
    public var isTemporary: Bool { reason == .interrupted || reason == .unreachable }
}
