import ContainerTestSupport
import HTTP
import Images
import Platform
import TestSupport
import Testing

@testable import Builder
@testable import Engine

/// Images made from containers, by the Engine API.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct CommitTests {
    @Test("commit: files, configuration and changes of a container; nothing of what is mounted")
    func commit() async throws {
        try await BuildSite.with { site in
            var specification = ContainerSpecification(
                id: Identifier.randomHex(bytes: 32), name: "source", image: TestImage.tag,
                network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: "", isIsolated: true))
            specification.entrypoint = ["/bin/sh", "-c", "echo x >/made; rm /etc/group; echo ready; sleep 600"]
            specification.environment = ["A=1"]
            _ = try await site.node.containers.create(specification)
            try await site.node.containers.start(specification.id)
            try await eventually {
                try await site.node.containers
                    .run(["test", "!", "-e", "/etc/group"], in: specification.id, timeout: .seconds(60)).exitCode == 0
            }
            let response = try await site.router.respond(
                to: HTTPRequest(
                    .post, "/v1.41/commit",
                    query: [
                        ("container", "source"), ("repo", "kept"), ("tag", "2"), ("comment", "why"), ("author", "me"),
                        ("changes", "CMD [\"cat\", \"/made\"]"), ("changes", "ENV B=\"2 3\""),
                    ]))
            #expect(response.status == .created)
            let image = try await site.node.images.image(named: "kept:2")
            #expect(try await site.members(image) == ["etc/", "etc/.wh.group", "made"])
            let execution = try #require(image.configuration.execution)
            #expect(execution.command == ["cat", "/made"] && execution.entrypoint?.first == "/bin/sh")
            #expect(execution.environment?.suffix(2) == ["A=1", "B=2 3"])
            #expect(image.configuration.history?.last?.comment == "why" && image.configuration.author == "me")
            #expect(try await site.node.containers.record(specification.id).state == .running)
            #expect(try await site.run(image, "cat /made; ls /etc/group 2>/dev/null") == ["x"])
            try await site.node.containers.remove(specification.id, force: true)
            await #expect(throws: EngineError.self) {
                try await site.router.respond(to: HTTPRequest(.post, "/commit?container=none&changes=RUN%20x"))
            }
        }
    }

    @Test func aCancelledCommitUnpausesTheContainer() async throws {
        try await BuildSite.with { site in
            let containers = site.node.containers
            var specification = ContainerSpecification(
                id: Identifier.randomHex(bytes: 32), name: "sleeper", image: TestImage.tag,
                network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: ""))
            specification.entrypoint = ["sleep", "600"]
            _ = try await containers.create(specification)
            try await containers.start(specification.id)
            let events = containers.events.listen().following
            let commit = Task {
                try await site.router.respond(to: HTTPRequest(.post, "/commit?container=sleeper")).status
            }
            _ = await events.first { $0.action == "pause" }
            commit.cancel()
            _ = await commit.result
            #expect(try await containers.record(specification.id).state == .running)
            try await containers.remove(specification.id, force: true)
        }
    }

    @Test func importAppliesChanges() async throws {
        try await BuildSite.with { site in
            var tar = TarBuilder()
            tar.add("bin/sh", text: "x")
            let query: [(String, String?)] = [("fromSrc", "-"), ("repo", "mine"), ("changes", "CMD [\"sh\"]")]
            _ = try await site.router.respond(
                to: HTTPRequest(.post, "/images/create", query: query, body: HTTPBody(tar.finished)))
            #expect(try await site.node.images.image(named: "mine").configuration.execution?.command == ["sh"])
        }
    }
}
