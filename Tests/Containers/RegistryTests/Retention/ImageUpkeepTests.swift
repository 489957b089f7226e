import ContainerTestSupport
import DockerAPI
import Engine
import Images
import Model
import Platform
import TestSupport
import Testing

@testable import Registry

/// Which images a node removes by itself.
@Suite(.timeLimit(.minutes(15)), .enabled(if: canRunContainers)) struct ImageUpkeepTests {
    private struct Bench {
        let engine: NodeEngine
        let upkeep: ImageUpkeep
        let clock: HandClock
        let archive: String

        /// Stores a new image; without a source, as a user does.
        func store(_ source: ImageProvenance.Source?, as name: String? = nil) async throws -> Image {
            let (images, archive, reference) = (engine.images, archive, try name.map { try ImageReference($0) })
            let make: @Sendable () async throws -> Image = {
                try await images.importRootFileSystem(archive, reference: reference, message: Identifier.random())
            }
            guard let source else { return try await make() }
            return try await images.recording(source, make)
        }

        /// A minute later, the leader lists these images of the service `app:1`.
        func list(_ images: [Image], naming: ImageNaming? = nil) async {
            clock.advance(by: .seconds(60))
            let digests = images.flatMap(\.manifests)
            engine.keptImages.set(Set(digests))
            upkeep.keep(digests.map { ServiceImage(digest: $0.description, name: "app:1", naming: naming) })
            await upkeep.tidy()
        }

        func has(_ images: [Image]) async -> [Bool] {
            let ids = await engine.images.list().map(\.id)
            return images.map { ids.contains($0.id) }
        }
    }

    private func withBench(hasLeader: Bool = true, _ body: (Bench) async throws -> Void) async throws {
        let folder = try TemporaryDirectory("upkeep")
        let loop = try EventLoop(name: "upkeep")
        defer { loop.stop() }
        let engine = try await NodeEngine.open(
            .init(
                engineID: Identifier.random(), dataDirectory: folder.file("data"), runDirectory: folder.file("run")),
            loop: loop)
        // An archive without a file.
        try Files.write(folder.file("root.tar"), [UInt8](repeating: 0, count: 1024))
        // Images are stored with the machine's time, which must lie in this clock's past.
        let clock = HandClock(WallClock.now() + .seconds(3600))
        let upkeep = ImageUpkeep(
            engine: engine, clock: clock, shrinkCache: { _ in 0 }, changed: {}, hasLeader: { hasLeader })
        try await body(Bench(engine: engine, upkeep: upkeep, clock: clock, archive: folder.file("root.tar")))
        withExtendedLifetime(folder) {}
    }

    @Test(arguments: [true, false])
    func imagesOfDroppedVersionsAreRemovedUnlessTheyAreAUsers(hasLeader: Bool) async throws {
        try await withBench(hasLeader: hasLeader) { bench in
            let old = [try await bench.store(.copied), try await bench.store(.pulled), try await bench.store(.built)]
            let users = [try await bench.store(nil), try await bench.store(.copied, as: "mine:1")]
            let (present, neverDeployed) = (try await bench.store(.copied), try await bench.store(.built))
            await bench.list(old + users + [present])
            #expect(await bench.has(old) == [true, true, true])
            await bench.list([present])
            #expect(await bench.has(old) == old.map { _ in !hasLeader })
            #expect(await bench.has(users + [present, neverDeployed]) == [true, true, true, true])
        }
    }

    @Test func anImageThatAnyNodeHasPulledIsNoCopy() async throws {
        try await withBench { bench in
            let (pulled, copy) = (try await bench.store(.pulled), try await bench.store(.copied))
            let images = bench.engine.images
            _ = try await images.recording(.copied) { pulled }
            #expect(await images.list().filter(\.provenance.isCopy).map(\.id) == [copy.id])
            _ = try await images.recordServices([:], pulled: Set(copy.manifests))
            #expect(await images.list().filter(\.provenance.isCopy).isEmpty)
        }
    }

    @Test func theImageOfARemovedServiceStaysForADay() async throws {
        try await withBench { bench in
            let image = try await bench.store(.pulled)
            await bench.list([image])
            await bench.list([])
            // A disk that is nearly full rightly loses it at once.
            if await bench.upkeep.missingSpace() == 0 { #expect(await bench.has([image]) == [true]) }
            bench.clock.advance(by: .seconds(86_400))
            await bench.upkeep.tidy()
            #expect(await bench.has([image]) == [false])
        }
    }

    @Test func anImageThatATaskHasAskedForOutlivesAnOutdatedList() async throws {
        try await withBench { bench in
            let (old, present) = (try await bench.store(.copied), try await bench.store(.copied))
            await bench.list([old, present])
            bench.clock.advance(by: .seconds(60))
            let kept = try #require(present.manifests.first)
            bench.engine.keptImages.set([kept])
            bench.upkeep.keep([ServiceImage(digest: kept.description, name: "app:1")])
            bench.upkeep.spare("app:1@\(try #require(old.manifests.first))")
            await bench.upkeep.tidy()
            #expect(await bench.has([old]) == [true])
            await bench.list([present])
            #expect(await bench.has([old]) == [false])
        }
    }

    @Test func aCopyKeepsItsNameAfterItsServiceUntilTheLeaderWithdrawsIt() async throws {
        try await withBench { bench in
            let (image, naming) = (try await bench.store(nil), ImageNaming(nodeID: "n", time: Timestamp(seconds: 5)))
            let stored = { try await bench.engine.images.image(named: image.id.description).provenance.serviceNames }
            await bench.list([image], naming: naming)
            #expect(try await stored() == ["app:1": naming])
            await bench.list([])
            #expect(try await stored() == ["app:1": naming])
            await bench.list([image], naming: nil)
            #expect(try await stored() == [:])
        }
    }

    @Test func aCopyNeverTakesANameThatAUserHasGiven() async throws {
        try await withBench { bench in
            let (images, name) = (bench.engine.images, try ImageReference("app:1"))
            let (first, second) = (try await bench.store(.copied), try await bench.store(.copied))
            for copy in [first, second] { try await images.copyTag(name, to: copy.id) }
            #expect(try await images.image(named: "app:1").id == second.id)
            try await images.tag(second.id.description, as: name)
            try await images.copyTag(name, to: first.id)
            #expect(try await images.image(named: "app:1").id == second.id)
        }
    }
}
