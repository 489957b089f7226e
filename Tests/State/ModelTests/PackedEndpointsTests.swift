import Platform
import TestSupport
import Testing

@testable import Model

@Suite struct PackedEndpointsTests {
    private static let endpoints = (0..<6).map { (number: UInt8) in
        Endpoint(
            taskID: "t\(number)", taskName: number < 4 ? "web.1.t\(number)" : "né", serviceID: "s\(number / 2)",
            serviceName: "web\(number / 2)", nodeID: "n1", tunnelAddress: IPv4Address(192, 0, 2, 1),
            address: IPv4Address(10, 0, 0, number), aliases: number == 1 ? ["a", "b"] : [], isReady: number < 3)
    }

    @Test func endpointsAreReadAsTheyWereWritten() throws {
        #expect(try PackedEndpoints(decoding: PackedEndpoints(Self.endpoints).encoded).endpoints == Self.endpoints)
    }

    @Test func rolesAreReadAsTheyWereWritten() throws {
        var endpoints = Self.endpoints
        for (index, role) in [Endpoint.Role.leader, .follower, .candidate, .unready].enumerated() {
            endpoints[index].role = role
        }
        #expect(try PackedEndpoints(decoding: PackedEndpoints(endpoints).encoded).endpoints == endpoints)
    }

    /// A new member must be packed too, behind a new feature.
    @Test func allMembersArePacked() { #expect(Mirror(reflecting: Self.endpoints[0]).children.count == 10) }

    @Test func damagedBytesAreRefusedOrGiveValidEndpoints() async throws {
        try await Mutator([PackedEndpoints(Self.endpoints).encoded], spice: [[255, 255, 255, 255]], seed: 1).feed {
            bytes, _ in
            guard let read = try? PackedEndpoints(decoding: bytes) else { return false }
            #expect(
                (try? PackedEndpoints(decoding: PackedEndpoints(read.endpoints).encoded))?.endpoints == read.endpoints)
            return true
        }
    }
}
