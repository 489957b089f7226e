import ContainerTestSupport
import Curl
import DockerAPI
import HTTP
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Images

/// Layers on their way: damaged, interrupted, shared.
extension ImagePullTests {
    @Test("row 1: the layers before a damaged one stay, and the next pull fetches only what is missing")
    func aDamagedLayer() async throws {
        let layers = layers(20)
        registry.add("web", tag: "1", layers: layers)
        let damaged = "sha256:\(TarBuilder.digest(layers[19]))"
        registry.intercept { [registry] request in
            guard request.path.hasSuffix(damaged), registry.requests(damaged).count == 1 else { return nil }
            var bytes = layers[19]
            bytes[600] ^= 1
            return HTTPResponse(body: HTTPBody(bytes))
        }
        try await withStore { store, _ in
            let message = await failure { try await pull("web:1", into: store) }
            #expect(message.contains("layer 20 of 20 of \(registry.host)/web:1 arrived corrupted"), "\(message)")
            #expect(await store.list().isEmpty)
            let before = registry.requests("/blobs/").count
            let whole = try await pull("web:1", into: store)
            #expect(whole.layers.count == 20)
            #expect(registry.requests("/blobs/").count == before + 1)
        }
    }

    @Test("row 2: bytes behind the end of a layer's archive count for its digest; zeros there are harmless")
    func bytesBehindTheArchive() async throws {
        let padded = layers(1)[0] + [UInt8](repeating: 0, count: 10_240)
        registry.add("padded", tag: "1", layers: [padded])
        let original = layers(2)[1]
        registry.add("longer", tag: "1", layers: [original + [0]])
        registry.intercept { request in
            guard request.path.hasPrefix("/v2/longer/blobs/"), request.path.hasSuffix(TarBuilder.digest(original + [0]))
            else { return nil }
            return HTTPResponse(body: HTTPBody(original + [7]))
        }
        try await withStore { store, _ in
            let image = try await pull("padded:1", into: store)
            #expect(image.layers.count == 1)
            let message = await failure { try await pull("longer:1", into: store) }
            #expect(message.contains("arrived corrupted"), "\(message)")
            #expect(await store.list().count == 1)
        }
    }

    @Test func anInterruptedLayerGoesOnWhereItEnded() async throws {
        let big = layers(1, size: 3 << 20)[0]
        registry.add("web", tag: "1", layers: [big])
        let digest = TarBuilder.digest(big)
        registry.intercept { [registry] request in
            guard request.path.hasSuffix(digest), registry.requests(digest).count < 3 else { return nil }
            let start = request.headers["Range"].flatMap { Int($0.dropFirst(6).dropLast()) } ?? 0
            let headers: HTTPHeaders =
                start == 0 ? [:] : ["Content-Range": "bytes \(start)-\(big.count - 1)/\(big.count)"]
            return HTTPResponse(
                start == 0 ? .ok : HTTPStatus(206), headers: headers,
                body: .stream(length: big.count - start) { writer in
                    try await writer.write(Array(big[start..<start + (1 << 20)]))
                    throw CancellationError()
                })
        }
        try await withStore { store, _ in
            let image = try await pull("web:1", into: store)
            #expect(image.layers.count == 1)
            let ranges = registry.requests(digest).map { $0.range ?? "all" }
            #expect(ranges == ["all", "bytes=\(1 << 20)-", "bytes=\(2 << 20)-"], "\(ranges)")
        }
    }

    @Test("storage that cannot be reached for a moment does not end a pull")
    func storageThatIsAway() async throws {
        let layers = layers(1)
        registry.add("web", tag: "1", layers: layers)
        let digest = TarBuilder.digest(layers[0])
        let away = try ClosedPort.make()
        registry.intercept { [registry] request in
            guard request.path.hasSuffix(digest), registry.requests(digest).count < 4 else { return nil }
            return HTTPResponse(HTTPStatus(307), headers: ["Location": "http://\(away)/layer"])
        }
        try await withStore { store, _ in
            let image = try await pull("web:1", into: store)
            #expect(image.layers.count == 1)
            #expect(registry.requests(digest).count == 4)
        }
    }

    @Test("a server that ignores ranges sends all again, and only the missing part counts")
    func aServerWithoutRanges() async throws {
        let big = layers(1, size: 2 << 20)[0]
        registry.add("web", tag: "1", layers: [big])
        let digest = TarBuilder.digest(big)
        registry.intercept { [registry] request in
            guard request.path.hasSuffix(digest) else { return nil }
            guard registry.requests(digest).count == 1 else { return HTTPResponse(body: HTTPBody(big)) }
            return HTTPResponse(
                body: .stream(length: big.count) { writer in
                    try await writer.write(Array(big[..<700_000]))
                    throw CancellationError()
                })
        }
        try await withStore { store, _ in
            let image = try await pull("web:1", into: store)
            #expect(image.layers.count == 1)
        }
    }

    @Test("row 6: two clients share their downloads, and one that leaves does not end the other's")
    func twoClients() async throws {
        let layers = layers(4)
        registry.add("web", tag: "1", layers: layers)
        let gate = Gate(width: 1)
        await gate.enter()
        let last = TarBuilder.digest(layers[3])
        registry.intercept { request in
            if request.path.hasSuffix(last) {
                await gate.enter()
                gate.leave()
            }
            return nil
        }
        try await withStore { store, _ in
            let first = Task { try await pull("web:1", into: store) }
            try await eventually("only the last layer is on its way") {
                await registries.downloads.runningCount == 1 && registry.requests(last).count == 1
            }
            let events = Mutex<[PullEvent]>([])
            let second = Task { try await pull("web:1", into: store) { event in events.withLock { $0.append(event) } } }
            try await eventually {
                events.withLock { $0.contains { if case .layer(_, .downloading) = $0 { true } else { false } } }
            }
            first.cancel()
            await #expect(throws: CancellationError.self) { try await first.value }
            gate.leave()
            #expect(try await second.value.layers.count == 4)
            #expect(registry.requests("/blobs/").count == 5, "each once")
            #expect(await registries.downloads.runningCount == 0)
        }
    }

    @Test("row 6: a download that everybody left holds up nobody")
    func abandonedDownloadHoldsUpNobody() async throws {
        let layers = layers(1)
        registry.add("web", tag: "1", layers: layers)
        let digest = TarBuilder.digest(layers[0])
        registry.intercept { [registry] request in
            if request.path.hasSuffix(digest), registry.requests(digest).count == 1 {
                // Nobody moves this clock, so the first request gets no answer.
                try await HandClock().sleep(for: .seconds(1))
            }
            return nil
        }
        try await withStore { store, _ in
            let first = Task { try await pull("web:1", into: store) }
            try await eventually { registry.requests(digest).count == 1 }
            first.cancel()
            await #expect(throws: CancellationError.self) { try await first.value }
            #expect(try await pull("web:1", into: store).layers.count == 1)
        }
    }
}
