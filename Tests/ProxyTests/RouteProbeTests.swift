import Channels
import HTTP
import Model
import Platform
import Testing

@testable import Proxy

@Suite(.timeLimit(.minutes(15))) struct RouteProbeTests {
    private static let authority = CertificateAuthority.make(clusterID: "c1")

    private static func issue(_ host: String) throws -> SiteCredentials {
        try authority.issue(forSite: host, validity: .seconds(3_600), now: WallClock.now())
    }

    @Test func probeComparesTheServedCertificateWithThoseOfItsRoute() async throws {
        let served: SiteCredentials = try Self.issue("*.shop.test")
        let context = try TLSContext.apiServer(key: served.key, chain: served.chain, clientRoots: [Self.authority.root])
        let loop = try EventLoop(name: "site")
        defer { loop.stop() }
        let server = HTTPServer(loop: loop) { _ in try .json(["ok"]) }
        let address = try server.listen(on: .ipv4(.loopback, 0)) { stream in
            let secured = try await TLSStream.handshake(over: stream, context, within: .seconds(60), on: stream.loop)
            return (secured, HTTPPeer(entrance: .secured(secured.peer)))
        }
        let route = WebRoute(host: try #require(RouteHost("www.shop.test")), path: "")
        var table = ProxyTable()
        func probe() async throws -> RouteProbe.Answer {
            var probe = RouteProbe(
                url: "https://www.shop.test/", address: "\(address)", key: nil, timeout: .seconds(60))
            probe.fingerprints = RouteProbe.fingerprints(of: route, in: table)
            return try await probe.send()
        }
        #expect(try await probe() == .status(200), "a route without a certificate accepts any")
        table.certificates["www.shop.test"] = Base64Bytes(try Self.issue("www.shop.test").pem)
        #expect(try await probe() == .wrongCertificate(status: 200))
        table.certificates["*.shop.test"] = Base64Bytes(served.pem)
        #expect(try await probe() == .status(200))
        await server.shutdown(within: .milliseconds(100))
    }

    @Test func routeWithoutTLSExpectsNoCertificate() throws {
        var route = WebRoute(host: try #require(RouteHost("shop.test")), path: "")
        var table = ProxyTable()
        table.certificates["shop.test"] = Base64Bytes(try Self.issue("shop.test").pem)
        #expect(RouteProbe.fingerprints(of: route, in: table)?.count == 1)
        route.tls = .off
        #expect(RouteProbe.fingerprints(of: route, in: table) == nil)
    }
}
