import ContainerTestSupport
import Curl
import DockerAPI
import HTTP
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Images

/// What public registries, their CDNs and the builders of their images do.
extension ImagePullTests {
    private func add(configuration: String, layers: String = "null") {
        let config =
            #"{"Size":\#(configuration.utf8.count),"Digest":"\#(registry.add(blob: Array(configuration.utf8)))"}"#
        registry.add(
            manifest: #"{"SchemaVersion":2,"Config":\#(config),"Layers":\#(layers)}"#, type: MediaType.manifest, "web",
            tag: "1")
    }

    /// The methods of the requests for manifests and blobs since the last call.
    private func takeMethods() -> [String] {
        defer { registry.state.withLock { $0.requests = [] } }
        return registry.requests("/v2/web/").map(\.method)
    }

    @Test func everyRequestHasAUserAgent() async throws {
        registry.add("web", tag: "1", layers: layers(1))
        registry.intercept { $0.headers["User-Agent"] == "Martlet" ? nil : HTTPResponse(.forbidden) }
        try await withStore { store, _ in
            let image = try await pull("web:1", into: store)
            #expect(image.layers.count == 1)
        }
    }

    @Test(arguments: [false, true])
    func anImageThatIsUpToDateTakesOneHeadRequest(isList: Bool) async throws {
        var digest = registry.add("web", tag: "1", layers: layers(1))
        if isList {
            let list = #"{"schemaVersion":2,"manifests":[{"size":500,"digest":"\#(digest)"}]}"#
            digest = registry.add(manifest: list, type: MediaType.index, "web", tag: "1")
        }
        try await withStore { store, _ in
            let first = try await pull("web:1", into: store)
            #expect(!takeMethods().contains("HEAD"))
            for name in ["web:1", "web@\(digest)"] {
                let again = try await pull(name, into: store)
                #expect(again.id == first.id && again.repoDigests == first.repoDigests)
                #expect(takeMethods() == ["HEAD"])
            }
            let found = try await registries.digest(of: try ImageReference("\(registry.host)/web:1"))
            #expect(found.description == digest && takeMethods() == ["HEAD"])
            registry.add("web", tag: "1", layers: layers(2))
            #expect(try await pull("web:1", into: store).layers.count == 2)
        }
    }

    @Test(arguments: [200, 403, 404, 405])
    func theManifestIsDownloadedWhenHeadTellsNoDigest(status: Int) async throws {
        registry.add("web", tag: "1", layers: layers(1))
        registry.intercept { $0.method == .head ? HTTPResponse(HTTPStatus(status)) : nil }
        try await withStore { store, _ in
            _ = try await pull("web:1", into: store)
            registry.add("web", tag: "1", layers: layers(2))
            #expect(try await pull("web:1", into: store).layers.count == 2)
        }
    }

    @Test func aStoredManifestIsNotUsedIfDamagedOrDenied() async throws {
        let digest = try #require(ContentDigest(registry.add("web", tag: "1", layers: layers(1))))
        try await withStore { store, _ in
            _ = try await pull("web:1", into: store)
            try Files.write(store.content.path(digest), [])
            _ = try await pull("web:1", into: store)
            #expect(store.content.isWhole(digest))
            registry.intercept { _ in MockRegistry.error(.forbidden, "DENIED", "the account is closed") }
            let message = await failure { try await pull("web@\(digest)", into: store) }
            #expect(message.contains("the account is closed"), "\(message)")
        }
    }

