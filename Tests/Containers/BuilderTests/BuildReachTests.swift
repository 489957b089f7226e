import Access
import ContainerTestSupport
import HTTP
import Testing

/// The routes of builds with a caller that may not reach the node.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15))) struct BuildReachTests {
    /// A route that is added with `reach: .possible` needs a case here.
    @Test func everyRouteThatCanReachTheNodeChecksTheLimit() async throws {
        try await BuildSite.with { site in
            for query in ["networkmode=host", "networkmode=container:plain", "version=2&networkmode=host"] {
                var request = HTTPRequest(.post, "/build?\(query)")
                request.headers[ReachLimit.field] = "token ci lacks admin of container"
                let refusal = await #expect(throws: (any Error).self) { try await site.router.respond(to: request) }
                #expect(refusal.map { HTTPError(describing: $0).status } == .forbidden, "\(query)")
            }
            let reaching = site.routes.filter { $0.rights(HTTPRequest($0.method, "/")).reach == .possible }
            // BuildKitTests has the case of /grpc.
            #expect(Set(reaching.map(\.pattern)) == ["/build", "/grpc"])
        }
    }
}
