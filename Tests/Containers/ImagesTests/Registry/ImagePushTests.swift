import ContainerTestSupport
import DockerAPI
import HTTP
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Images

/// Pushes to a registry on loopback. The rows that are named stand in scenarios.md, "Images and registries".
@Suite(.enabled(if: Probe.isRoot), .timeLimit(.minutes(15)))
struct ImagePushTests {
    private let registry: MockRegistry
    private let registries = Registries(time: HastyTime())

    init() throws { registry = try MockRegistry() }

    /// A store with an image of two layers, one of them larger than what goes in one request.
    private func withImage(_ body: (ImageStore, ImageReference) async throws -> Void) async throws {
        try await withStore { store, folder in
            let layers = [
                layer { $0.add("a", text: "small") },
                layer { $0.add("b", content: [UInt8](repeating: 7, count: 3 << 20)) },
            ]
            let name = "\(registry.host)/team/web:1"
            _ = try await load(store, folder, TarBuilder.image(layers: layers, tags: [name]))
            try await body(store, try ImageReference(name))
        }
    }

    private func states(_ events: [PushEvent]) -> [PushEvent.Layer] {
        events.compactMap { if case .layer(_, let state) = $0 { state } else { nil } }
    }

    @Test func pushedImageCanBePulled() async throws {
        try await withImage { store, reference in
            let events = Mutex<[PushEvent]>([])
            try await registries.push(reference, from: store) { event in events.withLock { $0.append(event) } }
            let manifest = try await store.manifest(of: reference.description)
            let pushed = events.withLock { $0 }
            #expect(pushed.last == .tagged("1", manifest.digest, size: manifest.bytes.count))
            #expect(states(pushed).count { $0 == .finished } == 2)
            let image = try await store.image(named: reference.description)
            #expect(image.repoDigests == ["\(registry.host)/team/web@\(manifest.digest)"])
            try await withStore { other, _ in
                let pulled = try await registries.pull(reference, into: other)
                #expect(pulled.id == image.id)
            }
            try await registries.push(reference, from: store) { event in events.withLock { $0.append(event) } }
            #expect(states(events.withLock { $0 }).count { $0 == .isThere } == 2, "nothing is sent twice")
            #expect(registry.requests("PATCH").count == 1)
        }
    }

    @Test func layersOfAnotherRepositoryAreTakenOver() async throws {
        try await withImage { store, reference in
            try await registries.push(reference, from: store)
            registry.intercept { request in
                request.method == .head ? MockRegistry.error(.notFound, "BLOB_UNKNOWN", "blob unknown") : nil
            }
            try await store.tag(reference.description, as: try ImageReference("\(registry.host)/other:2"))
            let events = Mutex<[PushEvent]>([])
            try await registries.push(try ImageReference("\(registry.host)/other:2"), from: store) { event in
                events.withLock { $0.append(event) }
            }
            #expect(states(events.withLock { $0 }).count { $0 == .mounted(from: "team/web") } == 2)
        }
    }

    @Test("row 4: a token that ends in the middle of a push is renewed, also for the manifest")
    func tokensEnd() async throws {
        let tokens = Atomic(0)
        let steps = Set(["POST ", "PATCH ", "PUT /v2/team/web/blobs", "PUT /v2/team/web/manifests"])
        /// The token that each step began with, which ended there.
        let ended = Mutex<[String: String]>([:])
        let host = registry.host
        registry.intercept { request in
            if request.path == "/token" {
                let number = tokens.add(1, ordering: .relaxed).newValue
                #expect(request.query["scope"] == "repository:team/web:pull,push" && request.query["service"] == "reg")
                #expect(request.headers["Authorization"] == "Basic dTpw")
                return HTTPResponse(body: HTTPBody("{\"token\":\"t\(number)\",\"expires_in\":3600}"))
            }
            let line = "\(request.method.name) \(request.path)"
            let given = request.headers["Authorization"] ?? "none"
            let isGood = ended.withLock { ended in
                guard given.hasPrefix("Bearer t") else { return false }
                guard let step = steps.first(where: { line.hasPrefix($0) }) else { return true }
                if ended[step] == nil { ended[step] = given }
                return ended[step] != given
            }
            guard isGood else {
                return MockRegistry.error(
                    .unauthorized, "UNAUTHORIZED", "authentication required",
                    [
                        "WWW-Authenticate":
                            "Bearer realm=\"http://\(host)/token\",service=\"reg\",scope=\"repository:x:pull\""
                    ])
            }
            return nil
        }
        try await withImage { store, reference in
            try await registries.push(reference, RegistryCredentials(username: "u", password: "p"), from: store)
            #expect(registry.state.withLock { $0.manifests["team/web:1"] } != nil)
            #expect(Set(ended.withLock { $0.keys }) == steps)
        }
    }

