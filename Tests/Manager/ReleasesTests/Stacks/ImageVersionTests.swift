import Model
import Platform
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
        ("postgres:16-alpine", "major 17-alpine"), ("postgres:16.4", "minor 16.10, major 17.1"),
        ("mysql:8.0.36", "patch 8.0.40, major 8.4.1"), ("app:0.4.1", "patch 0.4.3, major 8.4.1"), ("app:latest", ""),
        ("app:sha-1234567", ""), ("registry.test:5000/app", ""), ("app:1..2", ""), ("app:99999999999999999999", ""),
    ])
    func newerTagsHaveTheSamePattern(image: String, expected: String) {
        let newest = ImageVersion.newest(for: PinnedImage(image), among: Self.tags).sorted { $0.key < $1.key }
        #expect(newest.map { "\($0.key) \($0.value)" }.joined(separator: ", ") == expected)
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
            ImageUpdateLabel.update: "patch", ImageUpdateLabel.window: "* 2-4 * * *",
            ImageUpdateLabel.timeZone: "Asia/Tokyo",
        ]
        let policy = try #require(try ImageUpdatePolicy(spec))
        let times = try ["16:59:59", "17:00:00", "19:59:59", "20:00:00"].map {
            try #require(Timestamp("2026-01-01T\($0)Z"))
        }
        let open = times.map { policy.isOpen(at: $0) }
        #expect(open == [false, true, true, false])
    }
}
