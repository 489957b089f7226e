import HTTP
import Testing

@testable import Daemon

@Suite struct RegistryHostTests {
    @Test func unknownRegistryClientGetsAPasswordChallenge() async throws {
        for error in [HTTPError(.unauthorized, "x"), AccessTokens.unknown] {
            let answer = RegistryHost.answer(error)
            #expect(answer.status == .unauthorized && answer.headers["WWW-Authenticate"]?.hasPrefix("Basic ") == true)
            let body = String(decoding: try await answer.body.collect(upTo: 1 << 10), as: UTF8.self)
            #expect(body.hasPrefix(#"{"errors":[{"code":"UNAUTHORIZED""#))
        }
        let denied = RegistryHost.answer(HTTPError(.forbidden, "token ci lacks write permission on image"))
        #expect(denied.status == .forbidden && denied.headers["WWW-Authenticate"] == nil)
    }
}
