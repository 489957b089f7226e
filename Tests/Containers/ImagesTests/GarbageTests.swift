import CArchive
import CLinux
import ContainerTestSupport
import Foundation
import Glibc
import Platform
import TestSupport
import Testing

@testable import Images

/// What is removed, and what is not.
@Suite(.enabled(if: Probe.isRoot), .timeLimit(.minutes(15)))
struct GarbageTests {
    private static let base = layer { $0.add("base", content: [UInt8](repeating: 1, count: 1000)) }
    private static let upper = layer { $0.add("upper", content: [UInt8](repeating: 2, count: 100)) }

    /// Puts an image's content into the store as a pull does, without giving it a name.
    private func receive(_ layers: [[UInt8]], in store: ImageStore) throws -> ContentDigest {
        let list = layers.map { "\"\(ContentDigest(of: $0))\"" }.joined(separator: ",")
        let configuration = try store.content.write(
            Array(
                "{\"architecture\":\"amd64\",\"os\":\"linux\",\"rootfs\":{\"type\":\"layers\",\"diff_ids\":[\(list)]}}"
                    .utf8))
        let manifest = try StoredManifest(
            config: ContentDescriptor(
                mediaType: MediaType.configuration, digest: configuration, size: try store.content.size(configuration)),
            layers: try layers.map { layer in
                ContentDescriptor(
                    mediaType: MediaType.layer, digest: try store.content.write(layer), size: Int64(layer.count))
            })
        return try store.content.write(manifest.bytes)
    }

