import ContainerTestSupport
import Curl
import DockerAPI
import HTTP
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Images

/// Pulls from a registry on loopback. The rows that are named stand in scenarios.md, "Images and registries".
@Suite(.enabled(if: Probe.isRoot), .timeLimit(.minutes(15)))
struct ImagePullTests {
    let registry: MockRegistry
    let registries: Registries
    private let time = HastyTime()

    init() throws {
        registry = try MockRegistry()
        registries = Registries(time: time)
    }

    func layers(_ count: Int, size: Int = 3_000) -> [[UInt8]] {
        (0..<count).map { number in
            layer { $0.add("file\(number)", content: [UInt8](repeating: UInt8(number), count: size)) }
        }
    }

    func pull(
        _ name: String, _ platform: String? = nil, into store: ImageStore,
        progress: @escaping @Sendable (PullEvent) -> Void = { _ in }
    ) async throws -> Image {
        let platform = try platform.map { try ImagePlatform($0) }
        return try await registries.pull(
            try ImageReference("\(registry.host)/\(name)"), platform: platform, into: store, progress: progress)
    }

    func failure(_ body: () async throws -> Image) async -> String {
        do { return "no failure: \(try await body().id)" } catch { return "\(error)" }
    }

    @Test func anImageIsPulledByTagAndByDigest() async throws {
        let digest = registry.add("team/web", tag: "1", layers: layers(3))
        try await withStore { store, _ in
            let events = Mutex<[PullEvent]>([])
            let image = try await pull("team/web:1", into: store) { event in events.withLock { $0.append(event) } }
            #expect(image.tags == ["\(registry.host)/team/web:1"])
            #expect(image.repoDigests == ["\(registry.host)/team/web@\(digest)"])
            #expect(image.layers.count == 3)
            let seen = events.withLock { $0 }
            #expect(seen.first == ContentDigest(digest).map { .found($0) })
            let finished = seen.filter { if case .layer(_, .finished) = $0 { true } else { false } }
            #expect(finished.count == 3)
            let again = try await pull("team/web@\(digest)", into: store)
            #expect(again.id == image.id && again.tags == image.tags)
            #expect(registry.requests("GET /v2/team/web/blobs/").count == 4, "three layers and a configuration, once")
        }
    }

