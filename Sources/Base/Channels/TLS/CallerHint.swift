internal import COpenSSL

/// What a node says of itself in its first TLS message (ALPN, RFC 7301), to spare both ends work. Nothing proves a hint, so it
/// grants nothing. Servers that do not know hints ignore them.
enum CallerHint: String, Sendable {
    /// The caller has the cluster's roots. The server does not send its own, whose reading is a fifth of a handshake.
    case member = "martlet-member"
    /// The same, and the caller looks for the leader. A server may turn it away before any key is used.
    case agent = "martlet-agent"

    init(for purpose: ChannelPurpose) { self = purpose == .dispatch ? .agent : .member }

    /// As a list of protocols with one entry.
    private var encoded: [UInt8] { Wire.short(rawValue) }

    /// Has a client's connection send the hint.
    func offer(on connection: OpaquePointer) {
        precondition(
            SSL_set_alpn_protos(connection, encoded, UInt32(encoded.count)) == 0, "no memory for a TLS connection")
    }

    /// Has a server's connection end with the alert `no_application_protocol` if its caller is an agent.
    static func turnAgentsAway(on connection: OpaquePointer) {
        // Any pointer but null is the mark.
        precondition(
            SSL_set_ex_data(connection, markIndex, UnsafeMutableRawPointer(connection)) == 1,
            "no memory for a TLS connection")
    }

    /// The index that libssl leaves to the application.
    private static let markIndex: Int32 = 0

    /// Has the servers of a context act on hints. They never select a protocol.
    static func heed(in context: OpaquePointer) {
        SSL_CTX_set_alpn_select_cb(
            context,
            { connection, _, _, list, length, _ in
                let list = UnsafeBufferPointer(start: list, count: Int(length))
                let isAgent = list.elementsEqual(CallerHint.agent.encoded)
                if isAgent, SSL_get_ex_data(connection, CallerHint.markIndex) != nil {
                    return SSL_TLSEXT_ERR_ALERT_FATAL
                }
                if isAgent || list.elementsEqual(CallerHint.member.encoded) { cossl_send_no_chain(connection) }
                return SSL_TLSEXT_ERR_NOACK
            }, nil)
    }
}
