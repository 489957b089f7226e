import Platform

/// Why a TLS connection could not be made or kept.
public enum TLSError: Error, Sendable, Hashable, CustomStringConvertible {
    /// The other end's certificate is not to be trusted, and why.
    case untrusted(String)
    /// The other end ended it, with this alert (RFC 8446, 6.2).
    case refused(String)
    /// The other end is a manager that does not lead, and too many agents ask it (`CallerHint`).
    case turnedAway
    /// Not TLS 1.3, or damaged on the way: what OpenSSL says of it.
    case malformed(String)
    /// The connection ended without saying so: what was read may not be all.
    case truncated
    /// The handshake took too long.
    case timedOut
    /// More bytes than any handshake has.
    case handshakeTooLong
    /// This side has ended.
    case ended

    public var description: String {
        switch self {
        case .untrusted(let reason):
            "tls: the certificate of the other side is not trusted: \(reason)\(Self.clock(reason))"
        case .refused(let alert): "tls: rejected by the other side: \(alert)\(Self.clock(alert))"
        case .turnedAway: "tls: the other side is busy, and is not the leader"
        case .malformed(let reason): "tls: \(reason)"
        case .truncated: "tls: the connection ended without a close_notify"
        case .timedOut: "tls: the handshake took too long"
        case .handshakeTooLong: "tls: the handshake is too long"
        case .ended: "tls: the connection is closed"
        }
    }

    /// Where it is about time, what this host takes for it: a clock may be wrong.
    private static func clock(_ words: String) -> String {
        words.contains("expired") || words.contains("not yet valid")
            ? " (this host's clock says \(WallClock.now()))" : ""
    }
}