    /// scenarios.md, Images and registries, 9: `image prune -f` in a loop while 10 pulls and a build run.
    @Test("pulls succeed while images are pruned all the time")
    func pruningBesidePulls() async throws {
        try await withStore { store, _ in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<10 {
                    group.addTask {
                        for round in 0..<5 {
                            let own = layer { $0.add("own", text: "\(number) \(round)") }
                            let name = try ImageReference("pulled:\(number)")
                            _ = try await store.receiving {
                                let manifest = try receive([Self.base, own], in: store)
                                // No image names the content yet.
                                await store.removeUnnamedContent()
                                return try await store.adopt(manifest: manifest, as: [name], from: name)
                            }
                            await store.removeUnnamedContent()
                        }
                    }
                }
                try await group.waitForAll()
            }
            for number in 0..<10 {
                let image = try await store.image(named: "pulled:\(number)")
                #expect(image.repoDigests.count == 1)
                let layers = try await store.mountableLayers(of: image)
                #expect(layers.links.allSatisfy { Files.isDirectory("\(layers.base)/\($0)") })
            }
        }
    }

    /// scenarios.md, Images and registries, 1: the last layer arrives damaged; the next pull downloads only the missing one.
    @Test("what a failed pull brought stays for the next one, until it is pruned or a day old")
    func failedPull() async throws {
        try await withStore { store, folder in
            let bad = try receive([Self.base, Self.upper], in: store)
            try Files.unlink(store.content.path(ContentDigest(of: Self.upper)))
            await #expect(throws: ImageError.self) {
                _ = try await store.adopt(manifest: bad, as: [ImageReference("a:1")], from: nil)
            }
            #expect(await store.list().isEmpty)
            // Another image comes and goes.
            _ = try await load(store, folder, TarBuilder.image(layers: [Self.upper]))
            _ = try await store.remove("made:1", force: false) { _ in [] }
            #expect(store.content.contains(ContentDigest(of: Self.base)))
            let blob = store.content.path(ContentDigest(of: Self.base))
            let yesterday = timespec(tv_sec: time(nil) - 90_000, tv_nsec: 0)
            #expect(utimensat(AT_FDCWD, blob, [yesterday, yesterday], 0) == 0)
            _ = try await load(store, folder, TarBuilder.image(layers: [Self.upper]))
            _ = try await store.remove("made:1", force: false) { _ in [] }
            #expect(!store.content.contains(ContentDigest(of: Self.base)))
            await store.removeUnnamedContent()
            let isLeftEmpty = try isEmpty(store)
            #expect(isLeftEmpty)
        }
    }

    @Test("what came in before the disk was full goes, and no other image's content")
    func pullThatFilledTheDisk() async throws {
        try await withStore { store, folder in
            _ = try await load(store, folder, TarBuilder.image(layers: [Self.base]))
            let before = Set(try store.content.list())
            await #expect(throws: ImageError.self) {
                try await store.receiving {
                    _ = try receive([Self.base, Self.upper], in: store)
                    throw ImageError(.diskFull, "no space left on device")
                }
            }
            try await eventually("its content is gone") { Set(try store.content.list()) == before }
        }
    }

    @Test("a blob that a push will name stays for a while, and nothing else with it")
    func reservedContent() async throws {
        let clock = HandClock()
        try await withStore(time: clock) { store, _ in
            let (named, other) = (try store.content.write([1]), try store.content.write([2]))
            #expect(store.content.reserve(named, for: .seconds(3_600)))
            #expect(!store.content.reserve(ContentDigest(of: [3]), for: .seconds(3_600)))
            clock.advance(by: .seconds(3_599))
            await store.removeUnnamedContent()
            #expect(store.content.contains(named) && !store.content.contains(other))
            clock.advance(by: .seconds(1))
            await store.removeUnnamedContent()
            #expect(!store.content.contains(named))
        }
    }

    @Test("an image that is removed during a pull is gone when the pull has ended")
    func removalBesidePull() async throws {
        try await withStore { store, folder in
            let image = try await load(store, folder, TarBuilder.image(layers: [Self.base]))[0]
            try await store.receiving {
                // The pull finds a layer here that it needs as well.
                #expect(store.content.contains(ContentDigest(of: Self.base)))
                _ = try await store.remove("made:1", force: false) { _ in [] }
                #expect(store.content.contains(ContentDigest(of: Self.base)))
                #expect(!store.content.contains(image.id))
            }
            try await eventually("all of it is gone") { try isEmpty(store) }
        }
    }

    @Test("a damaged blob is fetched again by the next pull")
    func damagedBlob() async throws {
        try await withStore { store, _ in
            let manifest = try receive([Self.base], in: store)
            let digest = ContentDigest(of: Self.base)
            var bytes = Self.base
            bytes[600] ^= 1
            try Files.write(store.content.path(digest), bytes)
            await #expect(throws: ImageError.self) { _ = try await store.adopt(manifest: manifest, as: [], from: nil) }
            #expect(!store.content.contains(digest))
            _ = try store.content.write(Self.base)
            _ = try await store.adopt(manifest: manifest, as: [], from: nil)
        }
    }

    @Test("what a killed daemon left is gone after the next start")
    func leftovers() async throws {
        try await withStore { store, folder in
            _ = try await load(store, folder, TarBuilder.image(layers: [Self.base]))
            _ = try receive([Self.upper], in: store)
            try await store.unpack(
                layer: 1, of: [Self.base, Self.upper].map { ContentDigest(of: $0) }, from: ContentDigest(of: Self.upper)
            )
            try Files.write(store.content.incoming + "/half", [1])
            try Files.createDirectories(store.layers.directory + "/incoming/half/diff")
            symlink("../nowhere/diff", store.layers.directory + "/l/nowhere")
            let again = try ImageStore(directory: store.content.directory, time: SystemTime())
            await again.maintain()
            #expect(await again.list().count == 1)
            #expect(try again.content.list().count == 3)
            #expect(try again.layers.list() == [ContentDigest(of: Self.base)])
            #expect(try Files.list(again.layers.directory + "/l").count == 1)
            _ = try await again.remove("made:1", force: false) { _ in [] }
            let isLeftEmpty = try isEmpty(again)
            #expect(isLeftEmpty)
        }
    }

    @Test("a removal tells only of layers that no other image has")
    func sharedLayers() async throws {
        try await withStore { store, folder in
            let archives = [(["a:1"], [Self.base, Self.upper]), (["b:1"], [Self.base])]
            var images: [Image] = []
            for (tags, layers) in archives {
                images += try await load(store, folder, TarBuilder.image(layers: layers, tags: tags))
            }
            let removal = try await store.remove("a:1", force: false) { _ in [] }
            #expect(removal.untagged == ["a:1"])
            #expect(removal.deleted == [images[0].id.description, images[0].layerIDs[1].description])
            #expect(await store.layerSizes() == [images[1].layerIDs[0]: 1000])
        }
    }

    @Test func filesOfLayersGoWithAllBelowThemAndNothingElse() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        try Files.createDirectories(folder.path + "/outside")
        try Files.write(folder.path + "/outside/kept", [1])
        let paths = (0..<3).map { "\(folder.path)/layer\($0)" }
        for path in paths {
            for directory in 0..<4 {
                try Files.createDirectories("\(path)/diff/\(directory)/empty")
                for number in 0..<50 { try Files.write("\(path)/diff/\(directory)/f\(number)", [1]) }
            }
            symlink(folder.path + "/outside", path + "/diff/link")
        }
        try await LayerRemoval(paths: paths).run()
        #expect(try Files.list(folder.path) == ["outside"])
        #expect(try Files.list(folder.path + "/outside") == ["kept"])
    }

    @Test("on a full disk a load says so, and images can be removed")
    func fullDisk() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let disk = folder.path + "/disk"
        try Files.createDirectories(disk)
        try await runOnThread(named: "mount") { try Self.mountSmallDisk(disk) }
        let store = try ImageStore(directory: disk + "/images", time: SystemTime())
        let large = layer { $0.add("large", content: (0..<2_000_000).map { UInt8(truncatingIfNeeded: $0 &* 31 >> 3) }) }
        _ = try await load(store, folder.path, TarBuilder.image(layers: [large], tags: ["first:1"]))
        let other = layer { $0.add("other", content: (0..<6_000_000).map { UInt8(truncatingIfNeeded: $0 &* 7 >> 2) }) }
        let error = await #expect(throws: ImageError.self) {
            _ = try await load(store, folder.path, TarBuilder.image(layers: [other], tags: ["second:1"]))
        }
        #expect(error?.code == .diskFull)
        #expect(error?.message.contains("no space left on device") == true)
        // Not one byte is free.
        let ballast = try Files.open(disk + "/ballast", O_WRONLY | O_CREAT)
        while (try? Files.write(ballast.rawValue, [UInt8](repeating: 1, count: 4096))) != nil {}
        _ = try await store.remove("first:1", force: false) { _ in [] }
        #expect(await store.list().isEmpty)
        #expect(try isEmpty(store))
        let again = try ImageStore(directory: disk + "/images", time: SystemTime())
        #expect(await again.list().isEmpty)
    }

    private static func mountSmallDisk(_ path: String) throws {
        try checked(cl_mount("tmpfs", path, "tmpfs", 0, "size=12m"), "mount", path)
    }
}