    @Test("a connection that is closed in the handshake is tried again", arguments: [false, true])
    func closedHandshake(isInsecure: Bool) async throws {
        let loop = try EventLoop(name: "closing")
        defer { loop.stop() }
        let listener = try SocketListener(on: .ipv4(.loopback, 0), loop: loop) { $0.close() }
        defer { listener.close() }
        let host = "127.0.0.1:\(listener.address.port ?? 0)"
        let time = HastyTime()
        // Of the servers on this machine, only a mirror is never tried with plain HTTP.
        let endpoint = RegistryEndpoint(
            domain: host, isMirror: !isInsecure, address: try #require(WebAddress("https://\(host)")))
        let client = Registries(time: time).client(endpoint, nil) { _ in }
        let error = await #expect(throws: ImageError.self) { try await client.get("/v2/", scope: .none) }
        let message = error?.message ?? ""
        #expect(message.contains("during the TLS handshake") && !message.contains("insecure"), "\(message)")
        #expect(time.sleeps == [.seconds(1), .seconds(2), .seconds(4), .seconds(8)])
    }

    @Test func aServerWithoutTLSIsNotTriedAgain() async throws {
        let time = HastyTime()
        let endpoint = RegistryEndpoint(
            domain: registry.host, isMirror: true, address: try #require(WebAddress("https://\(registry.host)")))
        let client = Registries(time: time).client(endpoint, nil) { _ in }
        let error = await #expect(throws: ImageError.self) { try await client.get("/v2/", scope: .none) }
        #expect(error?.message.contains("--insecure-registry") == true && time.sleeps.isEmpty)
    }

    @Test(arguments: [[], [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 3, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0]] as [[UInt8]])
    func aLayerMayHaveZeroBytes(blob: [UInt8]) async throws {
        let full = layers(1)[0]
        registry.add("web", tag: "1", layers: [full, blob], diffIDs: [full, []].map { "\(ContentDigest(of: $0))" })
        registry.add("cut", tag: "1", layers: [blob], diffIDs: ["\(ContentDigest(of: [1]))"])
        try await withStore { store, folder in
            let image = try await pull("web:1", into: store)
            try await withMounted(image, of: store, in: folder) { root in
                let names = try Files.list(root)
                #expect(names == ["file0"])
            }
            let message = await failure { try await pull("cut:1", into: store) }
            #expect(message.contains("but the image says"), "\(message)")
        }
    }

    @Test(arguments: [#""diff_ids":null,"#, ""])
    func keysHaveAnyCaseAndListsMayBeNull(diffIDs: String) async throws {
        add(
            configuration: #"""
                {"OS":"linux","history":null,"RootFS":{\#(diffIDs)"Type":"layers"},"Config":{"user":"1234","ENV":["A=b"],
                "Cmd":null,"exposedports":{"80/tcp":null},"labels":{"a":"1","A":"2"},"HealthCheck":{"test":["NONE"]}}}
                """#)
        try await withStore { store, _ in
            let execution = try #require(try await pull("web:1", into: store).configuration.execution)
            #expect(execution.user == "1234" && execution.environment == ["A=b"] && execution.command == nil)
            #expect(execution.exposedPorts?.count == 1 && execution.labels == ["a": "1", "A": "2"])
            #expect(execution.healthCheck?.test == ["NONE"])
        }
    }

    @Test func aWrongMemberIsNamedInPlainWords() async throws {
        add(configuration: #"{"config":{"Env":"A=b"},"rootfs":{"type":"layers"}}"#)
        try await withStore { store, _ in
            let message = await failure { try await pull("web:1", into: store) }
            #expect(message.hasSuffix("member 'config.Env' must be a list"), "\(message)")
        }
    }

    @Test func aConfigurationWithoutAVariantFitsEveryVariant() async throws {
        registry.add("web", tag: "1", layers: layers(1), architecture: "arm")
        try await withStore { store, _ in
            let image = try await pull("web:1", "linux/arm/v6", into: store)
            #expect(image.configuration.architecture == "arm")
            let message = await failure { try await pull("web:1", "linux/arm64", into: store) }
            #expect(message.contains("not for linux/arm64"), "\(message)")
        }
    }

    @Test(arguments: ["/cache/hub", "/cache/hub/", "/cache/hub/v2/"])
    func aMirrorMayHaveAPath(path: String) async throws {
        let mirror = try MockRegistry()
        mirror.add("web", tag: "1", layers: layers(1))
        mirror.intercept { [weak mirror] request in
            guard let rest = request.path.after(bytes: "/cache/hub") else { return HTTPResponse(.notFound) }
            return try await mirror?.serve(HTTPRequest(request.method, String(rest)))
        }
        var settings = RegistrySettings()
        try settings.addMirror("\(registry.host)=http://\(mirror.host)\(path)")
        try await withStore { store, _ in
            _ = try await Registries(settings, time: HastyTime()).pull(
                try ImageReference("\(registry.host)/web:1"), into: store)
            #expect(registry.requests("").isEmpty && mirror.requests("GET /cache/hub/v2/web/").count == 3)
        }
    }

    @Test func aNameThatResolvesIntoAnInsecureNetworkIsInsecure() async throws {
        var settings = RegistrySettings()
        settings.lookUp = {
            ["in.example": [IPv4Address(10, 1, 2, 3)], "out.example": [IPv4Address(10, 2, 2, 3)]][$0] ?? []
        }
        try settings.addInsecure("10.1.0.0/16")
        for (name, schemes) in [("in", ["https", "http"]), ("out", ["https"]), ("unknown", ["https"])] {
            let endpoint = try RegistryEndpoint.registry("\(name).example:5000")
            #expect(await endpoint.addresses(settings).map(\.scheme) == schemes)
            #expect(try await settings.transferSettings(for: endpoint.address).verifies == (name != "in"))
        }
    }

    @Test func removingADigestThatIsGoneKeepsTheOtherNames() async throws {
        let digest = registry.add("web", tag: "1", layers: layers(1))
        try await withStore { store, _ in
            let image = try await pull("web:1", into: store)
            try await store.tag(image.id.description, as: try ImageReference("mine:1"))
            let name = "\(registry.host)/web@\(digest)"
            #expect(try await store.remove(name, force: true) { _ in [] }.untagged == [name])
            for gone in [name, "other@\(digest)", "mine@\(image.id)"] {
                let error = await #expect(throws: ImageError.self) {
                    try await store.remove(gone, force: true) { _ in [] }
                }
                #expect(error?.code == .notFound)
            }
            #expect(await store.list().map(\.tags.count) == [2])
        }
    }
}
