import Compose
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import APIClient
@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Releases
@testable import Stacks

@Suite(.timeLimit(.minutes(15))) struct ImageLookTests {
    /// A registry with these images and their ages in days. A digest is its tag, or `new` for a rebuilt image.
    private static func registry(_ ages: [String: Int], rebuilt: [String] = [], variants: [String]? = nil)
        -> RegistryQuestions
    {
        RegistryQuestions(
            digest: { name, _ in rebuilt.contains(name) ? "new" : PinnedImage(name).tag },
            tags: { repository, _ in ages.keys.map { PinnedImage($0) }.filter { $0.repository == repository }.map(\.tag)
            },
            variants: { _, _, _ in variants },
            creationTime: { name, _ in ages[name.replacing("@", with: ":")].map { start + .seconds(-86_400 * $0) } },
            fetch: { _, _ in })
    }

    /// The findings for images that are updated together.
    private func rows(_ images: String..., upTo step: ImageVersion.Step? = .minor, in registry: RegistryQuestions)
        async throws -> [NewerImages]
    {
        let answers = RegistryAnswers(registry, clock: HandClock())
        var choice = UpdateChoice(checks: [])
        for image in images {
            var check = ImageCheck(
                answers: answers, row: NewerImages(of: image, image: "\(image)@\(PinnedImage(image).tag)", at: start))
            check.held = [
                ClusterImage(HeldImage(digest: "running", id: "", names: [], size: 1, storedAt: start), nodes: [])
            ]
            try await check.findBuild(willDeploy: true)
            try await check.findVersions(isRequired: step != nil)
            choice.checks.append(check)
        }
        try await choice.choose(upTo: step)
        return choice.checks.map(\.findings)
    }

    @Test(arguments: [(1_900, "1.3.0"), (110, "1.8.900"), (20_000, "1.8.900")])
    func higherTagIsSkippedIfItsRealDateIsMuchOlder(age: Int, tag: String) async throws {
        let row = try await rows("a:1.2.2", in: Self.registry(["a:1.2.2": 100, "a:1.3.0": 1, "a:1.8.900": age]))[0]
        #expect(row.update == "a:\(tag)@\(tag)" && row.tags == [tag] && row.obstacle == nil)
    }

    @Test func groupGetsTheHighestVersionThatAllItsImagesHave() async throws {
        var ages = ["a:2.2.0": 1, "a:2.3.0": 1]
        let waiting = try await rows("a:2.1.0", "b:2.1.0-cuda", in: Self.registry(ages))
        #expect(waiting.map(\.update) == [nil, nil] && waiting[0].obstacle?.hasSuffix("version 2.2.0 of b") == true)
        ages["b:2.2.0-cuda"] = 1
        let updates = try await rows("a:2.1.0", "b:2.1.0-cuda", in: Self.registry(ages)).map(\.update)
        #expect(updates == ["a:2.2.0@2.2.0", "b:2.2.0-cuda@2.2.0-cuda"])
    }

    @Test(arguments: [(["a:2"], 0), (["a:2", "b:2"], 2)])
    func groupWithAMovingTagWaitsForAllBuilds(rebuilt: [String], count: Int) async throws {
        let updates = try await rows("a:2", "b:2", upTo: nil, in: Self.registry([:], rebuilt: rebuilt)).compactMap(
            \.update)
        #expect(updates.count == count)
    }

    @Test(arguments: ["running", "other"]) func onlyABuildForTheArchitectureInUseIsNew(variant: String) async throws {
        let row = try await rows("a:3", upTo: nil, in: Self.registry([:], rebuilt: ["a:3"], variants: [variant]))[0]
        #expect(row.update == (variant == "running" ? nil : "a:3@new"))
    }

    @Test func tagWithoutTheArchitectureInUseIsNotInstalled() async throws {
        let row = try await rows("a:1.0", in: Self.registry(["a:1.1": 1], variants: []))[0]
        #expect(row.update == nil && row.obstacle?.hasPrefix("a:1.1 is not published for") == true)
    }

    @Test(arguments: ["sha-1234567", "latest", "1.0-buster", "1.1-rc1"]) func tagThatCannotBeComparedSaysSo(tag: String)
        async throws
    {
        let row = try await rows("a:\(tag)", in: Self.registry(["a:1.1": 1]))[0]
        #expect(row.problem?.hasPrefix("the tag '\(tag)' cannot be compared") == true)
    }

    @Test func slowListGoesOnInTheBackground() async throws {
        /// Waiting for a list takes no real time, and time limits pass only with the hand clock.
        struct Clock: TimeSource {
            let hand = HandClock()
            var nanoseconds: Int64 { hand.nanoseconds }
            var wall: Timestamp { hand.wall }
            func sleep(for duration: Duration) async throws { try await hand.sleep(for: duration) }
            func pause(for duration: Duration) async throws { hand.advance(by: duration) }
        }
        let gate = HandClock()
        var registry = Self.registry([:])
        registry.tags = { _, _ in
            try await gate.sleep(for: .seconds(1))
            return ["1.0"]
        }
        let lists = TagLists(registry, clock: Clock(), waking: Signal())
        _ = await lists.takeNews()
        await #expect(throws: TagLists.StillReading.self) { try await lists.tags(of: "a", nil) }
        try await gate.advance(by: .seconds(1)) { await lists.takeNews() }
        #expect(try await lists.tags(of: "a", nil) == ["1.0"])
        await lists.stop()
    }

    @Test func onlyAVariableInTheTagsMakesAGroup() throws {
        let spec = try ReleaseCluster.spec(
            """
            services:
              a: {image: "${HOST:-r.test:5000}/a:${VERSION:-2.1}", deploy: {labels: {martlet.image.update: minor}}}
              b: {image: "${HOST:-r.test:5000}/b:${OWN:-${VERSION:-2.1}}-cuda"}
              c: {image: "${HOST:-r.test:5000}/c:2.1"}
              d: {image: "d:${OTHER:-1}"}
              e: {image: "e:${OTHER:-1}"}
            """)
        #expect(
            spec.stack.services.map { $0.spec.labels?[Label.imageGroup.name] } == [
                "VERSION", "VERSION", nil, nil, nil,
            ])
    }

    @Test func imageThatNoNodeHasIsStoredAsNotAsked() async throws {
        let site = try await ReleaseCluster()
        try await site.send("services: {web: {image: 'web:1', deploy: {replicas: 0}}}", digest: "a")
        try await site.lead()
        let api = ClusterAPI(
            store: site.cluster.store, proposer: site.cluster.proposer, operations: site.cluster.members
        ) { start }
        // The first row must not count as proof that the image was pulled.
        for _ in 1...2 {
            try await ImageLook(api, RegistryAnswers(Self.registry([:]), clock: HandClock())) { _ in true }.run()
        }
        #expect(
            api.snapshot.all(NewerImages.self).map(\.problem) == [
                "its registry was not queried, because no node that is up has the image"
            ])
    }
}
