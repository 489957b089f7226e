import Model
import Platform
import TestSupport
import Testing

@testable import Releases
@testable import Stacks

@Suite struct ImageVersionTests {
    private static let tags = """
        latest 1.4.1 1.4.2 1.4.10 1.4.9 1.5.0 1.10.1 2.0.0 2.1.0-rc1 v1.4.11 1.4 1.5 16-alpine 17-alpine 18-alpine3.22 20240101-alpine 16.4
        16.10 17.1 8.0 8.4 8.0.36 8.0.40 8.4.1 0.4.1 0.4.3 0.5.0 sha-1234567 sha-7654321
        """.words.map(String.init)

    @Test(arguments: [
        ("app:1.4.2", "patch 1.4.10, minor 1.10.1, major 8.4.1"), ("app:v1.4.2", "patch v1.4.11"),
        ("postgres:16-alpine", "major 17-alpine"), ("app:16.4", "minor 16.10, major 17.1"),
        ("postgres:16.4", "patch 16.10, major 17.1"),
        ("mysql:8.0.36", "patch 8.0.40, major 8.4.1"), ("app:0.4.1", "patch 0.4.3, major 8.4.1"), ("app:latest", ""),
        ("app:sha-1234567", ""), ("registry.test:5000/app", ""), ("app:1..2", ""), ("app:99999999999999999999", ""),
    ])
    func newerTagsHaveTheSamePattern(image: String, expected: String) {
        let all = ImageVersion.successors(of: PinnedImage(image), among: Self.tags)
        let newest = Dictionary(all.map { ($0.step, $0.version.tag) }) { first, _ in first }.sorted { $0.key < $1.key }
        #expect(newest.map { "\($0.key) \($0.value)" }.joined(separator: ", ") == expected)
    }

    @Test(arguments: [
        "a:4.0.1-ls10 4.0.2-ls11 patch", "a:4.0.1-ls9 4.0.1-ls10 patch", "a:4.0.1-ls10 4.0.0-ls11 none",
        "postgres:16.4-alpine3.20 16.6-alpine3.21 patch", "a:16.4-alpine3.20 16.6-alpine3.21 minor",
        "a:16.4-alpine3.20 16.6-alpine3.19 none", "postgres:16.4 16.5 patch", "postgres:9.5 9.6 major",
        "a:apache-2.3.1 apache-2.3.2 patch", "a:apache-2.3.1 fpm-2.3.2 none", "a:postgresql-v2.1 postgresql-v2.2 minor",
        "a:2.17.1-pg16 2.17.2-pg16 patch", "a:2.17.1-pg16 2.17.2-pg17 major", "postgis:16-3.4 16-3.5 major",
        "a:7.2.4-debian-12-r9 7.2.5-debian-12-r0 patch", "a:7.2.4-debian-11-r9 7.2.5-debian-12-r0 major",
        "a:1.2.3-armv6 1.2.4-armv7 none", "a:1.40.2-c67dce28e 1.40.3-0a1b2c3d4 patch",
        "a:21.0.4_7-jre 21.0.5_2-jre patch",
        "a:1.2.3 1.2.4-rc1 none", "a:1.2.3-rc1 1.2.3-rc2 patch", "a:ubuntu-22.04 ubuntu-22.10 none",
        "a:pr-12 pr-13 none",
    ])
    func stepBetweenTwoTags(line: String) {
        let words = line.words.map(String.init)
        let step = ImageVersion.successors(of: PinnedImage(words[0]), among: [words[1]]).first?.step
        #expect(step.map { "\($0)" } ?? "none" == words[2])
    }

    @Test func damagedTagsAreNeverTheirOwnSuccessors() async throws {
        let tags = ["4.0.1-ls10", "apache-2.3.1", "16.4-alpine3.20", "9223372036854775807_1"]
        try await Mutator(tags.map { Array($0.utf8) }, spice: [[45], [46], [95]], seed: 79).feed { bytes, _ in
            let image = PinnedImage("app:" + String(decoding: bytes, as: UTF8.self))
            let found = ImageVersion.successors(of: image, among: tags + [image.tag]).map(\.version.tag)
            #expect(!found.contains(image.tag))
            return ImageVersion(tag: image.tag) != nil
        }
    }

    @Test func onlySomeTagsFixTheMajorVersion() {
        let images =
            "a:16 a:v2.1-slim a:0.4 mysql:8.4 a a:stable a:alpine3.20x a:stable-alpine3.20 a:alpine3.20 a:0 mysql:8 a:bookworm"
            .words
        #expect(
            images.filter { ImageVersion.fixesMajorVersion(PinnedImage(String($0))) } == images.prefix(4).map(\.self))
    }

    @Test func windowIsInItsTimeZone() throws {
        var spec = ServiceSpec(name: "a", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "a")))
        spec.labels = [
            Label.imageUpdate.name: "patch", Label.imageWindow.name: "* 2-4 * * *",
            Label.imageTimeZone.name: "Asia/Tokyo",
        ]
        let policy = try #require(try ImageUpdatePolicy(spec))
        let times = try ["16:59:59", "17:00:00", "19:59:59", "20:00:00"].map {
            try #require(Timestamp("2026-01-01T\($0)Z"))
        }
        let open = times.map { policy.isOpen(at: $0) }
        #expect(open == [false, true, true, false])
    }
}
