public import Channels
public import Platform

/// The other end of a connection, as far as the server knows it.
public struct HTTPPeer: Sendable, Hashable {
    /// How a connection came in.
    public enum Entrance: Sendable, Hashable {
        /// A unix socket, from a process of this user.
        case local(user: UInt32?)
        /// TLS; the certificate that the client has proved to hold, nil for none.
        case secured(Certificate?)
        /// TCP, as anybody can.
        case open
        /// The server itself passes the request on for a browser, which has a session and no other proof.
        case browser
    }

    /// Where the connection comes from; nil on a unix socket without a name, or a channel.
    public var address: SocketAddress?
    /// Nil on a cluster channel.
    public var entrance: Entrance?
    /// The node that proved itself on a cluster channel.
    public var nodeID: String?
    /// The role that the node proved.
    public var role: String?
    /// The process at the other end of a unix socket.
    public var process: Int32?
    /// The name of the person who runs that process, once it has been looked up.
    public var person: String?

    /// The daemon itself, when it calls its own API.
    public static var daemon: HTTPPeer {
        var peer = HTTPPeer(entrance: .local(user: 0))
        peer.person = "clusterd"
        return peer
    }

    public init(
        address: SocketAddress? = nil, entrance: Entrance? = nil, nodeID: String? = nil, role: String? = nil
    ) {
        self.address = address
        self.entrance = entrance
        self.nodeID = nodeID
        self.role = role
    }
}
