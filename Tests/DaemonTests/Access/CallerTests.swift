import Access
import Channels
import Discovery
import HTTP
import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import Daemon

@Suite struct CallerTests {
    private static let authority = CertificateAuthority.make(clusterID: "c1")

    private func certificate(_ role: ClientIdentity.Role) throws -> Certificate {
        try Self.authority.issue(
            CertificateRequest(signedBy: .generate()), to: try #require(ClientIdentity(name: "jane", role: role)),
            of: "c1", validity: .seconds(3600))
    }

    @Test func rightsFollowFromEntrance() throws {
        #expect(try Caller(HTTPPeer(entrance: .local(user: 0))).right == .all)
        #expect(try Caller(HTTPPeer(entrance: .open)).right == .all)
        #expect(try Caller(HTTPPeer(nodeID: "n1", role: "manager")).right == .all)
        #expect(try Caller(HTTPPeer(entrance: .secured(certificate(.admin)))).right == .all)
        #expect(try Caller(HTTPPeer(entrance: .secured(certificate(.readOnly)))).right == .read)
        #expect("\(try Caller(HTTPPeer(entrance: .secured(certificate(.admin)))))" == "jane (admin)")
    }

    @Test func unidentifiedCallerIsRefused() throws {
        let node = try TestCertificates.credentials(of: Self.authority, "n1", .manager).certificate
        let refused: [(HTTPPeer, HTTPStatus)] = [
            (HTTPPeer(), .unauthorized), (HTTPPeer(entrance: .secured(nil)), .unauthorized),
            (HTTPPeer(entrance: .secured(node)), .forbidden),
            (HTTPPeer(entrance: .secured(nil), nodeID: "n1", role: "manager"), .unauthorized),
        ]
        for (peer, status) in refused {
            let error = #expect(throws: HTTPError.self) { try Caller(peer) }
            #expect(error?.status == status)
        }
    }

    /// The discovery API holds the call to the names in the rules; every other entrance refuses it.
    @Test func aTokenForOneServiceMayCallOnlyWhatLooksAtNames() throws {
        let rule = AccessPolicy.Rule(kind: .catalog, access: .write, key: "web", part: .service)
        let token = AccessToken(
            id: "web", createdAt: .zero, name: "web", hash: AccessToken.hash(of: "secret"),
            policy: AccessPolicy(rules: [rule]))
        let caller = Caller(token)
        let registration = HTTPRequest(.put, "/v1/agent/service/register")
        #expect(throws: HTTPError.self) { try caller.check(discovery: registration) }
        #expect(try caller.catalogRights(for: registration) != .all)
        #expect(try caller.catalogRights(for: HTTPRequest(.get, "/v1/status/leader")) == .all)
        for path in ["/v1/kv/web", "/v1/agent/metrics", "/v1/event/list", "/v1/operator/autopilot/health", "/services"]
        {
            #expect(throws: HTTPError.self, "\(path)") { try caller.catalogRights(for: HTTPRequest(.get, path)) }
        }
        // A call that waits ends once the token may do less.
        var narrower = token
        narrower.policy = AccessPolicy(rules: [.init(kind: .catalog, access: .read, key: "web", part: .service)])
        let waiting = HTTPRequest(.get, "/v1/health/service/web?index=7")
        for (known, goesOn) in [(token, true), (narrower, false)] {
            let tokens = AccessTokens(tokens: ["web": known], now: .zero)
            #expect(caller.mayGoOn(with: waiting, needing: DiscoveryAPI.rights(for: waiting), tokens) == goesOn)
        }
    }

    @Test func revokedCertificateIsRefused() throws {
        let (gone, other) = (try certificate(.admin), try certificate(.admin))
        let tokens = AccessTokens(tokens: [:], revoked: [gone.serial], now: .zero)
        var request = HTTPRequest(.get, "/_ping")
        request.peer = HTTPPeer(entrance: .secured(gone))
        let error = #expect(throws: HTTPError.self) { try Caller(request, { tokens }) }
        #expect(error?.status == .unauthorized && error?.message.contains(gone.serial) == true)
        request.peer = HTTPPeer(entrance: .secured(other))
        #expect(try Caller(request, { tokens }).right == .all)
        #expect(gone.serial.count == 32 && gone.serial.allSatisfy(\.isHexDigit))
    }

    /// A client's connection to a manager that became a worker: nobody tells the node which certificates are taken back.
    @Test func aFormerManagerTakesNoCertificateOfTheCluster() async throws {
        let known = Mutex<AccessTokens?>(AccessTokens(tokens: [:], now: .zero))
        let routes: HTTPHandler = { _ in HTTPResponse(.ok) }
        let gate = AccessGate.handler(routes, nil, isRootOfCluster: true) { known.withLock { $0 } }
        func request(_ entrance: HTTPPeer.Entrance) -> HTTPRequest {
            var request = HTTPRequest(.get, "/info")
            request.peer = HTTPPeer(entrance: entrance)
            return request
        }
        let remote = request(.secured(try certificate(.admin)))
        #expect(try await gate(remote).status == .ok)
        known.withLock { $0 = nil }
        let error = await #expect(throws: HTTPError.self) { try await gate(remote) }
        #expect(error?.status == .serviceUnavailable)
        // An operator's own root has nothing to do with the cluster, and neither has the socket.
        let own = AccessGate.handler(routes, nil)
        #expect(try await own(remote).status == .ok)
        #expect(try await gate(request(.local(user: 0))).status == .ok)
    }

    @Test func aRevocationIsKnownAndTold() async throws {
        let store = Store()
        let told = Mutex<Set<String>>([])
        let known = KnownAccess(store, time: HandClock()) { known in told.withLock { $0 = known.revoked } }
        let proposer = OfflineProposer(store)
        var certificate = ClientCertificate(
            id: "aa", createdAt: .zero, name: "jane", role: "admin", issuer: "x", expiresAt: .zero)
        for revokedAt in [nil, Timestamp.zero] {
            certificate.revokedAt = revokedAt
            try await store.update(through: proposer, at: .zero) { try $0.put(certificate) }
        }
        try await eventually { known.now().revoked == ["aa"] && told.withLock { $0 } == ["aa"] }
        #expect(KnownAccess(store, time: HandClock()).now().revoked == ["aa"])
        try await store.update(through: proposer, at: .zero) { $0.delete(ClientCertificate.self, "aa") }
        try await eventually { known.now().revoked.isEmpty && told.withLock { $0 }.isEmpty }
    }
}
