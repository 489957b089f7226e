import CNghttp2

/// A reason to end a connection or one of its streams early (RFC 9113, section 7).
public struct HTTP2Error: Error, Equatable, CustomStringConvertible {
    /// Any number may come in.
    public struct Code: Equatable, Sendable {
        public var number: UInt32

        static let none = Code(number: 0)
        static let protocolError = Code(number: 1)
        static let refusedStream = Code(number: 7)
        static let cancelled = Code(number: 8)
        /// ENHANCE_YOUR_CALM.
        static let tooMuch = Code(number: 11)
    }

    public let code: Code
    public let description: String

    init(_ code: Code, _ description: String) {
        self.code = code
        self.description = description
    }

    /// Describes the error code that a function of nghttp2 has returned.
    init(library result: Int) {
        self.init(.protocolError, "HTTP/2 failed: \(String(cString: nghttp2_strerror(Int32(result))))")
    }

    static let closed = HTTP2Error(.cancelled, "the connection has ended")
}
