import CLinux
import Glibc
import Platform

/// A VXLAN device in a namespace of its own, which answers the probes of other nodes and receives the answers to this node's.
///
/// A probe is an ARP probe (RFC 5227) in a VXLAN packet. The kernel answers it to its sender, so the answer needs no daemon, no
/// knowledge of the sender and no task, and no network policy applies.
final class ProbeDevice: Sendable {
    /// The address that probes ask for. Every device has it.
    private static let address = IPv4Address(169, 254, 0, 1)
    private static let mtu: UInt32 = 1280
    /// The most answers that one call reads.
    private static let answerLimit = 1_000
    /// The largest inner packet of a probe, that of jumbo frames.
    private static let largestSize: UInt32 = 9_000
    /// Holds the probes of several rounds.
    private static let sendBufferBytes: Int32 = 1 << 20

    let parameters: VXLANParameters
    /// A second address, which no other node's device has. With it, `doctor` tests TCP through the device.
    let ownAddress: IPv4Prefix?
    let segment: Segment
    private let sender: Descriptor
    private let receiver: Descriptor

    /// Makes the device, or finds the one of an earlier process.
    init(in segment: Segment, _ parameters: VXLANParameters, ownAddress: IPv4Prefix? = nil) throws {
        try Self.ensure(in: segment, parameters, ownAddress)
        let sender = Descriptor(
            owning: try segment.host.run {
                let socket = try Self.open(AF_INET, 0)
                let number = socket.rawValue
                try checked(try SocketAddress.ipv4(parameters.local, 0).withSockaddr { bind(number, $0, $1) }, "bind")
                // Routers may fragment the packets of VXLAN devices, so a narrow path that does so is no fault.
                for (level, option, value) in [
                    (Int32(IPPROTO_IP), IP_MTU_DISCOVER, IP_PMTUDISC_DONT),
                    (SOL_SOCKET, SO_SNDBUFFORCE, Self.sendBufferBytes),
                ] {
                    _ = setsockopt(number, level, option, [value], socklen_t(MemoryLayout<Int32>.size))
                }
                return socket.release()
            })
        receiver = Descriptor(owning: try segment.namespace.run { try Self.openReceiver() })
        self.sender = sender
        self.segment = segment
        self.parameters = parameters
        self.ownAddress = ownAddress
    }

    /// Makes the device again if somebody has changed it.
    func repair() throws { try Self.ensure(in: segment, parameters, ownAddress) }

    private static func ensure(in segment: Segment, _ parameters: VXLANParameters, _ ownAddress: IPv4Prefix?) throws {
        _ = try segment.namespace.ensure()
        _ = try segment.ensureTunnel(parameters, mtu: mtu, learns: true)
        try segment.namespace.run {
            let route = try RouteSession()
            guard let link = try route.link(named: Segment.tunnel) else { return }
            _ = try Segment.ensure(
                link, has: IPv4Prefix(address: address, length: 32), and: ownAddress.map { [$0] } ?? [], mtu: mtu, route
            )
        }
    }

    /// Sends a probe. One that cannot be sent counts as lost.
    ///
    /// - Parameters:
    ///   - tag: returns with the answer. No other node may use it towards the same target.
    ///   - size: pads the probe to a packet of an overlay network with this MTU. The answer stays small.
    func send(_ tag: MACAddress, to target: IPv4Address, size: UInt32 = 0) {
        request(Self.address, from: .any, tag, to: target, size: size)
    }

    /// Asks the devices of other nodes for their `ownAddress`. Each side learns the other's neighbour and forwarding entry from that.
    ///
    /// - Parameter peers: the addresses of the nodes on the underlay, by the `ownAddress` of their devices.
    func introduce(to peers: [IPv4Address: IPv4Address]) throws {
        let mac: MACAddress? = try segment.namespace.run {
            try NamespaceSetting.set("ipv4/conf/\(Segment.tunnel)/arp_accept", "1")
            return try RouteSession().link(named: Segment.tunnel)?.mac
        }
        guard let mac, let ownAddress else { return }
        for (address, target) in peers { request(address, from: ownAddress.address, mac, to: target, size: 0) }
    }

    /// Sends an ARP request in a VXLAN packet.
    private func request(
        _ address: IPv4Address, from source: IPv4Address, _ tag: MACAddress, to target: IPv4Address, size: UInt32
    ) {
        let vxlan: [UInt8] = [8, 0, 0, 0] + IPv4Address(value: parameters.vni << 8).bytes
        let ethernet: [UInt8] = [UInt8](repeating: 0xFF, count: 6) + tag.bytes + [8, 6]
        let header: [UInt8] = [0, 1, 8, 0, 6, 4, 0, 1]
        let unknown = [UInt8](repeating: 0, count: 6)
        let request = [header, tag.bytes, source.bytes, unknown, address.bytes].flatMap(\.self)
        let padding = [UInt8](repeating: 0, count: max(0, Int(min(size, Self.largestSize)) - request.count))
        let packet = vxlan + ethernet + request + padding
        let number = sender.rawValue
        _ = try? SocketAddress.ipv4(target, parameters.port).withSockaddr {
            sendto(number, packet, packet.count, 0, $0, $1)
        }
    }

    /// The tags of the probes that were answered since the last call. The kernel addresses its answer to the tag.
    func answers() -> [MACAddress] {
        var tags: [MACAddress] = []
        var frame = [UInt8](repeating: 0, count: 6)
        while tags.count < Self.answerLimit, recv(receiver.rawValue, &frame, frame.count, 0) == frame.count,
            let tag = MACAddress(bytes: frame)
        {
            tags.append(tag)
        }
        return tags
    }

    /// A packet socket for ARP replies. The requests of other nodes would fill its buffer.
    private static func openReceiver() throws -> Int32 {
        let socket = try open(AF_PACKET, Int32(UInt16(ETH_P_ARP).bigEndian))
        let program = [
            sock_filter(code: UInt16(BPF_LD | BPF_H | BPF_ABS), jt: 0, jf: 0, k: 20),
            sock_filter(code: UInt16(BPF_JMP | BPF_JEQ | BPF_K), jt: 0, jf: 1, k: UInt32(ARPOP_REPLY)),
            sock_filter(code: UInt16(BPF_RET | BPF_K), jt: 0, jf: 0, k: 6),
            sock_filter(code: UInt16(BPF_RET | BPF_K), jt: 0, jf: 0, k: 0),
        ]
        try socket.attach(filter: program)
        return socket.release()
    }

    private static func open(_ family: Int32, _ kind: Int32) throws -> Descriptor {
        let type =
            (family == AF_PACKET ? SOCK_RAW : SOCK_DGRAM).rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue
        return Descriptor(owning: try checked(socket(family, Int32(type), kind), "socket"))
    }
}
