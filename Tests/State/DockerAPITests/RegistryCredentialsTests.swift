import DockerAPI
import Testing

@Suite struct RegistryCredentialsTests {
    /// What docker's clients send: padded or not, plain or as the configuration file has it.
    @Test(arguments: [
        "eyJ1c2VybmFtZSI6InUiLCJwYXNzd29yZCI6InA_fj4ifQ==", "eyJ1c2VybmFtZSI6InUiLCJwYXNzd29yZCI6InA_fj4ifQ",
        "eyJhdXRoIjoiZFRwd1AzNCsifQ==",
    ])
    func headersAreRead(_ text: String) throws {
        let credentials = try #require(RegistryCredentials(headerValue: text))
        #expect(credentials.username == "u" && credentials.password == "p?~>")
        #expect(RegistryCredentials(headerValue: credentials.headerValue) == credentials)
    }

    @Test(arguments: ["x", "====", "bm8ganNvbg==", "W10=", String(repeating: "A", count: 100_000)])
    func damagedHeadersAreNone(_ text: String) { #expect(RegistryCredentials(headerValue: text) == nil) }

    @Test func anEmptyObjectSaysNothing() {
        #expect(RegistryCredentials(headerValue: "e30=")?.isEmpty == true)
    }

    @Test(arguments: [
        ("nginx", "docker.io"), ("team/web:1", "docker.io"), ("index.docker.io/a/b", "docker.io"),
        ("localhost/web", "localhost"), ("registry.example:5000/a/b@sha256:00", "registry.example:5000"),
    ])
    func imagesNameTheirRegistry(_ image: String, _ registry: String) {
        #expect(RegistryName.of(image: image) == registry)
    }

    @Test(arguments: [
        ("https://index.docker.io/v1/", "docker.io"), ("", "docker.io"),
        ("https://registry.example/v1/", "registry.example"),
        ("registry.example:5000", "registry.example:5000"),
    ])
    func loginsNameTheirRegistry(_ login: String, _ registry: String) {
        #expect(RegistryName.of(login: login) == registry)
    }
}
