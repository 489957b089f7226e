import HTTP
import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Users

@Suite(.timeLimit(.minutes(15))) struct SessionRoutesTests {
    private func makeToken(_ api: TestAPI, _ name: String, more: String = "") async throws -> String {
        let body = #"{"Name":"\#(name)","Policy":{"rules":[]}\#(more)}"#
        return try #require(try await api.call(.post, "/tokens/create", body).member("Token"))
    }

    private func logIn(_ api: TestAPI, _ proof: String) async throws -> String? {
        try await api.call(.post, "/cluster/sessions", #"{"Secret":"\#(proof)"}"#).member("Secret")
    }

    private func isOpen(_ word: String?, _ api: TestAPI, after seconds: Int = 0) throws -> Bool {
        let (id, secret) = try #require(word.flatMap(AccessToken.parts))
        return api.cluster.snapshot.get(AccessToken.self, id)?.session(
            AccessToken.hash(of: secret), now: start + .seconds(seconds)) != nil
    }

    @Test func sessionLastsTwelveHoursAndNoLongerThanItsToken() async throws {
        try await TestAPI.run { api in
            let long = try await logIn(api, try await makeToken(api, "long"))
            #expect(try isOpen(long, api, after: 12 * 3600 - 1))
            #expect(try !isOpen(long, api, after: 12 * 3600))
            let short = try await logIn(api, try await makeToken(api, "short", more: #","TTL":60000000000"#))
            #expect(try isOpen(short, api, after: 59))
            #expect(try !isOpen(short, api, after: 60))
        }
    }

    @Test func onlyTheTokenOpensASession() async throws {
        try await TestAPI.run { api in
            let token = try await makeToken(api, "team")
            let session = try #require(try await logIn(api, token))
            for proof in [session, token + "0", "", "mt-a-b"] { #expect(try await logIn(api, proof) == nil) }
            #expect(try !isOpen(token, api))
        }
    }

    @Test func logoutEndsOneSessionAndRemovalOfTheTokenEndsAll() async throws {
        try await TestAPI.run { api in
            let token = try await makeToken(api, "team")
            let (first, second) = (try #require(try await logIn(api, token)), try await logIn(api, token))
            #expect(try await api.call(.post, "/cluster/sessions/end", #"{"Secret":"\#(first)"}"#).status == 204)
            #expect(try [isOpen(first, api), isOpen(second, api)] == [false, true])
            _ = try await api.call(.delete, "/tokens/team")
            #expect(try !isOpen(second, api))
        }
    }

    @Test func tooManySessionsEndTheOldest() async throws {
        try await TestAPI.run { api in
            let token = try await makeToken(api, "team")
            var sessions: [String?] = []
            for _ in 0...UserLimits.tokenSessions { sessions.append(try await logIn(api, token)) }
            #expect(try sessions.prefix(2).map { try isOpen($0, api) } == [false, true])
        }
    }
}
