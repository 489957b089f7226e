import Builder
import ContainerTestSupport
import Engine
import HTTP
import Images
import Platform
import TestSupport
import Testing

/// The builder as other modules call it, without the routes.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15))) struct ImageBuilderTests {
    @Test func buildsAnArchiveAndReportsProgress() async throws {
        try await BuildSite.with { site in
            let file =
                "FROM \(TestImage.tag) AS first\nARG WORD\nRUN --network=none echo $WORD | tee /word\nFROM scratch"
            let request = BuildRequest(names: [try ImageReference("app:1")], target: "first", arguments: ["WORD": "hi"])
            let source = try await site.builder.load(archive: HTTPBody(BuildSite.context(file)), for: request)
            var text = ""
            let result = try await site.builder.build(source) { text += $0 }
            #expect(text.hasPrefix("Step 1/3 : FROM") && text.hasSuffix("\nhi\n"), "\(text)")
            #expect(try await site.node.images.image(named: "app:1").id == result.image.id)
            #expect(try await site.run(result.image, "cat /word") == ["hi"])
        }
    }

    @Test func imageAndCacheFollowTheClockOfTheEngine() async throws {
        let clock = HandClock(WallClock.now())
        try await BuildSite.with(time: clock) { site in
            let context = BuildSite.context("FROM scratch\nCOPY a /") { $0.add("a", text: "a") }
            let source = try await site.builder.load(archive: HTTPBody(context), for: BuildRequest())
            let image = try await site.builder.build(source) { _ in }.image
            #expect(image.configuration.created == clock.wall.description)
            _ = try await site.node.removeImage(image.id.description, force: true)
            #expect(await site.builder.shrinkCache(by: 1) == 0)
            clock.advance(by: .seconds(7200))
            #expect(await site.builder.shrinkCache(by: 1) > 0)
        }
    }

    @Test func aNewBuilderRemovesLeftoversAndKeepsTheCache() async throws {
        try await BuildSite.with { site in
            let directory = site.node.configuration.dataDirectory + "/build/"
            let leftovers = [directory + "cache/gone-1", directory + "work/2"]
            for path in leftovers { try Files.createDirectories(path + "/left") }
            try Files.createDirectories(directory + "cache/folders/3")
            _ = ImageBuilder(engine: site.node)
            try await eventually { !leftovers.contains { Files.exists($0) } }
            #expect(Files.exists(directory + "cache/folders/3"))
        }
    }
}
