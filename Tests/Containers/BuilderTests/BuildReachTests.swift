import Access
import ContainerTestSupport
import HTTP
import Testing

/// The routes of builds with a caller that may not reach the node.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15))) struct BuildReachTests {
    @Test func contextCannotBeTheImageOfAnotherStack() async throws {
        try await BuildSite.with { site in
            var headers = HTTPHeaders()
            ImageLimit(stacks: ["shop"], own: [], foreign: ["localhost:9/blog"]).write(to: &headers)
            let answer = try await site.build(
                BuildSite.context("FROM base"), [("contexts", #"{"base": "docker-image://localhost:9/blog"}"#)],
                headers: headers)
            #expect(answer.error?.contains("belongs to another stack") == true)
        }
    }

    @Test func contextCannotBeALinkToAFolderOfTheNode() async throws {
        try await BuildSite.with { site in
            var archive = TarBuilder()
            archive.add("0/Dockerfile", text: "FROM scratch\nCOPY --from=other . /")
            archive.add("1", type: "2", link: site.folder.path)
            let refusal = await #expect(throws: (any Error).self) {
                try await site.start(archive.finished, [("contexts", #"{"": "local:0", "other": "local:1"}"#)])
            }
            #expect(refusal.map { "\($0)".contains("is not a directory") } == true)
        }
    }

    /// A route that is added with `reach: .possible` needs a case here.
    @Test func everyRouteThatCanReachTheNodeChecksTheLimit() async throws {
        try await BuildSite.with { site in
            for query in ["networkmode=host", "networkmode=container:plain", "version=2&networkmode=host"] {
                var request = HTTPRequest(.post, "/build?\(query)")
                request.headers[ReachLimit.field] = "token ci lacks admin permission on container"
                let refusal = await #expect(throws: (any Error).self) { try await site.router.respond(to: request) }
                #expect(refusal.map { HTTPError(describing: $0).status } == .forbidden, "\(query)")
            }
            let reaching = site.routes.filter { $0.rights(HTTPRequest($0.method, "/")).reach == .possible }
            // BuildKitTests has the case of /grpc.
            #expect(Set(reaching.map(\.pattern)) == ["/build", "/grpc"])
        }
    }
}
