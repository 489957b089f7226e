import Curl
import DockerAPI
import Glibc
import HTTP
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Images

/// How registries learn who asks, and who does not learn it.
@Suite(.timeLimit(.minutes(15))) struct RegistryAccessTests {
    @Test(arguments: [
        (
            "Bearer realm=\"https://auth.example/token\",service=\"registry.example\",scope=\"repository:a/b:pull,push\"",
            [
                AuthenticationChallenge(
                    scheme: "bearer",
                    parameters: [
                        "realm": "https://auth.example/token", "service": "registry.example",
                        "scope": "repository:a/b:pull,push",
                    ])
            ]
        ),
        (
            "Basic realm=\"a \\\"b\\\" c\", Bearer realm=x , service = y",
            [
                AuthenticationChallenge(scheme: "basic", parameters: ["realm": "a \"b\" c"]),
                AuthenticationChallenge(scheme: "bearer", parameters: ["realm": "x", "service": "y"]),
            ]
        ),
        ("Basic", [AuthenticationChallenge(scheme: "basic")]),
        ("realm=\"x\"", []), ("", []), ("=,=\"", []),
        ("Bearer realm=\"never ends", [.init(scheme: "bearer", parameters: ["realm": "never ends"])]),
    ])
    func challengesAreRead(_ field: String, _ expected: [AuthenticationChallenge]) {
        #expect(AuthenticationChallenge.all(in: [field]) == expected)
    }

    @Test func damagedChallengesEnd() {
        var random = Seeded(7)
        var accepted = 0
        for _ in 0..<2_000 {
            let bytes = (0..<Int.random(in: 0...60, using: &random)).map { _ in
                Array("Bear =\",\\\t realm".utf8).randomElement(using: &random) ?? 0
            }
            let challenges = AuthenticationChallenge.all(in: [String(decoding: bytes, as: UTF8.self)])
            #expect(challenges.count <= 16)
            if !challenges.isEmpty { accepted += 1 }
        }
        #expect(accepted > 0)
    }

    @Test func aLoginIsCheckedAtTheRegistry() async throws {
        let registry = try MockRegistry()
        let host = registry.host
        registry.intercept { request in
            if request.path == "/token" {
                guard request.headers["Authorization"] == "Basic dTpyaWdodA==" else {
                    return HTTPResponse(
                        .unauthorized, body: HTTPBody("{\"details\":\"incorrect username or password\"}"))
                }
                #expect(request.query["offline_token"] == "true")
                return HTTPResponse(body: HTTPBody("{\"Access_Token\":\"t\",\"refresh_token\":\"again\"}"))
            }
            guard request.headers["Authorization"] == "Bearer t" else {
                return HTTPResponse(
                    .unauthorized, headers: ["WWW-Authenticate": "Bearer realm=\"http://\(host)/token\",service=\"s\""])
            }
            return nil
        }
        let registries = Registries(time: HastyTime())
        #expect(try await registries.login(.init(username: "u", password: "right", server: host)) == "again")
        await #expect {
            try await registries.login(.init(username: "u", password: "wrong", server: "http://\(host)/v1/"))
        } throws: { error in
            (error as? ImageError)?.code == .denied
                && "\(error)".contains("does not accept the user name or password: incorrect username or password")
        }
    }

    @Test("nothing leads from HTTPS to plain HTTP, nor from elsewhere to this machine")
    func redirects() async throws {
        var settings = RegistrySettings()
        try settings.addInsecure("storage.example:9000")
        let client = Registries(settings, time: HastyTime()).client(
            try RegistryEndpoint.registry("registry.example"), nil
        ) { _ in }
        func lead(_ location: String, from: String = "https://registry.example/v2/a?x=1") async throws -> String {
            try await client.resolve(location, from: try #require(WebAddress(from))).text
        }
        #expect(try await lead("/b/?_state=1%2F2") == "https://registry.example/b/?_state=1%2F2")
        #expect(try await lead("https://cdn.example/x") == "https://cdn.example/x")
        #expect(try await lead("http://storage.example:9000/x") == "http://storage.example:9000/x")
        #expect(
            try await lead("http://registry.example/b?c") == "https://registry.example/b?c", "a proxy that ends TLS")
        for location in [
            "http://cdn.example/x", "http://127.0.0.1:2375/", "ftp://cdn.example/x", "https://u:p@cdn.example/",
            "http://[",
        ] {
            await #expect(throws: ImageError.self, "\(location)") { try await lead(location) }
        }
        #expect(try await lead("http://127.0.0.2:7/x", from: "http://127.0.0.1:5000/") == "http://127.0.0.2:7/x")
    }

    /// The Python client passes on the spelling of credential helpers.
    @Test func theKeysOfALoginMayHaveAnyCase() {
        // {"Username":"u","Password":"p"}
        let credentials = RegistryCredentials(headerValue: "eyJVc2VybmFtZSI6InUiLCJQYXNzd29yZCI6InAifQ==")
        #expect(credentials == RegistryCredentials(username: "u", password: "p"))
    }

    @Test func addressesHaveOrigins() throws {
        let registry = try #require(WebAddress("https://Registry.Example:443/v2/"))
        #expect(registry.authority == "registry.example" && registry.target == "/v2/")
        func isSame(_ text: String) -> Bool { WebAddress(text).map { $0.hasOrigin(of: registry) } ?? false }
        #expect(isSame("https://registry.example/x"))
        #expect(
            !isSame("https://cdn.registry.example/") && !isSame("http://registry.example/")
                && !isSame("https://registry.example:444/"))
        #expect(registry.adding(query: [("digest", "sha256:a b")])?.target == "/v2/?digest=sha256%3Aa%20b")
        #expect(
            WebAddress("http://[::1]:5000/")?.isLoopback == true && WebAddress("http://127.9.9.9/")?.isLoopback == true)
        #expect(WebAddress("http://128.0.0.1/")?.isLoopback == false)
    }

    @Test func waitsGrowAndEnd() {
        var schedule = RetrySchedule()
        #expect((0..<5).map { _ in schedule.wait() } == [.seconds(1), .seconds(2), .seconds(4), .seconds(8), nil])
        var patient = RetrySchedule()
        #expect(patient.wait(atLeast: .seconds(5)) == .seconds(5) && patient.wait(atLeast: .seconds(5)) == .seconds(10))
        #expect(patient.wait(atLeast: .seconds(3_600)) == nil, "an hour is for the user to decide")
        let now = Timestamp(seconds: 784_111_777)
        #expect(RetrySchedule.retryAfter("Sun, 06 Nov 1994 08:50:07 GMT", now: now) == .seconds(30))
        #expect(
            RetrySchedule.retryAfter("7", now: now) == .seconds(7) && RetrySchedule.retryAfter("-1", now: now) == nil)
        #expect(RetrySchedule.retryAfter("soon", now: now) == nil && RetrySchedule.retryAfter(nil, now: now) == nil)
    }

    @Test func registriesHaveSettingsOfTheirOwn() async throws {
        let folder = try TemporaryDirectory()
        try Files.createDirectories(folder.file("registry.example:5000"))
        try Files.write(folder.file("registry.example:5000/ca.crt"), Array("CA".utf8))
        try Files.write(folder.file("registry.example:5000/client.cert"), [])
        var settings = RegistrySettings(environment: [
            "HTTPS_PROXY": "http://proxy.example:3128", "http_proxy": "http://plain.example",
            "no_proxy": ".local,10.0.0.0/8",
        ])
        settings.certificates = folder.path
        let address = try #require(WebAddress("https://registry.example:5000/"))
        await #expect(throws: ImageError.self) { try await settings.transferSettings(for: address) }
        try Files.write(folder.file("registry.example:5000/client.key"), [])
        let found = try await settings.transferSettings(for: address)
        #expect(found.authorities == Array("CA\n".utf8) && found.verifies)
        #expect(found.clientKey == folder.file("registry.example:5000/client.key"))
        #expect(found.proxy == "http://proxy.example:3128" && found.withoutProxy == ".local,10.0.0.0/8")
        let local = try await settings.transferSettings(for: try #require(WebAddress("https://127.0.0.1:5000/")))
        #expect(local.proxy.isEmpty && !local.verifies)
        try settings.addInsecure("10.1.0.0/16")
        let inside = try #require(WebAddress("https://10.1.2.3:5000/"))
        let outside = try #require(WebAddress("https://10.2.2.3:5000/"))
        #expect(await settings.isInsecure(inside))
        #expect(await settings.isInsecure(outside) == false)
        for text in ["", "a/b", "http://a", "a b"] {
            #expect(throws: ImageError.self, "\(text)") { try settings.addInsecure(text) }
        }
        for text in ["", "mirror", "https://m.example/?query", "ftp://m", "a b=https://m.example"] {
            #expect(throws: ImageError.self, "\(text)") { try settings.addMirror(text) }
        }
        try settings.addMirror("ghcr.io=https://m.example")
        let endpoints = try RegistryEndpoint.all(for: "ghcr.io", settings)
        #expect(endpoints.map(\.isMirror) == [true, false])
        #expect(
            try RegistryEndpoint.all(for: "docker.io", settings).map(\.address.text) == [
                "https://registry-1.docker.io/"
            ])
    }

    @Test(arguments: [
        ("linux/arm64/v8", "linux/arm64"), ("aarch64", "linux/arm64"), ("linux/arm", "linux/arm/v7"),
        ("linux/x86_64", "linux/amd64"),
        ("windows/amd64", "windows/amd64"),
    ])
    func platformsHaveOneSpelling(_ text: String, _ expected: String) throws {
        #expect(try ImagePlatform(text).description == expected)
    }

    @Test func platformsAcceptEarlierVariants() throws {
        let machine = try ImagePlatform("linux/arm/v7")
        let older = try ImagePlatform("linux/arm/v6")
        #expect(older.satisfies(machine) && !machine.satisfies(older))
        for text in ["", "/", "linux/", "a/b/c/d", "linux/ü", "a b"] {
            #expect(throws: ImageError.self, "\(text)") { try ImagePlatform(text) }
        }
    }

    @Test func repositoriesAndTagsAreListedPageByPage() async throws {
        let registry = try MockRegistry()
        registry.intercept { request in
            switch request.path {
            case "/v2/_catalog":
                let isSecond = request.query["last"] != nil
                return HTTPResponse(
                    headers: isSecond ? [:] : ["Link": "</v2/_catalog?last=web&n=2>; rel=\"next\""],
                    body: HTTPBody(
                        isSecond ? "{\"repositories\":[\"team/web\"]}" : "{\"repositories\":[\"db\",\"web\"]}"))
            case "/v2/web/tags/list": return HTTPResponse(body: HTTPBody("{\"name\":\"web\",\"tags\":[\"1\",\"2\"]}"))
            default: return nil
            }
        }
        let registries = Registries(time: HastyTime())
        let found = try await registries.search("\(registry.host)/web", limit: 25)
        #expect(found.map(\.name) == ["\(registry.host)/web", "\(registry.host)/team/web"])
        #expect(try await registries.tags(of: try ImageReference("\(registry.host)/web")) == ["1", "2"])
    }

    @Test func aDescriptionNamesDigestAndPlatform() async throws {
        let registry = try MockRegistry()
        let digest = registry.add("web", tag: "1", layers: [[1]], architecture: "arm64")
        let found = try await Registries(time: HastyTime()).describe(try ImageReference("\(registry.host)/web:1"))
        #expect(found.descriptor.digest.description == digest && found.descriptor.mediaType == MediaType.dockerManifest)
        #expect(found.platforms.map(\.architecture) == ["arm64"])
        #expect(registry.requests("/blobs/").count == 1, "the configuration alone")
    }
}
