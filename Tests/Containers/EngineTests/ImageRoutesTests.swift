import Access
import ContainerTestSupport
import Foundation
import HTTP
import Platform
import TestSupport
import Testing

@testable import Engine
@testable import Images

/// What clients are told of images, and whether the sizes add up.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct ImageRoutesTests {
    private func withRoutes(_ body: (NodeEngine, Router) async throws -> Void) async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let loop = try EventLoop(name: "image-routes")
        defer { loop.stop() }
        var configuration = NodeEngine.Configuration(
            engineID: "n1", dataDirectory: folder.path + "/data", runDirectory: folder.path + "/run")
        configuration.cgroupParent = "/martlet-test/\(Identifier.random().prefix(8))"
        let node = try await NodeEngine.open(configuration, loop: loop)
        let routes = APIRoutes { routes in
            ImageRoutes(node: node) { _ in nil }.register(in: &routes)
            UsageRoutes(node: node) { [] }.register(in: &routes)
        }
        let router = Router(unchecked: routes.all)
        try await body(node, router)
        for record in await node.containers.list() { try await node.containers.remove(record.id, force: true) }
    }

    private func answer(_ router: Router, _ request: HTTPRequest) async throws -> [UInt8] {
        try await router.respond(to: request).body.collect(upTo: 64 << 20)
    }

    private func object(_ router: Router, _ request: HTTPRequest) async throws -> [String: Any] {
        let bytes = try await answer(router, request)
        return try #require(try JSONSerialization.jsonObject(with: Data(bytes)) as? [String: Any])
    }

    private static func layer(_ name: String, bytes: Int) -> [UInt8] {
        var tar = TarBuilder()
        tar.add(name, content: [UInt8](repeating: 1, count: bytes))
        return tar.finished
    }

    private static func container(of image: String) -> ContainerSpecification {
        var specification = ContainerSpecification(
            id: Identifier.randomHex(bytes: 32), name: Identifier.random(), image: image,
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: ""))
        specification.entrypoint = ["/nothing"]
        return specification
    }

    /// What Docker's client prints as RECLAIMABLE (docker/cli, formatter/disk_usage.go).
    private static func reclaimable(_ usage: [String: Any]) throws -> Int {
        let images = try #require(usage["Images"] as? [[String: Any]])
        let used = images.filter { $0["Containers"] as? Int != 0 }.reduce(0) { sum, image in
            sum + (image["VirtualSize"] as? Int ?? 0) - (image["SharedSize"] as? Int ?? 0)
        }
        return (usage["LayersSize"] as? Int ?? 0) - used
    }

    @Test(arguments: [
        ("other", ["other:new", "other:old"]), ("other:old", ["other:old"]), ("w*", ["web:1"]), ("x", []),
    ])
    func aListByReferenceHasOnlyTheNamesThatMatch(pattern: String, tags: [String]) async throws {
        try await withRoutes { _, router in
            let archive = TarBuilder.image(
                layers: [Self.layer("a", bytes: 1)], tags: ["web:1", "other:old", "other:new"])
            _ = try await answer(router, HTTPRequest(.post, "/images/load", body: HTTPBody(archive)))
            let filter = "%7B%22reference%22:%5B%22\(pattern)%22%5D%7D"
            let bytes = try await answer(router, HTTPRequest(.get, "/images/json?filters=\(filter)"))
            let images = try #require(try JSONSerialization.jsonObject(with: Data(bytes)) as? [[String: Any]])
            #expect(images.map { $0["RepoTags"] as? [String] } == (tags.isEmpty ? [] : [tags]))
        }
    }

    /// scenarios.md, Images and registries, 14: `system df` counts a shared layer once, RECLAIMABLE equals what `system prune -a` then frees.
    @Test("what is reclaimable is what a removal of unused images frees")
    func usageAddsUp() async throws {
        try await withRoutes { node, router in
            let base = Self.layer("base", bytes: 100_000)
            for (name, size) in [("used:1", 10), ("used:2", 200), ("unused:1", 3_000)] {
                let archive = TarBuilder.image(layers: [base, Self.layer(name, bytes: size)], tags: [name])
                _ = try await answer(router, HTTPRequest(.post, "/images/load", body: HTTPBody(archive)))
            }
            let alone = TarBuilder.image(layers: [Self.layer("alone", bytes: 40_000)], tags: ["alone:1"])
            _ = try await answer(router, HTTPRequest(.post, "/images/load", body: HTTPBody(alone)))
            for image in ["used:1", "used:2"] { _ = try await node.containers.create(Self.container(of: image)) }
            let usage = try await object(router, HTTPRequest(.get, "/system/df"))
            #expect(usage["LayersSize"] as? Int == 143_210)
            #expect(try Self.reclaimable(usage) == 43_000)
            let all = [("filters", "{\"dangling\":{\"false\":true}}")]
            let pruned = try await object(router, HTTPRequest(.post, "/images/prune", query: all))
            #expect(pruned["SpaceReclaimed"] as? Int == 43_000)
            #expect(try Self.reclaimable(await object(router, HTTPRequest(.get, "/system/df"))) == 0)
            let again = try await object(router, HTTPRequest(.post, "/images/prune", query: all))
            #expect(again["SpaceReclaimed"] as? Int == 0)
            #expect((again["ImagesDeleted"] as? [Any])?.isEmpty == true)
            #expect(await node.images.list().count == 2)
        }
    }

    /// A container without its image could not start again.
    @Test("of a removal and a new container at the same time, only one gets the image")
    func removalWhileAContainerIsMade() async throws {
        try await withRoutes { node, router in
            for round in 1...20 {
                let name = "contested:\(round)"
                let archive = TarBuilder.image(layers: [Self.layer(name, bytes: round)], tags: [name])
                _ = try await answer(router, HTTPRequest(.post, "/images/load", body: HTTPBody(archive)))
                async let creation = node.containers.create(Self.container(of: name))
                async let removal = node.removeImage(name, force: true)
                let (container, removed) = (try? await creation, try? await removal)
                #expect((container == nil) == (removed != nil), "round \(round)")
                let isThere = (try? await node.images.image(named: name)) != nil
                #expect(isThere == (container != nil), "round \(round)")
            }
        }
    }

    @Test("an archive that cannot be read is reported in the answer's stream, as Docker does")
    func badArchive() async throws {
        try await withRoutes { _, router in
            let garbage = HTTPBody([UInt8](repeating: 65, count: 5_000_000))
            let response = try await router.respond(to: HTTPRequest(.post, "/images/load", body: garbage))
            #expect(response.status == .ok)
            let line = try await response.body.collect(upTo: 4096)
            let message = try #require(try JSONSerialization.jsonObject(with: Data(line)) as? [String: Any])
            #expect((message["error"] as? String)?.contains("not a readable tar archive") == true)
            #expect((message["errorDetail"] as? [String: String])?["message"] == message["error"] as? String)
        }
    }

    @Test("the history names the size of each step, and a saved image is loaded again")
    func historyAndSaving() async throws {
        try await withRoutes { node, router in
            let layers = [Self.layer("first", bytes: 100), Self.layer("second", bytes: 20)]
            let blobs = try layers.map { try node.images.content.write($0) }
            let configuration = ImageConfiguration(
                architecture: "amd64", os: "linux", rootFileSystem: .init(type: "layers", diffIDs: blobs),
                history: [
                    .init(createdBy: "COPY first"), .init(createdBy: "CMD", emptyLayer: true),
                    .init(createdBy: "COPY second"),
                ])
            _ = try await node.images.make(configuration, layers: blobs, as: [ImageReference("made:1")])
            let history = try JSONSerialization.jsonObject(
                with: Data(try await answer(router, HTTPRequest(.get, "/images/made:1/history"))))
            let steps = try #require(history as? [[String: Any]])
            #expect(steps.map { $0["CreatedBy"] as? String } == ["COPY second", "CMD", "COPY first"])
            #expect(steps.map { $0["Size"] as? Int } == [20, 0, 100])

            let archive = try await answer(router, HTTPRequest(.get, "/images/get?names=made:1"))
            #expect(try await answer(router, HTTPRequest(.get, "/v1.41/images/made:1/get")) == archive)
            _ = try await node.removeImage("made:1", force: false)
            let told = try await answer(router, HTTPRequest(.post, "/images/load", body: HTTPBody(archive)))
            #expect(String(decoding: told, as: UTF8.self) == "{\"stream\":\"Loaded image: made:1\\n\"}\r\n")
        }
    }
}
