import Channels
import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(15))) struct RejoinTokenTests {
    /// A cluster with the workers `off` and `other`, which are down.
    private func run(_ body: (TestAPI) async throws -> Void) async throws {
        try await TestAPI.run { api in
            let root = String(decoding: CertificateAuthority.make(clusterID: "cluster").root.pem, as: UTF8.self)
            let tokens = JoinTokens(worker: "SWMTKN-1-root-worker", manager: "SWMTKN-1-root-manager")
            try await api.cluster.write {
                try $0.put(
                    ClusterSecrets(
                        id: "cluster", createdAt: start, joinTokens: tokens, rootCertificate: root, rootKey: ""))
            }
            for id in ["off", "other"] { try await api.cluster.addNode(id, state: .down) }
            try await body(api)
        }
    }

    private func issue(_ api: TestAPI, for node: String = "off") async throws -> String {
        let answer = try await api.call(.post, "/nodes/\(node)/rejoin-token", "{}")
        try #require(answer.status == 200, "\(answer.text)")
        return try answer.decode(RejoinTokenResponse.self).token
    }

    /// The node's ID, or the message of the refusal.
    private func redeem(_ token: String, _ api: TestAPI, after seconds: Int = 0) async throws -> String {
        do {
            return try await api.cluster.store.update(through: api.cluster.proposer, at: start + .seconds(seconds)) {
                try RejoinPolicy.redeem(token, in: &$0)
            }.value
        } catch let error as HTTPError {
            #expect(error.status == .forbidden)
            return error.message
        }
    }

    @Test func tokenWorksOnceAndOnlyItsHashIsStored() async throws {
        try await run { api in
            let token = try await issue(api)
            let grant = try #require(api.cluster.snapshot.get(RejoinGrant.self, "off"))
            let secret = try #require(JoinToken(token)).secret
            #expect(grant.digest == Digest.hex(Digest.sha256(token)))
            #expect(!String(decoding: try JSON.encode(grant), as: UTF8.self).contains(secret))
            #expect(throws: HTTPError.self) {
                try CertificatePolicy.role(of: token, in: api.cluster.snapshot, now: start)
            }
            async let first = redeem(token, api)
            async let second = redeem(token, api)
            let results = try await [first, second].sorted()
            #expect(results[0] == "off" && results[1].contains("is invalid"), "\(results)")
        }
    }

    @Test func tokenExpiresAndIsReplacedByTheNextOne() async throws {
        try await run { api in
            let (old, new) = (try await issue(api), try await issue(api))
            #expect(try await redeem(old, api).contains("is invalid"))
            #expect(try await redeem(new, api, after: 3600).contains("expired at"))
            #expect(try await redeem(new, api, after: 3599) == "off")
        }
    }

    @Test(arguments: 1...3) func corruptTokensAreRefusedAndDoNotUseUpTheRightOne(seed: UInt64) async throws {
        try await run { api in
            let token = try await issue(api)
            _ = try await issue(api, for: "other")
            var random = Seeded(seed)
            var wrong = [String(token.dropLast(3)) + "other", "SWMTKN-1-root-worker", "SWMTKN-1-root-rejoin", ""]
            for _ in 0..<100 {
                var bytes = Array(token.utf8)
                bytes[.random(in: bytes.indices, using: &random)] ^= .random(in: 1...255, using: &random)
                wrong += [bytes, Array(bytes.prefix(.random(in: bytes.indices, using: &random)))]
                    .map { String(decoding: $0, as: UTF8.self) }
            }
            for text in wrong { #expect(try await redeem(text, api).contains("is invalid"), "\(text)") }
            #expect(try await redeem(token, api) == "off")
        }
    }

    @Test func onlyAWorkerThatIsDownGetsOrUsesAToken() async throws {
        let changes: [(String, @Sendable (inout Node) -> Void)] = [
            ("is connected", { $0.status.state = .ready }), ("may still be connected", { $0.status.state = .unknown }),
            ("is a manager", { $0.spec.role = .manager }), ("is a manager", { $0.role = .manager }),
            ("has left", { $0.status.note(.left) }),
        ]
        for (reason, change) in changes {
            try await run { api in
                let token = try await issue(api)
                try await api.cluster.change(Node.self, "off", change)
                #expect(try await redeem(token, api).contains(reason))
                let answer = try await api.call(.post, "/nodes/off/rejoin-token", "{}")
                #expect(answer.status == 409 && answer.text.contains(reason), "\(answer.text)")
            }
        }
    }

    @Test func removalOfTheNodeDeletesItsGrant() async throws {
        try await run { api in
            let token = try await issue(api)
            #expect(try await api.call(.delete, "/nodes/off").status == 200)
            #expect(api.cluster.snapshot.all(RejoinGrant.self).isEmpty)
            #expect(try await redeem(token, api).contains("is invalid"))
            #expect(try await api.call(.post, "/nodes/off/rejoin-token", "{}").status == 404)
        }
    }

    @Test func invalidValidityIsRefused() async throws {
        try await run { api in
            for validity in [0, -1, 8 * 86_400_000_000_000, Int64.max] {
                let response = try await api.call(.post, "/nodes/off/rejoin-token", #"{"Validity":\#(validity)}"#)
                #expect(response.status == 400)
            }
            #expect(api.cluster.snapshot.all(RejoinGrant.self).isEmpty)
        }
    }

    @Test(arguments: [(NodeState.down, 0, true), (.unknown, 0, true), (.down, 1, false), (.ready, 0, false)])
    func statusNamesAnExpiredCertificate(state: NodeState, secondsLeft: Int, isNamed: Bool) async throws {
        try await run { api in
            try await api.cluster.change(Node.self, "off") { node in
                node.status.state = state
                node.certificate = NodeCertificate(issuer: "root", trusted: ["root"])
                node.certificate?.expiresAt = start + .seconds(secondsLeft)
            }
            let status = try await api.get("/nodes/off").decode(Node.self).status
            #expect((status.reason == .certificateExpired) == isNamed)
            #expect((status.message ?? "").contains("'clusterctl node rejoin-token off'") == isNamed)
            #expect(try await api.call(.post, "/nodes/off/rejoin-token", "{}").status == (state == .ready ? 409 : 200))
        }
    }
}
