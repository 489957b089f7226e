import Platform
import Testing

@testable import Overlay

struct FloatingGuardTests {
    @Test(arguments: [("192.0.2.100", "192.0.2.101"), ("2001:db8::100", "2001:db8::101")])
    func onlyAWholeAnnouncementOfTheAddressCounts(own: String, other: String) throws {
        let (address, card) = (try #require(AddressRange(own)), MACAddress(value: 0x0200_0000_0007))
        let packet = FloatingAddress.announcement(of: address, at: card)
        #expect(FloatingGuard.announcer(of: address, in: packet + [0, 0]) == card)
        #expect(FloatingGuard.announcer(of: try #require(AddressRange(other)), in: packet) == nil)
        for position in packet.indices {
            #expect(FloatingGuard.announcer(of: address, in: Array(packet[..<position])) == nil)
            var damaged = packet
            damaged[position] ^= 0x40
            let isChecksum = address.isIPv6 && (2...3).contains(position)
            #expect((FloatingGuard.announcer(of: address, in: damaged) == card) == isChecksum)
        }
    }
}
