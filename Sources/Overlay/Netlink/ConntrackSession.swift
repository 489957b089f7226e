import CLinux
import Glibc
import Model
import Platform

/// Tracked connections of one namespace (<linux/netfilter/nfnetlink_conntrack.h>).
final class ConntrackSession {
    /// A tracked connection, as far as it matters here. Ports are 0 in protocols without them.
    struct Flow<Address: TrackedAddress>: Sendable {
        var transport: UInt8
        var originalDestination: Address
        var originalPort: UInt16 = 0
        /// The client's port.
        var sourcePort: UInt16 = 0
        /// The address that answers: the backend's own after translation.
        var replySource: Address
        var replyPort: UInt16 = 0
        /// Whether a packet came back. TCP without one is half-open.
        var isAnswered = true
        /// Whether it is a TCP connection that neither side has begun to close.
        var isEstablished = false
        /// The original direction's tuple, as the kernel wrote it: names the connection when it is deleted.
        var originalTuple: [UInt8] = []

        var isDatagramFlow: Bool { transport == TransportProtocol.udp.number }
    }

    /// IPS_SEEN_REPLY of <linux/netfilter/nf_conntrack_common.h>.
    private static let seenReply: UInt32 = 1 << 1

    private let session: NetlinkSession

    /// Opens a socket in the calling thread's namespace.
    convenience init() throws {
        self.init(NetlinkSession(try NetlinkSocket(family: NETLINK_NETFILTER)))
    }

    init(_ session: NetlinkSession) {
        self.session = session
    }

    func connections() throws -> [Flow<IPv4Address>] { try flows() }

    func ipv6Connections() throws -> [Flow<IPv6Address>] { try flows() }

    private func flows<Address>() throws -> [Flow<Address>] {
        let dump = NetlinkSession.Request(Self.type(IPCTNL_MSG_CT_GET), "list connections") {
            Self.header(&$0, family: Address.family)
        }
        return try session.dump(dump).compactMap { message -> Flow<Address>? in
            let attributes = try message.attributes(after: 4)
            guard let tuple = attributes[CTA_TUPLE_ORIG], let original = try attributes.nested(CTA_TUPLE_ORIG),
                let reply = try attributes.nested(CTA_TUPLE_REPLY),
                let originalAddresses = try original.nested(CTA_TUPLE_IP),
                let replyAddresses = try reply.nested(CTA_TUPLE_IP),
                let destination = originalAddresses[Address.destinationAttribute].flatMap({ Address(bytes: $0) }),
                let source = replyAddresses[Address.sourceAttribute].flatMap({ Address(bytes: $0) }),
                let originalTransport = try original.nested(CTA_TUPLE_PROTO),
                let replyTransport = try reply.nested(CTA_TUPLE_PROTO),
                let transport: UInt8 = originalTransport.number(CTA_PROTO_NUM)
            else { return nil }
            let status = attributes.number(CTA_STATUS, as: UInt32.self).map(UInt32.init(bigEndian:)) ?? 0
            let tcp = try attributes.nested(CTA_PROTOINFO)?.nested(CTA_PROTOINFO_TCP)
            let tcpState: UInt8? = tcp?.number(CTA_PROTOINFO_TCP_STATE)
            return Flow(
                transport: transport, originalDestination: destination,
                originalPort: originalTransport.number(CTA_PROTO_DST_PORT).map(UInt16.init(bigEndian:)) ?? 0,
                sourcePort: originalTransport.number(CTA_PROTO_SRC_PORT).map(UInt16.init(bigEndian:)) ?? 0,
                replySource: source,
                replyPort: replyTransport.number(CTA_PROTO_SRC_PORT).map(UInt16.init(bigEndian:)) ?? 0,
                isAnswered: status & Self.seenReply != 0,
                isEstablished: tcpState.map(UInt32.init) == TCP_CONNTRACK_ESTABLISHED.rawValue,
                originalTuple: Array(tuple))
        }
    }

    /// Forgets connections; those that are gone already are no error.
    func remove<Address>(_ flows: [Flow<Address>]) throws {
        let requests = flows.map { flow in
            NetlinkSession.Request(Self.type(IPCTNL_MSG_CT_DELETE), "forget a connection") {
                Self.header(&$0, family: Address.family)
                $0.attribute(CTA_TUPLE_ORIG, nested: true) { $0.raw(flow.originalTuple) }
            }
        }
        for case let error? in try session.perform(requests) where error.errno != ENOENT { throw error }
    }

    private static func type(_ message: some RawRepresentable<UInt32>) -> UInt16 {
        UInt16(NFNL_SUBSYS_CTNETLINK) << 8 | UInt16(truncatingIfNeeded: message.rawValue)
    }

    private static func header(_ writer: inout NetlinkWriter, family: Int32) {
        writer.integer(UInt8(truncatingIfNeeded: family))
        writer.integer(UInt8(NFNETLINK_V0))
        writer.integer(UInt16(0))
    }
}
