import ContainerTestSupport
import Foundation
import Platform
import TestSupport
import Testing

@testable import Images

/// Archives that come in and go out.
@Suite(.enabled(if: Probe.isRoot), .timeLimit(.minutes(15)))
struct ImageArchiveTests {
    private static let base = layer { $0.add("etc/motd", text: "hello") }

    private func save(_ store: ImageStore, _ names: String...) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        for try await piece in try await store.archive(of: names) { bytes += piece }
        return bytes
    }

    private func loaded(_ store: ImageStore, _ folder: String, _ archive: [UInt8]) async throws
        -> [ImageStore.LoadedImage]
    {
        let path = "\(folder)/\(Identifier.random()).tar"
        try Files.write(path, archive)
        return try await store.load(archive: path)
    }

    /// scenarios.md, Images and registries, 12: `save a:1 b:1`, then `load` where `a:1` already names another image.
    @Test("a saved image gets its names back, and the image that had them stays without")
    func displacedNames() async throws {
        try await withStore { store, folder in
            let first = try await load(store, folder, TarBuilder.image(layers: [Self.base], tags: ["a:1", "b:1"]))[0]
            let archive = try await save(store, "a:1", "b:1")
            _ = try await store.remove(first.id.description, force: true) { _ in [] }
            let other = layer { $0.add("other", text: "x") }
            let second = try await load(store, folder, TarBuilder.image(layers: [other], tags: ["a:1", "c:1"]))[0]
            _ = try await store.remove("c:1", force: false) { _ in [] }
            let found = try #require(try await loaded(store, folder, archive).first)
            #expect(found.names == ["a:1", "b:1"])
            #expect(found.displaced.map(\.name) == ["a:1"])
            #expect(found.displaced.map(\.id) == [second.id])
            #expect(try await store.image(named: "a:1").id == first.id)
            #expect(try await store.image(named: second.id.description).tags == [])
        }
    }

    @Test("an image that is saved by its ID is loaded without a name, and only what was loaded is told")
    func savedByID() async throws {
        try await withStore { store, folder in
            let image = try await load(store, folder, TarBuilder.image(layers: [Self.base], tags: ["a:1"]))[0]
            let archive = try await save(store, String(image.id.hex.prefix(12)))
            let found = try #require(try await loaded(store, folder, archive).first)
            #expect(found.names == [])
            #expect(found.image.tags == ["a:1"])
            try await withStore { other, folder async throws in
                #expect(try await load(other, folder, archive).map(\.tags) == [[]])
                // The same manifest, wherever it is.
                #expect(try await other.manifest(of: image.id.description).bytes == store.manifest(of: "a:1").bytes)
            }
            await #expect(throws: ImageError.self) { _ = try await save(store, "a:1", "nothing:1") }
        }
    }

    @Test("an image from a registry keeps its manifest when it is loaded from an archive without one")
    func manifestOfRegistry() async throws {
        try await withStore { store, folder in
            let plain = TarBuilder.image(layers: [Self.base], tags: ["a:1"])
            let id = try await load(store, folder, plain)[0].id
            // The same layer, compressed, as a registry has it.
            let file = folder + "/layer"
            try Files.write(file, Self.base)
            let gzip = Process()
            gzip.executableURL = URL(fileURLWithPath: "/bin/gzip")
            gzip.arguments = [file]
            try gzip.run()
            gzip.waitUntilExit()
            let pulled = try await store.receiving {
                let layer = try store.content.write(try Files.read(file + ".gz"))
                let manifest = try StoredManifest(
                    config: ContentDescriptor(
                        mediaType: MediaType.configuration, digest: id, size: try store.content.size(id)),
                    layers: [ContentDescriptor(mediaType: nil, digest: layer, size: try store.content.size(layer))])
                _ = try store.content.write(manifest.bytes)
                let name = try ImageReference("a:1")
                return try await store.adopt(manifest: manifest.digest, as: [name], from: name)
            }
            #expect(pulled.id == id)
            let manifest = try await store.manifest(of: "a:1")
            #expect(pulled.repoDigests == ["a@\(manifest.digest)"])
            _ = try await load(store, folder, plain)
            #expect(try await store.manifest(of: "a:1").digest == manifest.digest)
            #expect(try await store.image(named: "a@\(manifest.digest)").id == id)
            try await eventually("the other form of the layer is gone") {
                !store.content.contains(ContentDigest(of: Self.base))
            }
        }
    }

    @Test("a repository's name saves all its tags")
    func savedRepository() async throws {
        try await withStore { store, folder in
            _ = try await load(store, folder, TarBuilder.image(layers: [Self.base], tags: ["a:1", "a:2", "ab:1"]))
            let found = try await loaded(store, folder, try await save(store, "a"))
            #expect(found.map(\.names) == [["a:1", "a:2"]])
        }
    }

    /// An OCI archive: `oci-layout`, `index.json` and blobs, gzipped layers, lists in lists.
    private func layout(annotations: String, platforms: [String] = [], damaged: Bool = false) throws -> [UInt8] {
        var tar = TarBuilder()
        func add(_ text: String) -> String {
            let bytes = Array(text.utf8)
            tar.add("blobs/sha256/\(TarBuilder.digest(bytes))", content: bytes)
            return "\"digest\":\"sha256:\(TarBuilder.digest(bytes))\",\"size\":\(bytes.count)"
        }
        let digest = TarBuilder.digest(Self.base)
        tar.add("blobs/sha256/\(digest)", content: damaged ? Self.base + [0] : Self.base)
        let layer = "\"digest\":\"sha256:\(digest)\",\"size\":\(Self.base.count)"
        func manifest(_ architecture: String) -> String {
            let config = add(
                "{\"architecture\":\"\(architecture)\",\"os\":\"\",\"rootfs\":{\"type\":\"layers\",\"diff_ids\":[\"sha256:\(digest)\"]}}"
            )
            return add(
                "{\"schemaVersion\":2,\"config\":{\"mediaType\":\"\(MediaType.configuration)\",\(config)},"
                    + "\"layers\":[{\"mediaType\":\"\(MediaType.layer)\",\(layer)}]}")
        }
        var top = "\"mediaType\":\"\(MediaType.manifest)\",\(manifest(Architecture.current))"
        if !platforms.isEmpty {
            let list = platforms.map { platform in
                "{\"mediaType\":\"\(MediaType.manifest)\",\(manifest(platform)),"
                    + "\"platform\":{\"os\":\"linux\",\"architecture\":\"\(platform)\"}}"
            }
            top =
                "\"mediaType\":\"\(MediaType.index)\","
                + add("{\"schemaVersion\":2,\"manifests\":[\(list.joined(separator: ","))]}")
        }
        tar.add("oci-layout", text: "{\"imageLayoutVersion\":\"1.0.0\"}")
        tar.add("index.json", text: "{\"schemaVersion\":2,\"manifests\":[{\(top),\"annotations\":{\(annotations)}}]}")
        return tar.finished
    }

    @Test(
        "an OCI archive is read, with the name that its writer gave it",
        arguments: [
            ("\"org.opencontainers.image.ref.name\":\"web:2\"", ["web:2"]),
            ("\"org.opencontainers.image.ref.name\":\"latest\"", []),
            (
                "\"org.opencontainers.image.ref.name\":\"2\",\"io.containerd.image.name\":\"docker.io/library/web:2\"",
                ["web:2"]
            ),
        ])
    func layouts(_ annotations: String, _ names: [String]) async throws {
        try await withStore { store, folder in
            let found = try await loaded(store, folder, try layout(annotations: annotations))
            #expect(found.map(\.names) == [names])
            #expect(found.first?.image.configuration.os == "linux")
            #expect(try Files.readText(root(store, Self.base) + "/etc/motd") == "hello")
        }
    }

    @Test("of an OCI archive for several platforms this machine's image is taken, or the others are named")
    func platforms() async throws {
        try await withStore { store, folder in
            let found = try await loaded(
                store, folder, try layout(annotations: "", platforms: ["s390x", Architecture.current]))
            #expect(found.map(\.image.configuration.architecture) == [Architecture.current])
            let error = await #expect(throws: ImageError.self) {
                _ = try await loaded(store, folder, try layout(annotations: "", platforms: ["s390x", "ppc64le"]))
            }
            #expect(error?.message.contains("linux/s390x, linux/ppc64le") == true)
            await #expect(throws: ImageError.self) {
                _ = try await loaded(store, folder, try layout(annotations: "", damaged: true))
            }
        }
    }
}