    @Test func aRegistryWithoutTLSIsOnlyUsedOnThisHost() async throws {
        var settings = RegistrySettings()
        #expect(
            try await RegistryEndpoint.registry("127.0.0.1:5000").addresses(settings).map(\.scheme) == [
                "https", "http",
            ])
        let endpoint = try RegistryEndpoint.registry("registry.example")
        #expect(await endpoint.addresses(settings).map(\.text) == ["https://registry.example/"])
        try settings.addInsecure("registry.example")
        #expect(
            await endpoint.addresses(settings).map(\.text) == ["https://registry.example/", "http://registry.example/"])
    }

    @Test("row 3: storage on another host gets no credentials of the registry")
    func aRedirectToStorage() async throws {
        let storage = try MockRegistry()
        let layers = layers(2)
        registry.add("web", tag: "1", layers: layers)
        for layer in layers { _ = storage.add(blob: layer) }
        registry.intercept { request in
            guard request.headers["Authorization"] == "Basic dTpw" else {
                return MockRegistry.error(
                    .unauthorized, "UNAUTHORIZED", "authentication required", ["WWW-Authenticate": "Basic realm=\"x\""])
            }
            guard let digest = request.path.split(separator: "/").last, request.path.contains("/blobs/") else {
                return nil
            }
            return HTTPResponse(
                HTTPStatus(307), headers: ["Location": "http://\(storage.host)/signed/\(digest)?signature=a%2Bb"])
        }
        storage.intercept { [storage, registry] request in
            guard let digest = request.path.split(separator: "/").last.map(String.init),
                let blob = storage.state.withLock({ $0.blobs[digest] }) ?? registry.state.withLock({ $0.blobs[digest] })
            else { return nil }
            return HTTPResponse(body: HTTPBody(blob))
        }
        try await withStore { store, _ in
            let reference = try ImageReference("\(registry.host)/web:1")
            let credentials = RegistryCredentials(username: "u", password: "p")
            #expect(try await registries.pull(reference, credentials, into: store).layers.count == 2)
            let seen = storage.requests("/signed/")
            #expect(
                seen.count == 3
                    && seen.allSatisfy { $0.authorization == nil && $0.target.hasSuffix("?signature=a%2Bb") })
        }
    }

    @Test("row 8: a list of manifests gives the variant that is asked for, or names both platforms")
    func platforms() async throws {
        let variants = ["amd64", "arm64"].map { architecture in
            let digest = registry.add(
                "web", tag: nil, layers: [layer { $0.add("arch", text: architecture) }], architecture: architecture)
            return
                "{\"mediaType\":\"\(MediaType.dockerManifest)\",\"size\":500,\"digest\":\"\(digest)\",\"platform\":{\"architecture\":\"\(architecture)\",\"os\":\"linux\"}}"
        }
        let list = registry.add(
            manifest: "{\"schemaVersion\":2,\"manifests\":[\(variants.joined(separator: ","))]}", type: MediaType.index,
            "web", tag: "1")
        try await withStore { store, _ in
            let arm = try await pull("web:1", "linux/arm64/v8", into: store)
            #expect(arm.configuration.architecture == "arm64" && arm.repoDigests == ["\(registry.host)/web@\(list)"])
            let intel = try await pull("web:1", "linux/amd64", into: store)
            #expect(intel.configuration.architecture == "amd64" && intel.tags == ["\(registry.host)/web:1"])
            let message = await failure { try await pull("web:1", "linux/s390x", into: store) }
            #expect(message.contains("has no variant for linux/s390x, only for linux/amd64, linux/arm64"), "\(message)")
            registry.add("single", tag: "1", layers: layers(1))
            let other = await failure { try await pull("single:1", "linux/arm64", into: store) }
            #expect(other.contains("is for linux/amd64, not for linux/arm64"), "\(other)")
        }
    }

    @Test("a manifest in a list that names no platform is for any, as for Docker")
    func aListWithoutPlatforms() async throws {
        let digest = registry.add("web", tag: nil, layers: layers(1))
        let entry = "{\"mediaType\":\"\(MediaType.dockerManifest)\",\"size\":500,\"digest\":\"\(digest)\"}"
        registry.add(
            manifest: "{\"schemaVersion\":2,\"manifests\":[\(entry)]}", type: MediaType.index, "web", tag: "1")
        try await withStore { store, _ in
            let image = try await pull("web:1", into: store)
            #expect(image.layers.count == 1)
            let other = await failure { try await pull("web:1", "linux/arm64", into: store) }
            #expect(other.contains("is for linux/amd64, not for linux/arm64"), "\(other)")
        }
    }

    @Test("a configuration that a crash has emptied is fetched again")
    func aDamagedConfiguration() async throws {
        registry.add("web", tag: "1", layers: layers(1))
        try await withStore { store, _ in
            let image = try await pull("web:1", into: store)
            try Files.write(store.content.path(image.id), [])
            let again = try await pull("web:1", into: store)
            #expect(again.id == image.id && store.content.isWhole(image.id))
        }
    }

    @Test("what the cluster's registry keeps is fetched again if a crash has emptied it")
    func damagedCopies() async throws {
        let text = registry.add("web", tag: "1", layers: layers(1))
        let digest = try #require(ContentDigest(text))
        let name = try ImageReference("\(registry.host)/web:1")
        let source = try registries.source(of: name)
        try await withStore { store, _ in
            let copy = ContentCopy(name, into: store, sharing: registries.downloads) { _, _ in source }
            let held = try await copy.hold(digest)
            let all = [digest] + held.blobs
            #expect(all.count == 3)
            for content in all { try Files.write(store.content.path(content), []) }
            try await copy.hold(digest)
            #expect(all.allSatisfy { store.content.isWhole($0) })
        }
    }

    @Test("row 9: pulls succeed while everything unused is removed again and again")
    func pullsBesidePrune() async throws {
        for number in 0..<10 {
            registry.add("web\(number)", tag: "1", layers: layers(3) + [layer { $0.add("own", text: "\(number)") }])
        }
        try await withStore { store, _ in
            let pruning = Task { while !Task.isCancelled { _ = await store.removeUnnamedContent() } }
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<10 { group.addTask { _ = try await pull("web\(number):1", into: store) } }
                try await group.waitForAll()
            }
            pruning.cancel()
            await pruning.value
            #expect(await store.list().count == 10)
        }
    }

    @Test("row 11: a registry that asks for patience gets it, and has the last word")
    func retryAfter() async throws {
        registry.add("web", tag: "1", layers: layers(1))
        registry.intercept { request in
            guard request.path.contains("/manifests/") else { return nil }
            return MockRegistry.error(.tooManyRequests, "TOOMANYREQUESTS", "slow down, please", ["Retry-After": "5"])
        }
        try await withStore { store, _ in
            let events = Mutex<[PullEvent]>([])
            let message = await failure {
                try await pull("web:1", into: store) { event in events.withLock { $0.append(event) } }
            }
            #expect(
                message.contains("slow down, please") && message.contains("registry \(registry.host)"), "\(message)")
            #expect(time.sleeps == [.seconds(5), .seconds(10), .seconds(20), .seconds(40)])
            #expect(registry.requests("/manifests/").count == 5)
            #expect(
                events.withLock { $0.first }
                    == .notice(
                        "Waiting 5 s before the next try: \(registry.host) responds: slow down, please (HTTP status 429)"
                    )
            )
        }
    }

    @Test func lookupWithATimeLimitReportsTheRateLimitInTime() async throws {
        registry.intercept { request in
            guard request.path.contains("/manifests/") else { return nil }
            return MockRegistry.error(.tooManyRequests, "TOOMANYREQUESTS", "slow down, please", ["Retry-After": "1"])
        }
        let reference = try ImageReference("\(registry.host)/web:1")
        let error = await #expect(throws: ImageError.self) {
            try await registries.answering(within: .seconds(10)).digest(of: reference)
        }
        #expect(error?.message.contains("HTTP status 429") == true && error?.isRegistryBusy == true)
        #expect(time.sleeps == [.seconds(1), .seconds(2)])
    }

    @Test func maintenancePageIsNoNewBuild() async throws {
        registry.intercept { $0.path.contains("/manifests/") ? HTTPResponse(.ok, body: HTTPBody("\n<html>")) : nil }
        let reference = try ImageReference("\(registry.host)/web:1")
        let error = await #expect(throws: ImageError.self) { try await registries.digest(of: reference) }
        #expect(error?.code == .unavailable && error?.message.contains("web page") == true)
    }

    @Test func missingImageIsNamed() async throws {
        try await withStore { store, _ in
            let message = await failure { try await pull("web:9", into: store) }
            #expect(message.hasPrefix("manifest for \(registry.host)/web:9 not found: "), "\(message)")
            #expect(message.contains("manifest unknown"))
            let nobody = try ImageReference("127.0.0.1:1/web")
            let unreachable = await failure { try await registries.pull(nobody, into: store) }
            #expect(unreachable.hasPrefix("registry 127.0.0.1:1 cannot be reached: "), "\(unreachable)")
        }
    }

    @Test("a mirror is asked first, without the registry's password, and its failure is not the user's")
    func mirrors() async throws {
        let mirror = try MockRegistry()
        registry.add("web", tag: "1", layers: layers(2))
        mirror.add("web", tag: "1", layers: layers(2))
        var settings = RegistrySettings()
        try settings.addMirror("\(registry.host)=http://\(mirror.host)")
        let mirrored = Registries(settings, time: time)
        let reference = try ImageReference("\(registry.host)/web:1")
        let credentials = RegistryCredentials(username: "u", password: "p")
        try await withStore { store, _ in
            _ = try await mirrored.pull(reference, credentials, into: store)
            #expect(registry.requests("").isEmpty && mirror.requests("").allSatisfy { $0.authorization == nil })
        }
        mirror.intercept { _ in MockRegistry.error(.notFound, "MANIFEST_UNKNOWN", "manifest unknown") }
        try await withStore { store, _ in
            let image = try await mirrored.pull(reference, credentials, into: store)
            #expect(image.layers.count == 2)
        }
    }

    @Test func aMirrorThatKeptOnePullWaitingIsLeftOutForAWhile() async throws {
        let mirror = try MockRegistry()
        registry.add("web", tag: "1", layers: layers(2))
        mirror.add("web", tag: "1", layers: layers(2))
        var settings = RegistrySettings()
        try settings.addMirror("\(registry.host)=http://\(mirror.host)")
        let mirrored = Registries(settings, time: time)
        let reference = try ImageReference("\(registry.host)/web:1")
        mirror.intercept { _ in MockRegistry.error(.serviceUnavailable, "UNAVAILABLE", "wait") }
        for _ in 0..<2 {
            try await withStore { store, _ in _ = try await mirrored.pull(reference, into: store) }
        }
        #expect(!mirror.requests("/manifests/").isEmpty && mirror.requests("/blobs/").isEmpty)
        let requests = mirror.requests("/manifests/").count
        try await time.sleep(for: .seconds(300))
        try await withStore { store, _ in _ = try await mirrored.pull(reference, into: store) }
        #expect(mirror.requests("/manifests/").count > requests, "later it is asked first again")
        // It may be all that this node can reach.
        mirror.intercept { _ in nil }
        registry.intercept { _ in MockRegistry.error(.serviceUnavailable, "UNAVAILABLE", "wait") }
        try await withStore { store, _ in _ = try await mirrored.pull(reference, into: store) }
        #expect(!mirror.requests("/blobs/").isEmpty)
        let tries = registry.requests("/v2/").count
        try await withStore { store, _ in _ = try await mirrored.pull(reference, into: store) }
        #expect(registry.requests("/v2/").count == tries, "one that answers is the first again")
    }

    @Test(
        "damaged manifests are refused",
        arguments: [
            "", "[]", "null", "{\"mediaType\":\"\(MediaType.index)\",\"manifests\":null}", "{\"schemaVersion\":1}",
            "{\"schemaVersion\":2}", "{\"manifests\":[{}]}",
        ])
    func damagedManifests(_ text: String) async throws {
        registry.add(manifest: text, type: MediaType.manifest, "web", tag: "1")
        try await withStore { store, _ in
            let message = await failure { try await pull("web:1", into: store) }
            #expect(message.contains("web:1") && !message.contains("Decoding"), "\(message)")
            #expect(await store.list().isEmpty)
        }
    }
}
