import Platform

/// Why an order of a certificate failed.
public struct ACMEError: Error, Sendable, CustomStringConvertible {
    /// What a failure means for the next attempt.
    public enum Kind: Sendable {
        /// The authority or a name server was not reached, or has a fault. It counts against no limit.
        case temporary
        /// The authority has checked the name, and did not find the answer.
        case validation
        /// The authority refuses the request.
        case refused
        /// The authority does not know the account.
        case unknownAccount
    }

    private static let messageCharacters = 400

    public let kind: Kind
    public let description: String
    /// How long the authority asks to wait (RFC 8555, 6.6).
    public let retryAfter: Duration?

    public init(_ message: String, _ kind: Kind = .temporary, retryAfter: Duration? = nil) {
        description = Terminal.harmless(String(message.prefix(Self.messageCharacters)))
        self.kind = kind
        self.retryAfter = retryAfter
    }
}
