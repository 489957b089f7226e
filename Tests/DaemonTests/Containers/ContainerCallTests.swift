import Access
import HTTP
import Testing

@testable import Daemon

@Suite struct ContainerCallTests {
    private static let exec = String(repeating: "a1", count: 16) + String(repeating: "b2", count: 16)

    @Test(arguments: [
        ("/containers/web.1/json", "web.1", "/containers/ID/json"),
        ("/v1.41/containers/web.1/attach/ws", "web.1", "/v1.41/containers/ID/attach/ws"),
        ("/containers/abc", "abc", "/containers/ID"),
        ("/containers/a%2Fb/json", "a/b", "/containers/ID/json"),
        ("/containers/json/json", "json", "/containers/ID/json"),
        ("/containers/containers/json", "containers", "/containers/ID/json"),
        ("/exec/\(exec)/json", String(repeating: "a1", count: 16), "/exec/\(exec)/json"),
    ]) func callNamesItsContainer(path: String, reference: String, onward: String) async throws {
        var router = Router(prefixes: APIRoute.prefixes)
        for pattern in ["/containers/{id}", "/containers/{id}/json", "/containers/{id}/attach/ws", "/exec/{exec}/json"]
        {
            router.get(pattern) { request in
                let call = try ContainerCall(request)
                return HTTPResponse(headers: ["Reference": call.reference, "Target": call.target(naming: "ID")])
            }
        }
        for query in ["", "?t=5&a=/containers/x"] {
            let answer = try await router.respond(to: HTTPRequest(.get, path + query))
            #expect(answer.headers["Reference"] == reference)
            #expect(answer.headers["Target"] == onward + query)
        }
    }
}
