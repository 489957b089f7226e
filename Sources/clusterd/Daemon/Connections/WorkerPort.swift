import Channels
import HTTP
import Model
import Platform
import Volumes

/// The cluster port of a worker: it tells other members who the managers are, and sends them images and volumes.
///
/// Without it, a node that was off while all managers were replaced could ask nobody: those that it knew are workers now.
struct WorkerPort: Sendable {
    private let listener: ChannelListener

    /// - Parameters:
    ///   - images: answers nodes that lack an image; nil if this node shares none.
    ///   - managers: those that this node knows.
    init(
        on address: SocketAddress, _ credentials: CurrentCredentials, loop: EventLoop, whereabouts: Whereabouts,
        images: HTTPHandler? = nil, volumes: NodeVolumeWork? = nil,
        managers: @escaping @Sendable () async -> [ManagerEndpoint]
    ) throws {
        let server = images.map { HTTPServer(loop: loop, handler: $0) }
        let links = ClusterLinks(credentials, loop: loop) { _, purpose in
            switch purpose {
            case .notice, .volumes: nil
            case .images: server == nil ? "this node does not share its images" : nil
            default: "this node is a worker"
            }
        }
        let host = NoticeHost(loop: loop, whereabouts: whereabouts, managers: managers)
        listener = try ChannelListener(on: address, authentication: links.authentication, loop: loop) { channel in
            if channel.purpose == .volumes {
                return await volumes?.serve(channel.stream, to: channel.peer.nodeID) ?? ()
            }
            guard channel.purpose == .images else { return await host.serve(channel) }
            await server?.serve(
                channel.stream, peer: HTTPPeer(nodeID: channel.peer.nodeID, role: channel.peer.role.word))
        }
    }

    var address: SocketAddress { listener.address }

    func close() { listener.close() }
}
