import CLinux
import Glibc
import Platform

/// IPv6 on interfaces of containers and bridges: one address each beside the link-local one, which the kernel gives.
extension RouteSession {
    private static let header = 8

    /// Gives an interface exactly one address. Returns how much had to change.
    ///
    /// - Parameter gateway: becomes the default route as in `Segment.ensure`.
    func ensure(_ link: Link, has prefix: IPv6Prefix, gateway: IPv6Address? = nil) throws -> Int {
        let present = try ipv6Addresses(of: link.index)
        var requests = present.contains(prefix) ? [] : [Self.addAddress(prefix, to: link.index)]
        requests += present.filter { $0 != prefix }.map { Self.removeAddress($0, from: link.index) }
        if let gateway, !present.contains(prefix), try !hasForeignDefaultRoute(AF_INET6) {
            requests.append(Self.replaceDefaultRoute(over: link.index, to: gateway))
        }
        try perform(requests)
        return requests.count
    }

    func ipv6Addresses(of link: Int32) throws -> [IPv6Prefix] {
        try ipv6Addresses().filter { $0.link == link }.map { $0.prefix }
    }

    /// Those of all interfaces, without link-local ones.
    ///
    /// - Parameter areLasting: leaves out the temporary addresses of RFC 8981, and deprecated ones.
    func ipv6Addresses(areLasting: Bool = false) throws -> [(link: Int32, prefix: IPv6Prefix)] {
        let dump = Request(RTM_GETADDR, "list IPv6 addresses") { Self.addressHeader(&$0, IPv6Prefix.none, link: 0) }
        return try session.dump(dump).compactMap { message -> (link: Int32, prefix: IPv6Prefix)? in
            guard message.type == UInt16(RTM_NEWADDR), message.payload.number(at: 0, as: UInt8.self) == UInt8(AF_INET6),
                message.payload.number(at: 3, as: UInt8.self) != UInt8(RT_SCOPE_LINK.rawValue),
                !areLasting
                    || (message.payload.number(at: 2, as: UInt8.self) ?? 0) & UInt8(IFA_F_TEMPORARY | IFA_F_DEPRECATED)
                        == 0,
                let link: Int32 = message.payload.number(at: 4), let length: UInt8 = message.payload.number(at: 1),
                length <= 128,
                let address = try message.attributes(after: Self.header)[IFA_ADDRESS]
                    .flatMap({ IPv6Address(bytes: $0) })
            else { return nil }
            return (link, IPv6Prefix(address: address, length: Int(length)))
        }
    }

    static func addAddress(_ prefix: IPv6Prefix, to link: Int32) -> Request {
        Request(RTM_NEWADDR, flags: NLM_F_CREATE | NLM_F_REPLACE, "add address \(prefix)") {
            addressHeader(&$0, prefix, link: link)
            $0.content(IFA_LOCAL, prefix.address.bytes)
            $0.content(IFA_ADDRESS, prefix.address.bytes)
        }
    }

    private static func removeAddress(_ prefix: IPv6Prefix, from link: Int32) -> Request {
        Request(RTM_DELADDR, "remove address \(prefix)") {
            addressHeader(&$0, prefix, link: link)
            $0.content(IFA_LOCAL, prefix.address.bytes)
        }
    }

    /// The address can be used at once: nobody else is asked whether he has it.
    private static func addressHeader(_ writer: inout NetlinkWriter, _ prefix: IPv6Prefix, link: Int32) {
        writer.integer(UInt8(AF_INET6))
        writer.integer(UInt8(truncatingIfNeeded: prefix.length))
        writer.integer(UInt8(IFA_F_NODAD))
        writer.integer(UInt8(0))
        writer.integer(link)
    }

    static func replaceDefaultRoute(over link: Int32, to gateway: IPv6Address?) -> Request {
        Request(RTM_NEWROUTE, flags: NLM_F_CREATE | NLM_F_REPLACE, "set the IPv6 default route") {
            defaultRouteHeader(&$0)
            if let gateway { $0.content(RTA_GATEWAY, gateway.bytes) }
            $0.value(RTA_OIF, link)
        }
    }

    private static func defaultRouteHeader(_ writer: inout NetlinkWriter) {
        writer.integer(UInt8(AF_INET6))
        writer.raw([0, 0, 0])
        writer.integer(UInt8(RT_TABLE_MAIN.rawValue))
        writer.integer(UInt8(RTPROT_STATIC))
        writer.integer(UInt8(RT_SCOPE_UNIVERSE.rawValue))
        writer.integer(UInt8(RTN_UNICAST))
        writer.integer(UInt32(0))
    }
}

extension IPv6Prefix {
    fileprivate static let none = IPv6Prefix(address: .any, length: 0)
}
