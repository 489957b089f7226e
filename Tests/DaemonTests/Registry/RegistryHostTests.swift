import HTTP
import Testing

@testable import Daemon

@Suite struct RegistryHostTests {
    /// `docker login` sends a name and a password (RFC 7617).
    @Test func aTokenIsThePassword() {
        func shown(_ header: String) -> String? {
            RegistryHost.withToken(HTTPRequest(.get, "/v2/", headers: ["Authorization": header])).headers[
                "Authorization"]
        }
        #expect(shown("Basic YW5uOm10LWEtYg==") == "Bearer mt-a-b")
        #expect(shown("basic YW5uOm10LWEtYg==") == "Bearer mt-a-b")
        #expect(shown("Bearer mt-a-b") == "Bearer mt-a-b")
        for header in ["Basic", "Basic !", "Basic ", "Basic YW5u"] { #expect(shown(header)?.hasSuffix("mt") != true) }
    }

    @Test func unknownRegistryClientGetsAPasswordChallenge() async throws {
        for error in [HTTPError(.unauthorized, "x"), AccessTokens.unknown] {
            let answer = RegistryHost.answer(error)
            #expect(answer.status == .unauthorized && answer.headers["WWW-Authenticate"]?.hasPrefix("Basic ") == true)
            let body = String(decoding: try await answer.body.collect(upTo: 1 << 10), as: UTF8.self)
            #expect(body.hasPrefix(#"{"errors":[{"code":"UNAUTHORIZED""#))
        }
        let denied = RegistryHost.answer(HTTPError(.forbidden, "token ci lacks write of image"))
        #expect(denied.status == .forbidden && denied.headers["WWW-Authenticate"] == nil)
    }
}
