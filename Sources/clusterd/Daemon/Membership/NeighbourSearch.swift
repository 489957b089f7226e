import Channels
import Model
import Overlay
import Platform

/// Finds the private network of this host by asking other nodes from where they see it come.
struct NeighbourSearch: Sendable {
    private enum Limits {
        /// The nodes of each network that are asked, and those of all.
        static let ofNetwork = 3
        static let contacts = 64
        /// A neighbour answers at once, and an address of another network not at all.
        static let answer: Duration = .milliseconds(1500)
    }

    /// A node, and an address at which it may answer.
    struct Contact: Sendable {
        let nodeID: String
        /// See `SiteEnd.network`.
        let network: String?
        let address: SocketAddress
    }

    /// They use no tunnels.
    private let links: ClusterLinks

    init(_ credentials: CurrentCredentials, loop: EventLoop) { links = ClusterLinks(credentials, loop: loop) }

    /// The network of a node that answers at a private address and sees a private address of this host, and that address.
    func neighbour(among contacts: [Contact]) async -> (network: String?, localAddress: IPv4Address)? {
        let host = HostAddresses.current
        for (contact, origin) in await answers(of: contacts.filter { $0.address.ipv4Host?.isPrivate == true }) {
            if let own = origin.ipv4Host, own.isPrivate, host.has(own) { return (contact.network, own) }
        }
        return nil
    }

    /// The contacts that prove their identity, each with the address from which it sees this host come.
    func answers(of contacts: [Contact]) async -> [(Contact, SocketAddress)] {
        var counts: [String?: Int] = [:]
        let asked = contacts.filter {
            counts[$0.network, default: 0] += 1
            return counts[$0.network, default: 0] <= Limits.ofNetwork
        }
        let answers = await Array(asked.prefix(Limits.contacts)).mapSideBySide(limit: Limits.contacts) { contact in
            try await withTimeLimit(Limits.answer, on: links.loop.time, orThrow: ChannelError.timedOut) {
                (contact, try await links.origin(seenAt: "\(contact.address)", by: contact.nodeID))
            }
        }
        return answers.compactMap { try? $0.get() }
    }
}

extension NeighbourSearch.Contact {
    /// A member at the address that it has within its network.
    init(_ member: SiteMap.Member, port: UInt16) {
        self.init(
            nodeID: member.nodeID, network: member.end.network,
            address: .ipv4(member.end.localAddress ?? member.clusterHost, port))
    }
}
