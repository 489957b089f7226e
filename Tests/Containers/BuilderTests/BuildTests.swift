import ContainerTestSupport
import Foundation
import Glibc
import HTTP
import Images
import Platform
import TestSupport
import Testing

@testable import Builder
@testable import Engine

/// Builds with real containers, by the Engine API.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct BuildTests {
    private static let base = "FROM \(TestImage.tag)\n"

    @Test("a build says its steps, names the image, and is all cache the second time, with the same ID")
    func steps() async throws {
        try await BuildSite.with { site in
            let context = BuildSite.context(
                Self.base + "RUN echo hello; echo a >/a\nCOPY x /x\nCMD [\"cat\", \"/a\", \"/x\"]"
            ) {
                $0.add("x", text: "b\n")
            }
            let query: [(String, String?)] = [("t", "made:1"), ("t", "made"), ("labels", "{\"k\":\"v\"}")]
            let (image, text) = try await site.made(context, query)
            #expect(
                text.hasPrefix(
                    "Step 1/4 : FROM \(TestImage.tag)\nStep 2/4 : RUN echo hello; echo a >/a\n ---> Running in "))
            #expect(text.contains("\nhello\nStep 3/4 : COPY x /x\nStep 4/4 : CMD"))
            #expect(
                text.hasSuffix(
                    "Successfully built \(image.id.hex.prefix(12))\nSuccessfully tagged made:1\nSuccessfully tagged made:latest\n"
                ))
            #expect(image.tags == ["made:1", "made:latest"] && image.layers.count == 3)
            #expect(image.configuration.execution?.labels?["k"] == "v")
            #expect(try await site.run(image, "cat /a /x") == ["a", "b"])
            let again = try await site.made(context, query)
            #expect(again.image.id == image.id)
            #expect(again.text.components(separatedBy: " ---> Using cache\n").count == 3)
            // Only what was named is there.
            #expect(await site.node.images.list().count == 2)
            let fresh = try await site.made(context, [("nocache", "1")])
            #expect(!fresh.text.contains("Using cache"))
            #expect(try await site.build(context, [("q", "1")]).text.hasPrefix("sha256:"))
        }
    }

    @Test("scenarios.md, Build: the cache goes by the content of every source, and never by times")
    func contentKeys() async throws {
        try await BuildSite.with { site in
            let file = Self.base + "COPY a b ./\nRUN cat /a /b"
            func context(_ a: String, _ b: String, mode: Int = 0o644) -> [UInt8] {
                BuildSite.context(file) {
                    $0.add("a", content: Array(a.utf8), mode: mode)
                    $0.add("b", text: b)
                }
            }
            _ = try await site.made(context("one\n", "two\n"))
            #expect(try await site.made(context("one\n", "two\n")).text.contains("Using cache"))
            // Equal in name, size, mode and time.
            #expect(try await site.made(context("one\n", "TWO\n")).text.contains("\none\nTWO\n"))
            #expect(try await site.made(context("ONE\n", "two\n")).text.contains("\nONE\ntwo\n"))
            #expect(try await !site.made(context("one\n", "two\n", mode: 0o600)).text.contains("Using cache"))
        }
    }

    @Test("scenarios.md, Build: a file that is removed and made again is there, with and without cache")
    func removedAndMadeAgain() async throws {
        try await BuildSite.with { site in
            let context = BuildSite.context(Self.base + "RUN echo x >/t\nRUN rm /t\nRUN echo x >/t\n")
            for _ in 0..<2 {
                let lines = try await site.run(site.made(context).image, "cat /t")
                #expect(lines == ["x"])
            }
        }
    }

    @Test("scenarios.md, Build: 04755 and 1777 survive COPY --from, the cache and the layer; owners are kept")
    func modes() async throws {
        try await BuildSite.with { site in
            let file = """
                FROM \(TestImage.tag) AS one
                RUN mkdir -p /d/open /d/sub && cp /bin/busybox /d/tool && chown 5:6 /d/tool && chmod 4755 /d/tool \\
                    && chmod 1777 /d/open && ln /d/tool /d/sub/hard
                FROM \(TestImage.tag)
                COPY --from=one /d /d
                """
            let script = "stat -c '%a %u:%g %h' /d/tool; stat -c %a /d/open"
            for _ in 0..<2 {
                let (image, _) = try await site.made(BuildSite.context(file))
                #expect(try await site.run(image, script) == ["4755 5:6 2", "1777"])
            }
        }
    }

    @Test("scenarios.md, Build: COPY into another's directory: the files are root's, the directory stays as it is")
    func owners() async throws {
        try await BuildSite.with { site in
            let file =
                Self.base + """
                    RUN mkdir -m 0750 /app && chown 1000:1000 /app
                    WORKDIR /app
                    COPY . .
                    COPY --chown=www:audio --chmod=640 f /own/
                    COPY --chown=7 f /seven
                    """
            let context = BuildSite.context(file) {
                $0.add("f", content: [1], owner: 55)
                $0.add("d/", type: "5", mode: 0o700, owner: 55)
                $0.add("d/g", content: [1], owner: 55)
            }
            let (image, _) = try await site.made(context)
            let script = "stat -c '%n %a %u:%g' /app /app/f /app/d /app/d/g /own /own/f /seven"
            #expect(
                try await site.run(image, script) == [
                    "/app 750 1000:1000", "/app/f 644 0:0", "/app/d 700 0:0", "/app/d/g 644 0:0", "/own 755 33:29",
                    "/own/f 640 33:29", "/seven 644 7:7",
                ])
        }
    }

    @Test("scenarios.md, Build: WORKDIR makes a directory that belongs to USER")
    func workingDirectory() async throws {
        try await BuildSite.with { site in
            let (image, _) = try await site.made(
                BuildSite.context(Self.base + "USER www\nWORKDIR /srv/new\nRUN touch f\nWORKDIR /srv/new"))
            #expect(
                try await site.run(image, "stat -c %U /srv/new /srv/new/f; pwd; id -u") == [
                    "www", "www", "/srv/new", "33",
                ])
            #expect(image.configuration.history?.last?.emptyLayer == true)
        }
    }

    @Test("scenarios.md, Build: files below a link of the base land where it leads; no step replaces it")
    func links() async throws {
        try await BuildSite.with { site in
            let file =
                Self.base + """
                    RUN mkdir -p /real/sub && ln -s real /link && ln -s /real/sub /var/rr
                    COPY f /link/
                    COPY tree/ /
                    RUN echo r >/var/rr/run
                    ADD a.tar /
                    """
            var archive = TarBuilder()
            archive.add("link/", type: "5")
            archive.add("link/added", text: "x")
            let context = BuildSite.context(file) { tar in
                tar.add("f", text: "x")
                tar.add("tree/link/deep", text: "x")
                tar.add("tree/var/rr/more", text: "x")
                tar.add("a.tar", content: archive.finished)
            }
            let (image, _) = try await site.made(context)
            let script = "readlink /link; readlink /var/rr; cd /real; ls; ls sub"
            #expect(
                try await site.run(image, script) == ["real", "/real/sub", "added", "deep", "f", "sub", "more", "run"])
        }
    }

    @Test("scenarios.md, Build: a sparse file of 200 GB takes neither time nor space")
    func sparse() async throws {
        try await BuildSite.with { site in
            let file = Self.base + "RUN dd if=/dev/zero of=/log bs=1 count=1 seek=200G 2>/dev/null && echo end >>/log"
            let begin = ContinuousClock.now
            let (image, _) = try await site.made(BuildSite.context(file))
            #expect(begin.duration(to: .now) < .seconds(180))
            let layer = try #require(try await site.node.images.stepLayers(of: image).last)
            #expect(try site.node.images.content.size(layer.blob) < 1 << 20)
            #expect(try await site.run(image, "stat -c %s /log; tail -c 4 /log") == ["214748364805", "end"])
        }
    }

    @Test("scenarios.md, Build: another proxy still finds the step in the cache")
    func proxies() async throws {
        try await BuildSite.with { site in
            let context = BuildSite.context(Self.base + "RUN echo proxy=$HTTP_PROXY >/p")
            let first = try await site.made(context, [("buildargs", "{\"HTTP_PROXY\":\"http://u:p@one\"}")])
            #expect(try await site.run(first.image, "cat /p; echo $HTTP_PROXY") == ["proxy=http://u:p@one", ""])
            let second = try await site.made(context, [("buildargs", "{\"HTTP_PROXY\":\"http://u:p@two\"}")])
            #expect(second.image.id == first.image.id)
        }
    }

    @Test("scenarios.md, Build: what is written to a VOLUME is in the image and in a fresh volume")
    func volumes() async throws {
        try await BuildSite.with { site in
            let file = Self.base + "VOLUME /data\nRUN touch /data/x\nCOPY y /data/\n"
            let (image, _) = try await site.made(BuildSite.context(file) { $0.add("y", text: "y") })
            #expect(try await site.run(image, "ls /data") == ["x", "y"])
        }
    }

    @Test(
        "scenarios.md, Build: a client that leaves stops the step; the next build begins after the last finished one"
    )
    func cancellation() async throws {
        try await BuildSite.with { site in
            let context = BuildSite.context(Self.base + "RUN echo done >/first\nRUN sleep 100000\n")
            let client = Task { try await site.build(context) }
            try await eventually {
                await site.node.containers.list().contains { $0.isAlive && $0.arguments.last == "sleep 100000" }
            }
            client.cancel()
            _ = try? await client.value
            try await eventually { await site.node.containers.list().isEmpty }
            let next = BuildSite.context(Self.base + "RUN echo done >/first\nRUN true\n")
            #expect(try await site.made(next).text.contains("RUN echo done >/first\n ---> Using cache\n"))
        }
    }

    @Test func aBuildLeavesNoFilesBesideItsCache() async throws {
        try await BuildSite.with { site in
            let file = Self.base + "WORKDIR /x\nCOPY a /a\nCOPY --from=\(TestImage.tag) /etc /b\nADD a /c\n"
            _ = try await site.made(BuildSite.context(file) { $0.add("a", text: "a") })
            try await eventually { try Files.list(site.folder.path + "/data/build/work").isEmpty }
        }
    }

    @Test("errors name file and line; a command's exit code is the build's")
    func errors() async throws {
        try await BuildSite.with { site in
            let failed = try await site.build(BuildSite.context(Self.base + "\nRUN echo why; exit 3"))
            #expect(
                failed.error == "Dockerfile:3: The command '/bin/sh -c echo why; exit 3' returned a non-zero code: 3")
            #expect(failed.code == 3 && failed.text.contains("\nwhy\n"))
            let missing = try await site.build(BuildSite.context(Self.base + "COPY none /"))
            #expect(missing.error == "Dockerfile:2: \"none\" does not exist, or .dockerignore leaves it out")
            let unknown = try await site.build(BuildSite.context("FROM Upper/Case"))
            #expect(unknown.error?.contains("must be lowercase") == true)
            let syntax = await #expect(throws: EngineError.self) {
                try await site.build(BuildSite.context("FROM a\nNOPE"))
            }?.httpError
            #expect(syntax?.status == .badRequest && syntax?.message == "Dockerfile:2: unknown instruction: NOPE")
            #expect(await site.node.images.list().count == 1)
        }
    }

    @Test("scenarios.md, Build: a context is used whole, but for a Dockerfile that .dockerignore names")
    func wholeContext() async throws {
        try await BuildSite.with { site in
            let context = BuildSite.context(Self.base + "COPY . /c/") {
                $0.add(".dockerignore", text: "secret\nDockerfile\n")
                $0.add("secret", text: "x")
            }
            let lines = try await site.run(site.made(context).image, "ls -A /c")
            #expect(lines == [".dockerignore", "secret"])
        }
    }

    @Test("a context whose .dockerignore is UTF-16 is refused: its client has sent the ignored files")
    func unreadableIgnoreList() async throws {
        try await BuildSite.with { site in
            let context = BuildSite.context(Self.base + "COPY . /c/") {
                $0.add(".dockerignore", content: [0xFF, 0xFE] + "secret".utf8.flatMap { [$0, 0] })
            }
            let error = await #expect(throws: EngineError.self) { try await site.build(context) }
            #expect(error?.description.contains(".dockerignore:1: the text is UTF-16") == true)
        }
    }

    @Test("independent stages run at the same time, and are told one after the other")
    func parallelStages() async throws {
        try await BuildSite.with { site in
            // Each waits for the other, by a folder that both have.
            func stage(_ name: String, _ other: String) -> String {
                """
                FROM \(TestImage.tag) AS \(name)
                RUN --mount=type=cache,target=/c touch /c/\(name); while [ ! -e /c/\(other) ]; do sleep 0.05; done; echo \(name) >/\(name)

                """
            }
            let file =
                stage("one", "two") + stage("two", "one")
                + "FROM \(TestImage.tag)\nCOPY --from=one /one /\nCOPY --from=two --link /two /d/\n"
            let (image, text) = try await site.made(BuildSite.context(file))
            #expect(try await site.run(image, "cat /one /d/two") == ["one", "two"])
            let steps = text.split(separator: "\n").filter { $0.hasPrefix("Step") }.map { $0.prefix { $0 != ":" } }
            #expect(steps == (1...7).map { "Step \($0)/7 " })
        }
    }

    @Test("pruning the cache frees what no image has, and the next build runs again")
    func pruning() async throws {
        try await BuildSite.with { site in
            let context = BuildSite.context(Self.base + "RUN dd if=/dev/urandom of=/big bs=1M count=3 2>/dev/null")
            let (image, _) = try await site.made(context)
            _ = try await site.node.removeImage(image.id.description, force: true)
            // Removing the image leaves the step in the cache.
            let again = try await site.made(context)
            #expect(again.text.contains("Using cache") && again.image.id == image.id)
            _ = try await site.node.removeImage(image.id.description, force: true)
            let pruned = try await site.router.respond(to: HTTPRequest(.post, "/build/prune?all=1"))
            let object = try JSONSerialization.jsonObject(with: Data(try await pruned.body.collect(upTo: 1 << 20)))
            #expect(((object as? [String: Any])?["SpaceReclaimed"] as? Int ?? 0) > 3 << 20)
            #expect(try await !site.made(context).text.contains("Using cache"))
        }
    }
}
