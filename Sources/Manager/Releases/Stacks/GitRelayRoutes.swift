import Access
import Compose
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// Passes requests about git repositories from one manager to the others. Each manager has repositories of its own.
enum GitRelayRoutes {
    private static let lookTime: Duration = .seconds(5)

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/stacks/{name}/commits/{id}", .admin(.cluster, .all)) { api, request in
            let (stack, commit) = (try stack(of: request), try request.capture("id"))
            guard commit.utf8.allSatisfy(\.isLowercaseHexDigit) else {
                throw Refusal(.invalid, "invalid commit ID")
            }
            guard let body = await SourceRelay(api: api).file(commit, of: stack) else {
                throw Refusal(.notFound, "no manager that is up has the commit \(commit.prefix(8))")
            }
            return HTTPResponse(body: body)
        }
        leader.post("/cluster/stacks/{name}/look", .admin(.cluster, .all)) { api, request in
            let path = "/git/\(try stack(of: request))/look"
            await withDiscardingTaskGroup { group in
                for manager in SourceRelay(api: api).managers {
                    // Only the leader acts on it, and it looks at the repository in its interval in any case.
                    group.addTask {
                        _ = try? await withTimeLimit(lookTime, on: api.clock) {
                            try await manager.callNode(.post, path, json: nil)
                        }
                    }
                }
            }
            return HTTPResponse(.noContent)
        }
    }

    private static func stack(of request: HTTPRequest) throws -> String {
        let name = try request.capture("name")
        guard Stack.isName(name) else { throw Refusal(.invalid, "invalid stack name") }
        return name
    }

}
