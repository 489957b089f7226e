import APIClient
import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import Dispatcher
@testable import Logins
@testable import Manager
@testable import ManagerTestSupport
@testable import Users

@Suite(.timeLimit(.minutes(15))) struct TaskIdentityTests {
    private let cluster: TestCluster
    private let api: ClusterAPI

    /// The task `t1` of `shop_web` on `n1` has an audience, and `t2` beside it has none.
    init() async throws {
        let cluster = try await TestCluster()
        self.cluster = cluster
        var api = ClusterAPI(store: cluster.store, proposer: cluster.proposer, operations: cluster.members) {
            cluster.time.wall
        }
        api.clock = cluster.time
        self.api = api
        try await cluster.addNode("n1")
        try await cluster.addService("shop_web")
        try await cluster.change(Service.self, "shop_web") { $0.spec.labels = [StackLabel.name: "shop"] }
        for id in ["t1", "t2"] { try await cluster.addTask(id, service: "shop_web", node: "n1") }
        try await cluster.change(ClusterTask.self, "t1") { $0.spec.adoptIdentity(from: [Label.identity.name: "vault"]) }
    }

    private func claims(_ task: String = "t1", on node: String = "n1") -> IdentityClaims? {
        IdentityClaims(ofTask: task, on: node, issuer: "https://id.test", cluster.snapshot, at: start)
    }

    /// Checks a token against the published keys, with the code that checks the tokens of logins.
    private func verified(_ token: String) throws -> JSONValue {
        let keys = try JSON.decode(JSONValue.self, from: JSON.encode(cluster.snapshot.identityDocuments.keySet))
        return try IDToken.signedContent(of: token, keys: keys)
    }

    private func token() async throws -> String {
        let key = try #require(cluster.snapshot.identityIssuer?.signingKey)
        let tokens = try await TokenSigner(issuer: "https://id.test", key: key)
            .tokens(of: ["t1"], on: "n1", cluster.snapshot, at: cluster.time.wall)
        return try #require(tokens["t1"])
    }

    private func post(_ path: String, query: [(String, String?)] = [], _ body: String = "{}") async throws {
        _ = try await api.router().respond(to: HTTPRequest(.post, path, query: query, body: HTTPBody(body)))
    }

    private var states: [IdentityIssuer.Key.State] { cluster.snapshot.identityDocuments.keys.map(\.state) }

    @Test func nodeGetsTokensOnlyForItsOwnRunningTasksWithAnAudience() async throws {
        #expect(claims()?.subject == "stack:shop:service:shop_web")
        #expect(claims(on: "n2") == nil && claims("t2") == nil && claims("unknown") == nil)
        try await cluster.change(ClusterTask.self, "t1") { $0.status.state = .shutdown }
        #expect(claims() == nil)
    }

    @Test(arguments: [
        ("preview", "preview:main:stack:shop:service:shop_web"), ("copy", "copy:main:stack:shop:service:shop_web"),
        ("team", "team:team=red:stack:shop:service:shop_web"), ("deployer", "stack:shop:service:shop_web"),
        ("colon", "stack:a%3Aservice%3Ab:service:shop_web"), ("no stack", "service:shop_web"),
    ])
    func subjectTellsWhoHasChosenTheName(kind: String, subject: String) async throws {
        var record = StackSettings(of: "shop", at: start)
        if kind == "preview" { record.preview = .init(parent: "main", branch: "fix", expiresAt: start) }
        if kind == "copy" { record.owner = .init(team: nil, original: "main") }
        try await cluster.write { try $0.put(record) }
        try await cluster.change(Service.self, "shop_web") { service in
            if kind == "team" { service.team = Team(labels: ["team": "red"]) }
            if kind == "deployer" { service.team = Team(labels: [StackLabel.name: "shop"]) }
            if kind == "colon" { service.spec.labels = [StackLabel.name: "a:service:b"] }
            if kind == "no stack" { service.spec.labels = nil }
        }
        #expect(claims()?.subject == subject)
    }

    @Test func oneTimeCommandHasTheIdentityOfAServiceThatItsAuthorControls() async throws {
        try await cluster.addService("run")
        try await cluster.change(ClusterTask.self, "t1") { $0.serviceID = "run" }
        try await cluster.change(Service.self, "run") {
            $0.spec.labels = [
                StackLabel.name: "shop", Label.command.name: "true", Label.commandService.name: "shop_web",
            ]
        }
        #expect(claims()?.subject == "stack:shop:service:shop_web")
        try await cluster.change(Service.self, "run") { $0.team = Team(labels: ["team": "red"]) }
        #expect(claims()?.subject == "team:team=red:stack:shop:service:run")
    }

    @Test func scheduledRotationUsesAPublishedKeyAndKeepsTokensValid() async throws {
        try await api.maintainIdentityKeys()
        #expect(states == [.signing, .next])
        let next = cluster.snapshot.identityIssuer?.keys.last?.id
        cluster.time.advance(by: IdentityIssuer.Limits.period - .seconds(1))
        try await api.maintainIdentityKeys()
        #expect(states == [.signing, .next])
        let old = try await token()
        cluster.time.advance(by: .seconds(1))
        try await api.maintainIdentityKeys()
        #expect(states == [.retired, .signing, .next] && cluster.snapshot.identityIssuer?.signingKey?.id == next)
        #expect(cluster.snapshot.identityIssuer?.keys.first?.privateKey == nil)
        #expect(try verified(old)["aud"]?.text == "vault")
        cluster.time.advance(by: IdentityIssuer.Limits.retention)
        try await api.maintainIdentityKeys()
        #expect(states == [.signing, .next])
        #expect(throws: OpenIDError.self) { try verified(old) }
    }

    @Test(arguments: ["revocation", "restore"]) func earlierTokensAreInvalidAfter(event: String) async throws {
        try await post("/cluster/identity", #"{"Issuer":"https://id.test/a"}"#)
        let old = try await token()
        if event == "restore" {
            try await ClusterRecovery.write(nil, to: cluster.store, through: cluster.proposer, at: start)
            try await api.maintainIdentityKeys()
        } else {
            try await post("/cluster/identity/rotate", query: [("revoke", "1")])
        }
        #expect(throws: OpenIDError.self) { try verified(old) }
        #expect(try verified(await token())["task"]?.text == "t1")
        #expect(cluster.snapshot.identityDocuments.discovery.issuer == "https://id.test/a")
    }

    @Test(arguments: [
        "http://id.test", "https://", "https:///a", "https://id.test/", "https://id.test?a", "https://a b",
    ])
    func invalidIssuerIsRefused(url: String) async throws {
        await #expect(throws: (any Error).self) { try await post("/cluster/identity", #"{"Issuer":"\#(url)"}"#) }
        #expect(cluster.snapshot.identityIssuer == nil)
    }

    @Test func firstRequestCreatesTheKeysAndARotationRenewsTheTokens() async throws {
        let dispatcher = Dispatcher(
            store: cluster.store, proposer: cluster.proposer, clock: cluster.time, members: cluster.members,
            logs: LogBroker())
        let link = TestLink()
        let renewal = { await link.hear { $0 == .renewIdentityTokens ? true : nil } }
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer {
                link.close()
                group.cancelAll()
            }
            group.addTask { [api] in await IdentityKeyLoop(api: api, dispatcher: dispatcher).run() }
            group.addTask { await dispatcher.run() }
            group.addTask { try? await dispatcher.serve(link, nodeID: "n1") }
            link.register("n1")
            _ = try #require(await link.session())
            #expect(cluster.snapshot.identityIssuer == nil)
            link.say(.identityRequest(taskIDs: ["t1"]))
            #expect(await renewal() == true)
            link.say(.identityRequest(taskIDs: ["t1", "t2"]))
            let tokens = await link.hear { if case .identityTokens(let tokens) = $0 { tokens } else { nil } }
            #expect(tokens?.count == 1)
            let claims = try verified(tokens?["t1"] ?? "")
            #expect(claims["iss"]?.text == "urn:martlet:cluster" && claims["cluster"]?.text == "cluster")
            #expect(claims["exp"]?.integer == start.seconds + 3600)
            try await post("/cluster/identity/rotate")
            #expect(await renewal() == true)
        }
    }
}
