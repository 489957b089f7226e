import TestSupport
import Testing

@testable import Doctor

@Suite struct OpenPortTests {
    private let listing = """
        udp UNCONN 0 0 127.0.0.53%lo:53 0.0.0.0:* users:(("systemd-resolve",pid=5,fd=13))
        udp UNCONN 0 0 0.0.0.0:4789 0.0.0.0:*
        tcp LISTEN 0 128 0.0.0.0:22 0.0.0.0:* users:(("sshd",pid=7,fd=3))
        tcp LISTEN 0 128 [::]:22 [::]:* users:(("sshd",pid=7,fd=4))
        tcp LISTEN 0 128 *:443 *:* users:(("haproxy",pid=9,fd=4),("clusterd",pid=8,fd=30))
        tcp LISTEN 0 128 10.0.0.5:5432 0.0.0.0:* users:(("postgres",pid=11,fd=5))
        tcp LISTEN 0 128 [2001:db8::5]:25 [::]:* users:(("master",pid=12,fd=5))
        """

    @Test func onlyPortsAtPublicAddressesAreListed() {
        #expect(
            OpenPort.list(in: listing).map { "\($0.port) \($0.owner)" } == [
                "22/tcp sshd", "25/tcp master", "443/tcp clusterd, haproxy", "4789/udp the kernel",
            ])
    }

    @Test func damagedListingsGiveEachPortOnce() async throws {
        try await Mutator([Array(listing.utf8)], spice: [":", "%", "\"", "["].map { Array($0.utf8) }, seed: 56).feed {
            bytes, _ in
            let ports = OpenPort.list(in: String(decoding: bytes, as: UTF8.self)).map(\.port)
            #expect(Set(ports).count == ports.count)
            return !ports.isEmpty
        }
    }
}
