import Channels
import HTTP
import Model
import Overlay
import Platform

/// Connections between this node and managers, each end proved by its certificate.
struct ClusterLinks: Sendable {
    let authentication: CertificateAuthentication
    let loop: EventLoop
    private let own: OwnPort?

    enum Limits {
        static let connect: Duration = .seconds(3)
    }

    /// A member's links.
    ///
    /// - Parameters:
    ///   - own: how the node reaches itself and other sites; nil for links that only accept connections.
    ///   - objection: asked about nodes that connect to this one; nobody may connect to a worker.
    init(
        _ credentials: CurrentCredentials, loop: EventLoop, own: OwnPort? = nil,
        objection: CertificateAuthentication.Objection? = nil
    ) {
        authentication =
            if let objection { CertificateAuthentication(credentials, objection: objection) } else {
                CertificateAuthentication(credentials)
            }
        self.loop = loop
        self.own = own
    }

    /// A channel to the cluster port at `address` (`IP:PORT`); `nodeID` must answer there, where it is given.
    func open(
        _ purpose: ChannelPurpose, to address: String, expecting nodeID: String? = nil, patience: Duration? = nil,
        onReached: () -> Void = {}
    ) async throws -> Channel {
        let paths = own?.whereabouts.paths ?? SitePaths()
        let announced = try Self.parse(address)
        let usual = own?.address(insteadOf: address, of: nodeID) ?? paths.address(for: announced)
        do {
            return try await connect(purpose, to: usual, nodeID, patience, onReached)
        } catch let error as SystemError where usual.ipv4Host.map(SiteAddress.contains) == true {
            // The other end may have another key, as after a restore, or may have removed this node's. The channel is encrypted
            // without the tunnel.
            guard let direct = announced.ipv4Host?.isPublic == true ? announced : paths.publicAddress(behind: usual)
            else {
                throw error
            }
            return try await connect(purpose, to: direct, nodeID, patience, onReached)
        }
    }

    private func connect(
        _ purpose: ChannelPurpose, to address: SocketAddress, _ nodeID: String?, _ patience: Duration?,
        _ onReached: () -> Void
    ) async throws -> Channel {
        try await Channel.connect(
            to: address, purpose: purpose, authentication: authentication, expecting: nodeID, loop: loop,
            timeout: Limits.connect, patience: patience, onReached: onReached)
    }

    /// A client of the API of a manager.
    func apiClient(to manager: ManagerEndpoint) -> HTTPClient {
        HTTPClient(host: manager.nodeID, name: "manager \(manager.nodeID) at \(manager.address)", loop: loop) {
            try await stream(.api, to: manager)
        }
    }

    /// The raw stream to a node, for a purpose that is not framed.
    func stream(_ purpose: ChannelPurpose, to node: ManagerEndpoint) async throws -> any ByteStream {
        try await ChannelStream(open(purpose, to: node.address, expecting: node.nodeID))
    }

    static func parse(_ address: String) throws -> SocketAddress {
        guard let parsed = SocketAddress.parse(address) else {
            throw HTTPError(.badRequest, "the address must be IP:PORT, not '\(address)'")
        }
        return parsed
    }
}

/// A raw channel's bytes; holds on to the channel, which closes when it is let go.
private struct ChannelStream: ByteStream {
    private let channel: Channel

    init(_ channel: Channel) { self.channel = channel }

    nonisolated(nonsending) func read(upTo limit: Int) async throws -> [UInt8] {
        try await channel.stream.read(upTo: limit)
    }
    nonisolated(nonsending) func write(_ bytes: [UInt8]) async throws { try await channel.stream.write(bytes) }
    nonisolated(nonsending) func shutdownWrite() async throws { try await channel.stream.shutdownWrite() }
    func close() { channel.close() }
}

extension PeerIdentity.Role {
    init(_ role: NodeRole) { self = role == .manager ? .manager : .worker }
}
