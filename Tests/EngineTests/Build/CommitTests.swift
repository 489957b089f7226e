import ContainerTestSupport
import HTTP
import Images
import Platform
import TestSupport
import Testing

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
}
