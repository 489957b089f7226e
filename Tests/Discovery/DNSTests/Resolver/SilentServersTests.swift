import Platform
import Testing

@testable import DNS

struct SilentServersTests {
    private static let server = SocketAddress.ipv4(IPv4Address(192, 0, 2, 1), 53)
    private static let usual = Duration.milliseconds(1_100)
    private static let short = SilentServers.patience

    private func patience(_ silent: SilentServers, at seconds: Int64) -> Duration {
        silent.patience(with: Self.server, Self.usual, at: seconds * 1_000_000_000)
    }

    private func miss(_ silent: SilentServers, at seconds: Int64...) {
        for time in seconds { silent.missed(Self.server, at: time * 1_000_000_000) }
    }

    @Test func aSilentServerIsNotWaitedForLong() {
        let silent = SilentServers()
        miss(silent, at: 0, 3)
        #expect(patience(silent, at: 3) == Self.usual)
        miss(silent, at: 6, 20)
        #expect(patience(silent, at: 6) == Self.short)
        #expect(patience(silent, at: 35) == Self.short)
        // Then one question gives it all the time again.
        #expect(patience(silent, at: 36) == Self.usual)
        miss(silent, at: 37)
        #expect(patience(silent, at: 37) == Self.short)
        silent.answered(Self.server)
        #expect(patience(silent, at: 37) == Self.usual)
    }

    /// The first server may know names that the others do not: a moment without a network must not cost it its turn.
    @Test func aMomentOfSilenceChangesNothing() {
        let silent = SilentServers()
        for _ in 0..<20 { miss(silent, at: 1) }
        #expect(patience(silent, at: 1) == Self.usual)
        silent.answered(Self.server)
        miss(silent, at: 10)
        #expect(patience(silent, at: 10) == Self.usual)
    }

    @Test func eachServerHasItsTime() {
        let file = UpstreamServers(
            resolvConf: "nameserver 192.0.2.1\nnameserver 192.0.2.2\noptions timeout:1 attempts:1")
        #expect(file.patience.total(servers: 2) == .seconds(2))
        #expect(UpstreamServers.Patience().total(servers: 8) == .seconds(30))
    }
}
