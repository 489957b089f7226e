import Foundation
import Platform
import TestSupport
import Testing

@testable import DNS

@Suite struct PackedNamesTests {
    private static let state = NameState(
        revision: 9,
        networks: [
            NetworkNames(
                id: "net-a", name: "app", subnets: [IPv4Prefix(address: IPv4Address(10, 0, 1, 0), length: 24)],
                entries: [
                    NameEntry(
                        name: "web",
                        addresses: [.ipv4(IPv4Address(10, 0, 1, 2)), .ipv6(IPv6Address(high: 1, low: .max))]),
                    NameEntry(name: "häuser", addresses: []),
                ], pointers: [NamePointer(address: .ipv4(IPv4Address(10, 0, 1, 2)), name: "web")]),
            NetworkNames(id: "net-b", name: "other"),
        ])

    @Test func namesComeBackAsTheyWere() throws {
        #expect(try PackedNames.unpack(PackedNames.pack(Self.state)) == Self.state)
        let json = try JSONEncoder().encode(PackedNames(Self.state))
        #expect(try JSONDecoder().decode(PackedNames.self, from: json).state == Self.state)
    }

    @Test func damagedNamesAreRefused() async throws {
        #expect(throws: ResolverError.self) { try PackedNames.unpack([]) }
        #expect(throws: ResolverError.self) { try PackedNames.unpack(PackedNames.pack(Self.state) + [0]) }
        let spice: [[UInt8]] = [[255, 255, 255, 255], [0, 0, 0, 0], [4], [6], [33]]
        try await Mutator([PackedNames.pack(Self.state)], spice: spice, seed: 1).feed { bytes, _ in
            guard let state = try? PackedNames.unpack(bytes) else { return false }
            #expect(state.networks.count <= bytes.count)
            return true
        }
    }
}
