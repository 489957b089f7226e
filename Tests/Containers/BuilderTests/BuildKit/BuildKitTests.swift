import Access
import ContainerTestSupport
import Foundation
import GRPC
import HTTP
import Images
import Platform
import Testing

@testable import Builder
@testable import Engine

/// Builds with real containers, asked for by BuildKit's protocol.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct BuildKitTests {
    private static let base = "FROM \(TestImage.tag)\n"

    private func with(
        _ files: BuildKitClient.Files, secrets: [String: String] = [:], headers: HTTPHeaders = HTTPHeaders(),
        _ body: (BuildSite, BuildKitClient) async throws -> Void
    ) async throws {
        try await BuildSite.with { site in
            let client = try await BuildKitClient(site, files, secrets: secrets, headers: headers)
            do { try await body(site, client) } catch {
                await client.close()
                throw error
            }
            await client.close()
        }
    }

    @Test(
        "a build takes only the files that it needs, names the image, shows its steps, and is all cache the second time"
    )
    func build() async throws {
        let files = [
            "Dockerfile": Self.base + "COPY d /d\nRUN cat /d/x && echo done >/done\nLABEL a=b", "d/": "",
            "d/x": "hello\n",
            "d/empty": "", "other": "",
        ]
        try await with(files) { site, client in
            let first = try await client.build(["label:c": "d"], name: "made:1,made")
            #expect(first.error == nil && first.output == "hello\n")
            let image = try await site.node.images.image(named: try #require(first.response["containerimage.digest"]))
            #expect(image.tags == ["made:1", "made:latest"])
            #expect(image.configuration.execution?.labels?["a"] == "b")
            #expect(image.configuration.execution?.labels?["c"] == "d")
            #expect(
                try await site.run(image, "cat /done; stat -c '%a %Y' /d/x; ls /d") == [
                    "done", "640 1700000000", "empty", "x",
                ])
            #expect(
                first.steps == [
                    "[internal] load build definition from Dockerfile": "done", "[internal] load .dockerignore": "done",
                    "[internal] load metadata for \(TestImage.tag)": "done", "[internal] load build context": "done",
                    "[1/3] FROM \(TestImage.tag)": "done", "[2/3] COPY d /d": "done",
                    "[3/3] RUN cat /d/x && echo done >/done": "done", "exporting to image": "done",
                ])
            #expect(client.requests["context"] == ["d"])
            let second = try await client.build(["label:c": "d"])
            #expect(second.response["containerimage.digest"] == image.id.description)
            #expect(second.steps["[2/3] COPY d /d"] == "cached")
            // Without an output there is no image.
            let third = try await client.build(["no-cache": "", "build-arg:typo": "1"], type: "")
            #expect(third.error == nil && third.response.isEmpty)
            #expect(third.warnings == ["One or more build-args [typo] were not consumed"] && first.warnings.isEmpty)
            #expect(await site.node.images.list().count == 2)
        }
    }

    @Test("for a pattern with **, the client is asked for the directory above it")
    func deepPattern() async throws {
        let files = ["Dockerfile": "FROM scratch\nCOPY --parents d/**/*.txt /", "d/": "", "d/x.txt": ""]
        try await with(files) { _, client in
            let answer = try await client.build()
            #expect(answer.error == nil && client.requests["context"] == ["d"])
        }
    }

    @Test func aSecretIsAskedForWhenAStepNeedsIt() async throws {
        let files = ["Dockerfile": Self.base + "RUN --mount=type=secret,id=k cat /run/secrets/k"]
        try await with(files, secrets: ["k": "value"]) { _, client in
            let answer = try await client.build()
            #expect(answer.error == nil && answer.output == "value")
        }
    }

    @Test func filesAreSentInsteadOfAnImage() async throws {
        let files = ["Dockerfile": "FROM scratch\nCOPY d /d\n", "d/": "", "d/x": "hello\n", "d/y": "", "e": ""]
        try await with(files) { site, client in
            let answer = try await client.build(type: "local")
            #expect(answer.error == nil && answer.response.isEmpty)
            #expect(try Files.readText(site.folder.path + "/output/d/x") == "hello\n")
            #expect(try Files.list(site.folder.path + "/output/d") == ["x", "y"])
            #expect(await site.node.images.list().count == 1)
        }
    }

    @Test func filesComeFromAServerAndTheDockerfileFromTheClient() async throws {
        var archive = TarBuilder()
        archive.add("Dockerfile", text: "FROM scratch\n")
        archive.add("x", text: "remote\n")
        let bytes = archive.finished
        let files = ["Dockerfile": Self.base + "COPY x /x\nCOPY --from=other x /y\nRUN cat /x /y"]
        try await with(files) { site, client in
            let server = HTTPServer(loop: site.loop) { _ in HTTPResponse(body: HTTPBody(bytes)) }
            let place = try server.listen(on: .ipv4(.loopback, 0))
            let url = "http://" + "\(place)".replacingOccurrences(of: "tcp://", with: "") + "/site.tar"
            let options = ["context": url, "context:other": url]
            let lent = try await client.build(options.merging(["dockerfilekey": "dockerfile"]) { $1 })
            #expect(lent.error == nil && lent.output == "remote\nremote\n")
            #expect(try await client.build(options, type: "").steps.keys.contains("[1/1] FROM scratch"))
            await server.shutdown(within: .seconds(1))
        }
    }

    @Test("an error names file and line, and shows the file")
    func errors() async throws {
        try await with(["Dockerfile": Self.base + "RUN echo why; exit 3"]) { _, client in
            let answer = try await client.build()
            #expect(
                answer.error?.message
                    == "Dockerfile:2: The command '/bin/sh -c echo why; exit 3' returned a non-zero code: 3")
            let detail = try #require(answer.error?.details.first ?? nil)
            #expect(detail.typeURL == "github.com/moby/buildkit/errdefs.Source+json")
            #expect(String(decoding: detail.value, as: UTF8.self).contains("\"line\":2"))
            #expect(answer.steps["[2/2] RUN echo why; exit 3"] == answer.error?.message)
            #expect(answer.output == "why\n")
        }
        try await with(["other": ""]) { _, client in
            let answer = try await client.build()
            #expect(answer.error?.message == "failed to read dockerfile: open Dockerfile: no such file or directory")
        }
    }

    @Test(arguments: [".dockerignore", "Dockerfile.dockerignore"])
    func anIgnoreListInUTF16IsRefused(_ name: String) async throws {
        try await with(["Dockerfile": Self.base + "COPY . /c/", name: "k\u{0}\n\u{0}", "k": "secret"]) { _, client in
            let answer = try await client.build()
            #expect(answer.error?.message.hasPrefix("\(name):1: the text is UTF-16") == true)
        }
    }

    @Test("what is not supported is refused by name")
    func refusals() async throws {
        try await with(["Dockerfile": Self.base]) { _, client in
            #expect(try await client.build(type: "oci").error?.message.contains("output type oci") == true)
            for (name, value) in [("platform", "linux/s390x"), ("context:\(TestImage.tag)", "oci-layout://x")] {
                let error = try await client.build([name: value]).error
                #expect(error?.code == .unimplemented && error?.message.contains(value) == true)
            }
        }
    }

    @Test(arguments: [[], BuildResult.definition(of: "other")])
    func anLLBDefinitionIsRefusedEvenIfEmpty(_ definition: [UInt8]) async throws {
        try await with([:]) { _, client in
            let bridged = try await client.build(definition: definition).error
            let direct = await #expect(throws: GRPCStatus.self) { try await client.solve(definition: definition) }
            for error in [bridged, direct] { #expect(error?.message.contains("LLB definitions") == true) }
        }
    }

    @Test func limitedCallerCannotBuildOnAnotherNetwork() async throws {
        var headers = HTTPHeaders()
        headers[ReachLimit.field] = "token ci lacks admin permission on image"
        try await with(["Dockerfile": Self.base + "RUN true"], headers: headers) { _, client in
            for mode in ["host", "container:web"] {
                let error = try await client.build(["force-network-mode": mode]).error
                #expect(error?.message.contains("lacks admin permission on image") == true, "\(mode)")
            }
            #expect(try await client.build().error == nil)
        }
    }

    @Test func onlyAnUpgradeOpensTheConnections() async throws {
        try await BuildSite.with { site in
            for path in ["/session", "/grpc"] {
                let refusal = await #expect(throws: HTTPError.self) {
                    try await site.router.respond(to: HTTPRequest(.post, path))
                }
                #expect(refusal?.status == .badRequest)
            }
        }
    }
}
