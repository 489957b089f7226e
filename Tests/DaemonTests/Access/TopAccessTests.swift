import Access
import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import Daemon

struct TopAccessTests {
    private static let path: String = "/containers/web/top"

    /// Sends `docker top web axeww` through the gate, and returns the call that a handler answered.
    private func answeredCall(
        access: AccessPolicy.Access, peer: HTTPPeer = HTTPPeer(entrance: .secured(nil)),
        post: @escaping @Sendable () throws -> HTTPStatus = { .ok }
    ) async throws -> String {
        let token = AccessToken(
            id: "id", createdAt: .zero, name: "ci", hash: AccessToken.hash(of: "secret"),
            policy: AccessPolicy(rules: [.init(kind: .container, access: access)]))
        let gate = AccessGate(
            calls: OpenCalls(time: HandClock()), tokens: { AccessTokens(tokens: ["id": token], now: .zero) },
            route: { request in
                let isPost = request.method == .post
                return AccessGate.Route(
                    rights: isPost ? .write(.container, .byLabels, reach: .possible) : .read(.container, .byLabels)
                ) { HTTPResponse(isPost ? try post() : .ok, body: HTTPBody("\($0.method) \($0.target)")) }
            })
        var request = HTTPRequest(.get, Self.path + "?ps_args=axeww")
        request.headers["Authorization"] = "Bearer \(AccessToken.word(id: "id", secret: "secret"))"
        request.peer = peer
        return String(decoding: try await gate.respond(to: request).body.collect(upTo: 100), as: UTF8.self)
    }

    @Test func optionsNeedThePermissionOfExec() async throws {
        #expect(try await answeredCall(access: .read) == "GET \(Self.path)")
        #expect(try await answeredCall(access: .write) == "POST \(Self.path)?ps_args=axeww")
    }

    @Test(arguments: [HTTPStatus.forbidden, .notFound, .methodNotAllowed])
    func refusalByTheLeaderOrTheNodeGivesFixedColumns(_ status: HTTPStatus) async throws {
        #expect(try await answeredCall(access: .write) { status } == "GET \(Self.path)")
        #expect(try await answeredCall(access: .write) { throw HTTPError(status, "no") } == "GET \(Self.path)")
    }

    @Test func errorOfPsReachesTheCaller() async {
        await #expect(throws: HTTPError.self) {
            try await answeredCall(access: .write) { throw HTTPError(.badRequest, "ps: unknown option") }
        }
    }

    @Test func forwardedRequestDoesNotGetTheManagersPermissions() async throws {
        let manager = HTTPPeer(nodeID: "n1", role: "manager")
        #expect(try await answeredCall(access: .read, peer: manager).hasPrefix("GET "))
    }
}
