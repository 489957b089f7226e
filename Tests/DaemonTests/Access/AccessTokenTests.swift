import Access
import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Daemon

@Suite(.timeLimit(.minutes(15))) struct AccessTokenTests {
    private static let start = Timestamp(seconds: 1_800_000_000)

    private func known(_ tokens: AccessToken...) -> AccessTokens {
        AccessTokens(tokens: Dictionary(tokens.map { ($0.id, $0) }) { first, _ in first }, now: Self.start)
    }

    private func token(_ name: String, _ rules: [AccessPolicy.Rule], expiresAt: Timestamp? = nil) -> AccessToken {
        AccessToken(
            id: "id\(name)", createdAt: Self.start, name: name, hash: AccessToken.hash(of: "secret\(name)"),
            policy: AccessPolicy(rules: rules), expiresAt: expiresAt)
    }

    private func word(_ name: String) -> String { AccessToken.word(id: "id\(name)", secret: "secret\(name)") }

    private func request(_ method: HTTPMethod, _ target: String, _ headers: HTTPHeaders = HTTPHeaders()) -> HTTPRequest
    {
        var request = HTTPRequest(method, target, headers: headers)
        request.peer = HTTPPeer(entrance: .secured(nil))
        return request
    }

    @Test func aTokenIsKnownByItsDigestAlone() async throws {
        let tokens = known(token("ci", []), token("old", [], expiresAt: Self.start))
        #expect(try tokens.find(word("ci")).tokenName == "ci")
        let wrong = [
            "", "mt-", "mt-idci", "mt-idci-", "mt--secretci", "mt-idci-wrong", "mt-idold-secretci",
            "mt-idci-secretci-x",
            word("ci") + "x", "idci-secretci", "MT-idci-secretci", word("old"), String(repeating: "x", count: 100_000),
            "mt-idci-" + AccessToken.hash(of: "secretci"), "mt-\u{0}-\u{0}",
        ]
        for word in wrong {
            let error = #expect(throws: HTTPError.self) { try tokens.find(word) }
            #expect(error?.status == .forbidden && error?.message.contains("idci") == false)
        }
        let encoded = String(decoding: try JSON.encode(token("ci", [])), as: UTF8.self)
        #expect(!encoded.contains("secretci"))
        // One who shows nothing has nothing to prove, and cannot be shown.
        let anonymous = AccessToken(
            id: "x", createdAt: Self.start, name: "anonymous", hash: "", policy: AccessPolicy(rules: []))
        #expect(!anonymous.isProved(by: "", now: Self.start))
    }

    @Test func whereATokenIsShown() {
        #expect(AccessTokens.word(of: request(.get, "/info", ["Authorization": "Bearer abc"])) == "abc")
        #expect(AccessTokens.word(of: request(.get, "/v1/kv/a", ["authorization": "bearer abc"])) == "abc")
        #expect(AccessTokens.word(of: request(.get, "/v1/kv/a", ["X-Consul-Token": "abc"])) == "abc")
        #expect(AccessTokens.word(of: request(.get, "/v1/kv/a?token=abc")) == "abc")
        #expect(AccessTokens.word(of: request(.get, "/v1.41/info?token=abc", ["X-Consul-Token": "abc"])) == nil)
        #expect(AccessTokens.word(of: request(.get, "/info", ["Authorization": "Basic abc"])) == nil)
        // A proxy may show its own.
        let both: HTTPHeaders = ["Authorization": "Bearer proxy", "X-Consul-Token": "abc"]
        #expect(AccessTokens.word(of: request(.get, "/v1/kv/a", both)) == "abc")
        #expect(AccessTokens.word(of: request(.get, "/v1/kv/a?token=own", both)) == "own")
        // Clients that have none send an empty one.
        #expect(AccessTokens.word(of: request(.get, "/v1/kv/a?token=", ["X-Consul-Token": ""])) == nil)
    }

    @Test func consulsClientsAreToldThatTheirTokenIsGone() throws {
        let tokens = known(token("ci", []))
        let error = #expect(throws: HTTPError.self) {
            try tokens.caller(onDiscoveryPort: request(.get, "/v1/kv/a", ["X-Consul-Token": word("old")]))
        }
        #expect(error?.status == .forbidden && error?.message.hasPrefix("ACL not found") == true)
    }

    @Test func aPrefixIsOfBytesOfTheKeyItself() throws {
        let policy = AccessPolicy(rules: [.init(kind: .key, access: .write, prefix: "app/é")])
        let caller = Caller(token("ci", policy.rules))
        for (method, path) in [(HTTPMethod.put, "/v1/kv/app/%C3%A9"), (.get, "/v1/kv/app%2F%C3%A9x?recurse")] {
            #expect(throws: Never.self) { try caller.check(discovery: request(method, path)) }
        }
        let other: [(HTTPMethod, String)] = [
            (.put, "/v1/kv/app/e%CC%81"), (.put, "/v1/kv/app/"), (.get, "/v1/kv/?recurse"), (.get, "/v1/kv"),
            (.put, "/v1/kv/App/%C3%A9"), (.put, "/v1/kv//app/%C3%A9"), (.put, "/v1/kv/%zz"),
            (.put, "/v1/operator/kv/compact"), (.get, "/services"), (.get, "/v1/session/list"),
            (.post, "/tokens/create"),
        ]
        for (method, path) in other {
            let error = #expect(throws: HTTPError.self) { try caller.check(discovery: request(method, path)) }
            #expect(error?.status == .forbidden)
        }
    }

    @Test func aSingleKeyIsNotThoseThatBeginSo() throws {
        let caller = Caller(token("ci", [.init(kind: .key, access: .write, key: "app")]))
        for (method, path) in [
            (HTTPMethod.put, "/v1/kv/app?cas=0"), (.get, "/v1/kv/app?raw&index=7"), (.delete, "/v1/kv/app"),
        ] {
            #expect(throws: Never.self, "\(path)") { try caller.check(discovery: request(method, path)) }
        }
        let other: [(HTTPMethod, String)] = [
            (.get, "/v1/kv/app?recurse"), (.get, "/v1/kv/app?keys"), (.get, "/v1/kv/app?watch"),
            (.delete, "/v1/kv/app?recurse=1"),
            (.get, "/v1/kv/app/"), (.get, "/v1/kv/ap"), (.get, "/v1/kv/"),
        ]
        for (method, path) in other {
            #expect(throws: HTTPError.self, "\(path)") { try caller.check(discovery: request(method, path)) }
        }
    }

    @Test func aTransactionIsHeldToItsKeys() async throws {
        let caller = Caller(
            token(
                "ci",
                [.init(kind: .key, access: .write, prefix: "app/"), .init(kind: .key, access: .read, key: "motd")]))
        func check(_ operations: String) async throws {
            var transaction = request(.put, "/v1/txn")
            transaction.body = HTTPBody("[\(operations)]")
            try caller.check(discovery: transaction)
            try await caller.checkTransaction(&transaction)
        }
        func operation(_ verb: String, _ key: String) -> String { #"{"KV":{"Verb":"\#(verb)","Key":"\#(key)"}}"# }
        try await check(
            [operation("set", "app/a"), operation("get-tree", "app/"), operation("get", "motd")].joined(separator: ","))
        for wrong in [
            operation("set", "motd"), operation("get-tree", "motd"), operation("get", "other"),
            operation("delete-tree", "app"),
            #"{"Node":{"Verb":"get","Node":{"Node":"a"}}}"#, "{",
        ] {
            await #expect(throws: HTTPError.self, "\(wrong)") {
                try await check(operation("get", "motd") + "," + wrong)
            }
        }
    }

    @Test func tokenWithoutAdminIsGivenAReachLimit() throws {
        func limit(_ access: AccessPolicy.Access, _ reach: RouteRights.Reach) throws -> String? {
            let caller = Caller(token("ci", [.init(kind: .container, access: access)]))
            let call = request(.post, "/containers/create", [ReachLimit.field: "from the client"])
            return try caller.admit(call, to: .write(.container, .all, reach: reach)).headers[ReachLimit.field]
        }
        #expect(try limit(.write, .possible) == "token ci lacks admin permission on container")
        #expect(try limit(.admin, .possible) == nil)
        #expect(try limit(.write, .never) == nil)
    }

    /// To register a program is not to deploy one.
    @Test func theCatalogIsLessThanServices() {
        let program = AccessPolicy(rules: [.init(kind: .catalog, access: .write)])
        #expect(program.allows(.write, .catalog) && !program.allows(.read, .service))
        #expect(AccessPolicy(rules: [.init(kind: .service, access: .read)]).allows(.read, .catalog))
        #expect(!AccessPolicy(rules: [.init(kind: .service, access: .write, labels: ["a"])]).allows(.read, .catalog))
    }

    @Test func accessHoldsWhatIsBelowIt() throws {
        let policy = AccessPolicy(rules: [.init(kind: .service, access: .write), .init(kind: .node, access: .read)])
        #expect(policy.allows(.read, .service) && policy.allows(.write, .service) && !policy.allows(.admin, .service))
        #expect(policy.allows(.read, .node) && !policy.allows(.write, .node) && !policy.allows(.read, .secret))
        let all = AccessPolicy(rules: [.init(kind: .any, access: .admin)])
        #expect(AccessPolicy.Kind.allCases.allSatisfy { all.allows(.admin, $0) })
        #expect(!AccessPolicy(rules: []).allows(.read, .key, key: "a"))
    }

    @Test func theDiscoveryPortAsksForNothingUntilItIsTold() async throws {
        let reading = AccessPolicy.Rule(kind: .key, access: .read, prefix: "public/")
        let writing = AccessPolicy.Rule(kind: .key, access: .write)
        var get = request(.get, "/v1/kv/public/a")
        let put = request(.put, "/v1/kv/public/a")
        let shown = request(.put, "/v1/kv/public/a", ["X-Consul-Token": word("app")])
        let none = known()
        #expect(try none.caller(onDiscoveryPort: put) == nil)
        let some = known(token("app", [writing]))
        #expect(try some.caller(onDiscoveryPort: put) == nil, "there is no anonymous yet")
        #expect(try some.caller(onDiscoveryPort: shown)?.identity == .token("app"))
        get.headers["X-Consul-Token"] = "mt-no-such"
        #expect(throws: HTTPError.self) { try some.caller(onDiscoveryPort: get) }
        let closed = known(token("app", [writing]), token("anonymous", [reading]))
        get.headers["X-Consul-Token"] = nil
        #expect(throws: Never.self) { try closed.caller(onDiscoveryPort: get)?.check(discovery: get) }
        #expect(throws: HTTPError.self) { try closed.caller(onDiscoveryPort: put)?.check(discovery: put) }
        #expect(throws: Never.self) { try closed.caller(onDiscoveryPort: shown)?.check(discovery: shown) }
    }

    @Test func aCertificateCountsMoreThanAToken() async throws {
        let tokens = known(token("ci", []))
        let bearer: HTTPHeaders = ["Authorization": "Bearer \(word("ci"))"]
        #expect(try Caller(request(.get, "/info", bearer)) { tokens }.identity == .token("ci"))
        #expect(throws: HTTPError.self) { try Caller(request(.get, "/info", bearer)) { nil } }
        #expect(throws: HTTPError.self) { try Caller(request(.get, "/info")) { tokens } }
        var local = request(.get, "/info", bearer)
        local.peer = HTTPPeer(entrance: .local(user: 0))
        #expect(try Caller(local) { tokens }.right == .all)
    }

    @Test func accessFollowsStateChanges() async throws {
        let store = Store()
        let proposer = OfflineProposer(store)
        let known = KnownAccess(store, time: HandClock())
        #expect(known.now().tokens.isEmpty)
        try await store.update(through: proposer, at: Self.start) { try $0.put(token("ci", [])) }
        try await eventually { known.now().tokens["idci"]?.tokenName == "ci" }
        #expect(KnownAccess(store, time: HandClock()).now().tokens.count == 1, "what was there before")
        try await store.update(through: proposer, at: Self.start) { $0.delete(AccessToken.self, "idci") }
        try await eventually { known.now().tokens.isEmpty }
    }

    /// Who leads holds the caller to its labels: it hears from the manager that let the call in, and from nobody else, who that is.
    @Test func onlyManagersForwardCallerIdentity() throws {
        let rights = RouteRights.read(.service, .byLabels)
        let forged: HTTPHeaders = ["x-martlet-caller-TOKEN": "idother"]
        let ci = Caller(token("ci", [.init(kind: .service, access: .write)]))
        var call = request(.get, "/services", forged)
        #expect(try ci.admit(call, to: rights).headers[AccessToken.callerField] == "idci")
        #expect(try ci.admit(request(.get, "/services"), to: rights).headers[AccessToken.callerField] == "idci")
        call.peer = HTTPPeer(entrance: .local(user: 0))
        #expect(try Caller(call, { nil }).admit(call, to: rights).headers[AccessToken.callerField] == nil)
        call.peer = HTTPPeer(nodeID: "n1", role: "manager")
        #expect(try Caller(call, { nil }).admit(call, to: rights).headers[AccessToken.callerField] == "idother")
    }
}