    @Test("row 10: an upload goes on at the host that answered, which gets no credentials")
    func anUploadIsRedirected() async throws {
        let second = try MockRegistry()
        registry.intercept { request in
            guard request.headers["Authorization"] == "Basic dTpw" else {
                return MockRegistry.error(
                    .unauthorized, "UNAUTHORIZED", "who?", ["WWW-Authenticate": "Basic realm=\"x\""])
            }
            guard request.method == .post else { return nil }
            return HTTPResponse(HTTPStatus(307), headers: ["Location": "http://\(second.host)\(request.target)"])
        }
        try await withImage { store, reference in
            try await registries.push(reference, RegistryCredentials(username: "u", password: "p"), from: store)
            #expect(second.state.withLock { $0.blobs.count } == 3)
            let puts = second.requests("PUT")
            #expect(
                puts.count == 3 && puts.allSatisfy { $0.target.contains("?_state=a%2Fb&digest=sha256%3A") }, "\(puts)")
            #expect(second.requests("").allSatisfy { $0.authorization == nil })
        }
    }

    @Test func anInterruptedUploadGoesOn() async throws {
        registry.intercept { [registry] request in
            guard request.method == .patch, registry.requests("PATCH").count == 1,
                let id = request.path.split(separator: "/").last.map(String.init)
            else { return nil }
            var iterator = request.body.makeAsyncIterator()
            let piece = try await iterator.next() ?? []
            registry.state.withLock { $0.uploads[id] = piece }
            // An answer that does not come: the connection ends.
            return HTTPResponse(body: .stream(length: 10) { _ in throw CancellationError() })
        }
        try await withImage { store, reference in
            try await registries.push(reference, from: store)
            #expect(registry.requests("PATCH").count == 2)
            #expect(registry.requests("GET /v2/team/web/blobs/uploads/").count == 1, "where it ended")
        }
    }

    @Test func aRegistryWithAFullDiskIsNotTriedAgain() async throws {
        registry.intercept { request in
            request.method == .patch
                ? MockRegistry.error(HTTPStatus(507), "UNKNOWN", "no space left on this node") : nil
        }
        try await withImage { store, reference in
            let error = await #expect(throws: ImageError.self) { try await registries.push(reference, from: store) }
            #expect(error?.message.contains("no space left on this node") == true, "\(String(describing: error))")
            #expect(registry.requests("PATCH").count == 1)
        }
    }

    @Test func aRefusalIsExplained() async throws {
        registry.intercept { request in
            request.method == .post
                ? MockRegistry.error(.forbidden, "DENIED", "requested access to the resource is denied") : nil
        }
        try await withImage { store, reference in
            do {
                try await registries.push(reference, from: store)
                Issue.record("pushed")
            } catch {
                let text = "\(error)"
                #expect(
                    text.contains("cannot be pushed to team/web: registry \(registry.host) responds: requested access"),
                    "\(text)")
                #expect(
                    text.hasSuffix(
                        "log in with 'clusterctl login \(registry.host)' or 'docker login \(registry.host)'"), "\(text)"
                )
            }
        }
    }
}
