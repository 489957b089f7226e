import Glibc
import Model
import Platform
import TestSupport
import Testing

@testable import Overlay

@Suite(.enabled(if: Probe.canCreateNetworkNamespaces), .timeLimit(.minutes(15)))
struct PortReservationsTests {
    @Test func aReservedPortCompletesNoHandshakeAndCannotBeTaken() async throws {
        try await TwoHosts.with { bed in
            let (host, key) = (bed.first.configuration.host, PortReservations.Key(transport: .tcp, port: 7000))
            var (first, second) = (PortReservations(), PortReservations())
            #expect(try first.reserve([key], in: host).isEmpty)
            let response = try TestClient.askTCP(
                bed.first.address, key.port, in: bed.second.namespace, milliseconds: 300)
            #expect(response == "error \(EINPROGRESS)")
            let failures = try second.reserve([key], in: host)
            #expect(failures[key]?.errno == EADDRINUSE && PortReservations.ofClients(among: failures, in: host).isEmpty)
            _ = try first.reserve([], in: host)
            #expect(try second.reserve([key], in: host).isEmpty)
        }
    }
}
