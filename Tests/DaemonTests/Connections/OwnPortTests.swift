import Agent
import Channels
import Model
import Platform
import TestSupport
import Testing

@testable import Daemon

/// Managers whose advertised address does not lead back to them.
@Suite(.timeLimit(.minutes(15))) struct OwnPortTests {
    private static let authority = CertificateAuthority.make(clusterID: "c1")

    private static func port(
        _ role: PeerIdentity.Role, advertising address: SocketAddress, listening listen: SocketAddress
    ) throws -> OwnPort {
        let whereabouts = Whereabouts()
        whereabouts.place("m1", at: NodePlace(advertise: address, dataPath: .loopback), problem: nil)
        return OwnPort(
            credentials: CurrentCredentials(try TestCertificates.credentials(of: authority, "m1", role)),
            whereabouts: whereabouts, listen: listen)
    }

    @Test func managerReachesItselfBehindNAT() async throws {
        let loop = try EventLoop(name: "own-port", time: HandClock())
        defer { loop.stop() }
        let credentials = CurrentCredentials(try TestCertificates.credentials(of: Self.authority, "m1", .manager))
        let manager = try ChannelListener(
            on: .ipv4(.loopback, 0), authentication: CertificateAuthentication(credentials) { _, _ in nil }, loop: loop
        ) { channel in while (try? await channel.receiveBytes()) != nil {} }
        defer { manager.close() }
        let advertised = try ClosedPort.make()
        let links = ClusterLinks(
            credentials, loop: loop,
            own: try Self.port(.manager, advertising: advertised, listening: manager.address))
        let own = ManagerEndpoint(nodeID: "m1", address: "\(advertised)")
        try await ManagerConnector(links: links) { [own] }.connect(to: []).close()
        // Members may still have a former address of it.
        try await links.open(.renew, to: "\(try ClosedPort.make())", expecting: "m1").close()
        await #expect(throws: SystemError.self) {
            try await links.open(.dispatch, to: "\(advertised)", expecting: "m2")
        }
    }

    @Test func onlyTheManagersOwnAddressIsReplaced() throws {
        let advertised = SocketAddress.ipv4(IPv4Address(192, 0, 2, 1), 2377)
        let everywhere = try Self.port(.manager, advertising: advertised, listening: .ipv4(.any, 7))
        #expect(everywhere.address(insteadOf: "192.0.2.1:2377", of: nil) == .ipv4(.loopback, 7))
        #expect(everywhere.address(insteadOf: "192.0.2.2:2377", of: nil) == nil)
        #expect(everywhere.address(insteadOf: "192.0.2.1:2377", of: "m2") == nil)
        let listen = SocketAddress.ipv4(IPv4Address(10, 0, 0, 1), 7)
        let one = try Self.port(.manager, advertising: advertised, listening: listen)
        #expect(one.address(insteadOf: "192.0.2.1:2377", of: nil) == listen)
        let worker = try Self.port(.worker, advertising: advertised, listening: listen)
        #expect(worker.address(insteadOf: "192.0.2.1:2377", of: nil) == nil)
    }
}
