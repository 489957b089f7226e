import Model
import Platform
import TestSupport
import Testing

@testable import Overlay

@Suite(.enabled(if: Probe.canCreateNetworkNamespaces && Probe.hasProgram("nft")), .timeLimit(.minutes(15)))
struct HandshakeProbeTests {
    /// VXLAN packets that carry TCP over IPv4.
    private static let innerTCP = "udp dport 4789 @th,224,16 0x0800 @th,312,8 6"

    private static func drop(_ match: String, in bed: TwoHosts) throws {
        let table = "table ip card { chain wire { type filter hook prerouting priority -450; \(match) drop; }; }"
        _ = try TestNetwork.output(of: ["nft", table], in: bed.second.namespace)
    }

    @Test func tcpPassesACardThatCorruptsOuterChecksumsAndAnyOtherLossIsFound() async throws {
        try await TwoHosts.with { bed in
            try Self.drop(Self.innerTCP + " udp checksum != 0", in: bed)
            let working = try await bed.first.network.testPeers()
            #expect(working.silent.isEmpty && working.withoutTCP.isEmpty)

            try Self.drop(Self.innerTCP, in: bed)
            let broken = try await bed.first.network.testPeers()
            #expect(broken.silent.isEmpty && broken.withoutTCP == [bed.second.id])
        }
    }
}
