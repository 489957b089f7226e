import Platform

/// The payload of a probe's UDP packets: a mark, the probe's ID, the sender's number and the MTU of its route. Zeros fill it up.
struct ProbePacket: Equatable {
    /// Neither VXLAN nor WireGuard accepts a packet that begins like this, so their sockets drop it.
    static let mark: UInt32 = 0x004D_544C
    /// An IPv4 header without options, and a UDP header.
    static let headerSize = 28
    /// The size of the IP packet that shows whether a port is open.
    static let smallestSize = 128

    var id: UInt64
    var sender: UInt16
    var routeMTU: UInt16

    /// The payload of an IP packet of `size` bytes.
    func payload(size: Int) -> [UInt8] {
        let fields = Self.bytes(Self.mark) + Self.bytes(id) + Self.bytes(sender) + Self.bytes(routeMTU)
        return fields + [UInt8](repeating: 0, count: max(0, size - Self.headerSize - fields.count))
    }

    private static func bytes(_ number: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian) { Array($0) }
    }

    /// Reads the beginning of an IP packet as a raw socket returns it. Nil unless it belongs to the probe with this ID.
    static func arrival(in packet: [UInt8], id: UInt64) -> Probe.Arrival? {
        guard let first = packet.first else { return nil }
        let udp = packet.dropFirst(Int(first & 0x0F) * 4)
        guard udp.count >= 24 else { return nil }
        let number = { (offset: Int, length: Int) in
            udp.dropFirst(offset).prefix(length).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        }
        guard number(8, 4) == mark, number(12, 8) == id else { return nil }
        return Probe.Arrival(
            sender: Int(number(20, 2)), port: UInt16(number(2, 2)), size: Int(number(4, 2)) + 20,
            routeMTU: Int(number(22, 2)))
    }
}
