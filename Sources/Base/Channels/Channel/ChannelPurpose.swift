import Platform

/// The purpose of a connection between nodes.
public enum ChannelPurpose: UInt8, Sendable, Hashable, CaseIterable {
    /// Messages between members of the raft group; framed.
    case raft = 1
    /// An agent's session with a manager; framed.
    case dispatch = 2
    /// Requests of the control API, forwarded to another manager; HTTP on the raw stream.
    case api = 3
    /// A node that asks to be taken in and shows a join token; framed.
    case join = 4
    /// A node that asks for a certificate to follow its own; framed.
    case renew = 5
    /// A short question or a piece of news: where the managers are, that a node leaves; framed. For managers, and for workers that have a
    /// port.
    case notice = 6
    /// Requests of a manager about containers of the node that connects, because managers cannot connect to workers; HTTP on the
    /// raw stream, with the node as the server. Opened only when a manager asks for it .
    case containers = 7
    /// Requests of a node for images that others have; HTTP on the raw stream. For managers, and for workers
    /// whose port a manager names.
    case images = 8
    /// A node's copy of the catalog, and requests of the discovery API that need a manager; HTTP on the raw stream.
    case discovery = 9
    /// The data of a volume, for a node that the leader has told to fetch it; on the raw stream.
    case volumes = 10
    /// A visitor of the dashboard, whom a node's proxy passes on; HTTP on the raw stream.
    case dashboard = 11
    /// restic's REST protocol from a worker that may only add backups; HTTP on the raw stream. Only after the leader has sent a
    /// repository with `isThroughLeader`.
    case backups = 12

    /// False: the stream is used as it is.
    public var isFramed: Bool {
        switch self {
        case .api, .containers, .images, .discovery, .volumes, .dashboard, .backups: false
        case .raft, .dispatch, .join, .renew, .notice: true
        }
    }

    /// Whether a node of this role may open such a connection.
    public func admits(_ role: PeerIdentity.Role) -> Bool {
        switch self {
        case .raft, .api: role == .manager
        case .dispatch, .renew, .notice, .containers, .images, .discovery, .volumes, .dashboard, .backups:
            role == .manager || role == .worker
        // A manager passes on the join of a node that cannot reach the leader.
        case .join: role == .stranger || role == .manager
        }
    }

    /// Whether a node of this role may answer: managers, and workers if the answer need not be trusted. An image's
    /// content is compared with its digest, and a volume's data is its node's in any case.
    func isServed(by role: PeerIdentity.Role) -> Bool {
        role == .manager || role == .worker && (self == .notice || self == .images || self == .volumes)
    }

    /// The longest payload of a frame: who is not known yet gets little room.
    var payloadLimit: Int {
        switch self {
        case .join, .renew, .notice: 256 << 10
        case .raft, .dispatch, .api, .containers, .images, .discovery, .volumes, .dashboard, .backups:
            Frame.payloadLimit
        }
    }
}
