import Foundation
import HTTP
import Logins
import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import ControlAPI
@testable import Curl
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Users

/// The leader's routes with a clock that the test moves, and with a provider in memory.
final class LoginWorld: Sendable {
    struct ProviderState {
        var signer = TestProvider()
        /// See `TestProvider.token`.
        var changes = ""
        var userInfo = #"{"sub": "1"}"#
        var authorization = HTTPQuery()
    }

    final class Provider: Sendable { let state = Mutex(ProviderState()) }

    let cluster: TestCluster
    let clock = HandClock()
    let provider = Provider()
    private let router: Router

    init() async throws {
        cluster = try await TestCluster()
        var api = ClusterAPI(store: cluster.store, proposer: cluster.proposer, operations: cluster.members) { [clock] in
            clock.wall
        }
        api.clock = clock
        let desk = LoginDesk(cost: 1) { [provider, clock] request, _ in
            try Self.answer(request, provider.state.withLock { $0 }, at: clock.wall)
        }
        api.use(UserFeature(desk: desk))
        router = api.router()
        try await api.update { transaction in
            var configuration = transaction.proxyConfiguration
            configuration.settings.dashboardHost = "cluster.test"
            try transaction.put(configuration)
        }
    }

    private static func answer(_ request: TransferRequest, _ state: ProviderState, at now: Timestamp) throws
        -> TransferResponse
    {
        var response = TransferResponse(address: request.address)
        response.status = 200
        let body: String
        switch request.address.target {
        case "/keys": body = state.signer.keys
        case "/me": body = state.userInfo
        case "/token":
            guard case .bytes(let bytes) = request.body else { throw CancellationError() }
            let verifier = try HTTPQuery(parsing: String(decoding: bytes, as: UTF8.self))["code_verifier"] ?? ""
            #expect(Base64URL.text(Digest.sha256(verifier)) == state.authorization["code_challenge"])
            #expect(
                request.headers.contains {
                    $0 == ("Authorization", "Basic " + Data("martlet:s%2B".utf8).base64EncodedString())
                })
            let token = try state.signer.token(
                at: now, nonce: state.authorization["nonce"] ?? "", changes: state.changes)
            body = #"{"id_token": "\#(token)", "access_token": "a"}"#
        default: body = TestProvider.document
        }
        response.body = Array(body.utf8)
        return response
    }

    func call(_ method: HTTPMethod, _ path: String, _ body: String = "", headers: HTTPHeaders = HTTPHeaders())
        async throws -> TestAPI.Answer
    {
        let response: HTTPResponse
        do {
            response = try await router.respond(to: HTTPRequest(method, path, headers: headers, body: HTTPBody(body)))
        } catch {
            response = .failure(HTTPError(describing: error))
        }
        return TestAPI.Answer(status: response.status.code, bytes: try await response.body.collect(upTo: 1 << 20))
    }

    func step(_ name: String, _ form: [String: String], session: String? = nil, from address: String = "198.51.100.1")
        async throws
        -> TestAPI.Answer
    {
        var headers: HTTPHeaders = [LoginField.address: address]
        headers[LoginField.session] = session
        return try await call(
            .post, "/cluster/logins/\(name)", String(decoding: try JSON.encode(form), as: UTF8.self), headers: headers)
    }

    /// Adds or changes a user, and returns the code of the invitation.
    func invite(_ path: String = "/cluster/users", _ body: String = #"{"Name": "jane", "Role": {"Name": "viewer"}}"#)
        async throws -> String
    {
        String(try #require(try await call(.post, path, body).member("Invitation")?.cut(byte: "=").after))
    }

    /// Adds jane with the password `first password`.
    func addJane() async throws -> LoginResult {
        try await step("accept", ["Invitation": try await invite(), "Password": "first password"]).decode(
            LoginResult.self)
    }

    func isOpen(_ session: String?) async throws -> Bool {
        try await step("account", [:], session: session).status == 200
    }

    /// Goes through both steps of a login at the provider.
    func logInAtProvider(changes: String = "", secret: String? = nil) async throws -> TestAPI.Answer {
        let own = String(repeating: "s", count: 32)
        let url = try #require(try await step("begin-provider", ["Secret": own]).member("URL"))
        let query = try HTTPQuery(parsing: String(url.cut(byte: "?").after ?? ""))
        provider.state.withLock { ($0.authorization, $0.changes) = (query, changes) }
        return try await step("end-provider", ["Secret": secret ?? own, "Code": "c", "State": query["state"] ?? ""])
    }
}
