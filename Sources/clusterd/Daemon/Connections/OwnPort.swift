import Channels
import Model
import Platform

/// Where a manager reaches its own cluster port: on its host. The way to the address that it advertises may not lead back, as behind a
/// router that translates it (NAT).
struct OwnPort: Sendable {
    let credentials: CurrentCredentials
    let whereabouts: Whereabouts
    /// Where the port listens.
    let listen: SocketAddress

    /// The address to connect to in the place of another one; nil if that is not this manager's.
    ///
    /// - Parameter nodeID: the node that is to answer, if it is known.
    func address(insteadOf address: String, of nodeID: String?) -> SocketAddress? {
        // Nobody asks a worker for what only managers answer, and one may advertise the same address as a manager.
        guard credentials.value.node.role == .manager, let own = whereabouts.own else { return nil }
        guard nodeID.map({ $0 == own.nodeID }) ?? (address == own.address) else { return nil }
        return switch listen {
        case .ipv4(let host, let port) where host == .any: .ipv4(.loopback, port)
        case .ipv6(let host, let port) where host == .any: .ipv6(.loopback, port)
        default: listen
        }
    }
}

extension MembershipEnvironment {
    /// The cluster port of this node, for itself.
    func ownPort(_ credentials: CurrentCredentials) -> OwnPort {
        OwnPort(credentials: credentials, whereabouts: whereabouts, listen: configuration.listenAddress)
    }
}
