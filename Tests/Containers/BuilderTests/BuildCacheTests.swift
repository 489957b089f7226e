import ContainerTestSupport
import Foundation
import Images
import Testing

@testable import Builder
@testable import Engine

/// When a step is taken from the cache, with real containers.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct BuildCacheTests {
    private static let base = "FROM \(TestImage.tag)\n"
    /// `BUILD_SEEDS=N` runs more.
    private static let seeds =
        1...max(1, ProcessInfo.processInfo.environment["BUILD_SEEDS"].flatMap { UInt64($0) } ?? 2)

    @Test(
        "a random change to a Dockerfile or its context gives the same image with and without the cache",
        arguments: seeds)
    func randomChanges(seed: UInt64) async throws {
        try await BuildSite.with { site in
            let script = "find /o | sort | xargs stat -c '%n %f %u:%g %h'; find /o -type f | sort | xargs -r md5sum"
            var project = RandomProject(seed: seed)
            _ = try await site.made(project.context)
            for _ in 0..<12 {
                let before = project
                project.change()
                let cached = try await site.made(project.context).image
                let fresh = try await site.made(project.context, [("nocache", "1")]).image
                let (found, right) = (try await site.run(cached, script), try await site.run(fresh, script))
                try #require(found == right, "from\n\(before)\nto\n\(project)")
                #expect(right.first?.hasPrefix("/o 41ed ") == true)
            }
        }
    }

    @Test("a changed RUN that leaves no layer makes the later steps run again")
    func stepWithoutLayer() async throws {
        try await BuildSite.with { site in
            let file =
                Self.base + """
                    RUN --mount=source=src,target=/src --mount=type=cache,target=/target cp /src/main /target/app
                    WORKDIR /bin
                    RUN --mount=type=cache,target=/target cp /target/app /app
                    """
            for version in ["1", "2", "1"] {
                let (image, _) = try await site.made(
                    BuildSite.context(file) { $0.add("src/main", text: version + "\n") })
                #expect(try await site.run(image, "cat /app") == [version])
            }
        }
    }

    @Test("the key of a copy covers the paths of its files, their hard links, and the owner's ID")
    func inputsOfCopies() async throws {
        try await BuildSite.with { site in
            for folder in ["a", "b"] {
                let context = BuildSite.context(Self.base + "COPY --parents */x /o/") {
                    $0.add("\(folder)/x", text: "x")
                }
                let (image, _) = try await site.made(context)
                #expect(try await site.run(image, "ls /o") == [folder])
            }
            for links in ["1", "2"] {
                let context = BuildSite.context(Self.base + "COPY d /o/") { tar in
                    tar.add("d/x", text: "x")
                    if links == "1" { tar.add("d/y", text: "x") } else { tar.add("d/y", type: "1", link: "d/x") }
                }
                let (image, _) = try await site.made(context)
                #expect(try await site.run(image, "stat -c %h /o/y") == [links])
            }
            for id in ["5", "6"] {
                let file = Self.base + "RUN echo app:x:\(id):1::/: >>/etc/passwd\nCOPY --link --chown=app x /x"
                let context = BuildSite.context(file) { $0.add("x", text: "x") }
                let (image, _) = try await site.made(context)
                #expect(try await site.run(image, "stat -c %u /x") == [id])
            }
        }
    }

    @Test("a copy from a stage stays cached when other files of the stage change, and so do the steps after it")
    func unrelatedChange() async throws {
        try await BuildSite.with { site in
            func context(_ other: String) -> [UInt8] {
                BuildSite.context(
                    Self.base + "RUN echo 1 >/used; echo \(other) >/other\n" + Self.base
                        + "COPY --from=0 /used /\nRUN cp /used /x")
            }
            let first = try await site.made(context("a"))
            #expect(try await site.made(context("b")).image.id == first.image.id)
        }
    }
}
