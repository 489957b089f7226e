import TestSupport
import Testing

@testable import Doctor

@Suite struct ProbePacketTests {
    /// An IP packet of 1,500 bytes to port 4789, as the receiver's filter cuts it.
    private static let packet: [UInt8] = {
        let headers: [UInt8] = [0x45] + [UInt8](repeating: 0, count: 19) + [0, 1, 0x12, 0xB5, 0x05, 0xC8, 0, 0]
        return Array((headers + ProbePacket(id: 7, sender: 3, routeMTU: 9000).payload(size: 1500)).prefix(96))
    }()

    @Test func aPacketTellsItsSenderPortAndSize() {
        #expect(ProbePacket(id: 7, sender: 3, routeMTU: 9000).payload(size: 1500).count == 1472)
        #expect(ProbePacket.arrival(in: Self.packet, id: 7) == .init(sender: 3, port: 4789, size: 1500, routeMTU: 9000))
    }

    @Test func packetsOfOtherProbesAndShortOnesAreIgnored() {
        #expect(ProbePacket.arrival(in: Self.packet, id: 8) == nil)
        for length in 0..<44 { #expect(ProbePacket.arrival(in: Array(Self.packet.prefix(length)), id: 7) == nil) }
    }

    @Test func damagedPacketsGiveSizesWithinBounds() async throws {
        try await Mutator([Self.packet], spice: [[0x4F], [0xFF, 0xFF]], seed: 1).feed { bytes, _ in
            guard let arrival = ProbePacket.arrival(in: bytes, id: 7) else { return false }
            #expect((20...65_555).contains(arrival.size))
            return true
        }
    }
}
