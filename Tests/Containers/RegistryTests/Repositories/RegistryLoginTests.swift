import HTTP
import Registry
import Testing

@Suite struct RegistryLoginTests {
    /// `docker login` sends a name and a password (RFC 7617).
    @Test func aTokenIsThePassword() {
        func shown(_ header: String) -> String? {
            RegistryLogin.withToken(HTTPRequest(.get, "/v2/", headers: ["Authorization": header])).headers[
                "Authorization"]
        }
        #expect(shown("Basic YW5uOm10LWEtYg==") == "Bearer mt-a-b")
        #expect(shown("basic YW5uOm10LWEtYg==") == "Bearer mt-a-b")
        #expect(shown("Bearer mt-a-b") == "Bearer mt-a-b")
        for header in ["Basic", "Basic !", "Basic ", "Basic YW5u"] { #expect(shown(header)?.hasSuffix("mt") != true) }
    }
}
