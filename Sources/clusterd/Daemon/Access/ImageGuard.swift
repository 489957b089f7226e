import APIClient
import Access
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// Holds the deployers of single stacks to their `ImageLimit`, in front of all routes about images.
struct ImageGuard: Sendable {
    /// The limit of a list that is filtered.
    private static let listBytes = 256 << 20
    private static let claimPath = "/cluster/images/owners"

    let node: LocalNode

    /// The route with the checks. Other routes stay as they are.
    func guarding(_ route: APIRoute) -> APIRoute {
        var guarded = route
        guarded.handler = { request in
            guard route.rights(request).need?.kind == .image, route.pattern != Self.claimPath,
                let limit = await limit(of: request)
            else {
                return try await route.handler(request)
            }
            return try await respond(to: request, by: route, within: limit)
        }
        return guarded
    }

    /// Checks a call of the cluster's registry.
    func check(_ request: HTTPRequest, ofRepository repository: String) async throws {
        guard let limit = await limit(of: request) else { return }
        try limit.checkUse(of: repository)
        if !request.method.isSafe { _ = try await claim([repository], for: request, within: limit) }
    }

    private func respond(to given: HTTPRequest, by route: APIRoute, within limit: ImageLimit) async throws
        -> HTTPResponse
    {
        let query = given.query
        let subject = given.captures["name"]
        for name in [subject, query["name"], query["fromImage"]].compactMap(\.self) + query.values(of: "names")
        where !name.isEmpty {
            try limit.checkUse(of: name)
        }
        guard route.pattern != "/images/prune" else {
            throw HTTPError(.forbidden, "Permission denied: a deployer of single stacks cannot prune the images of all")
        }
        if given.method == .delete, let subject { try limit.checkNaming(subject) }
        let names =
            given.method == .post ? (query.values(of: "t") + query.values(of: "repo")).filter { !$0.isEmpty } : []
        var request = given
        try await claim(names, for: given, within: limit).write(to: &request.headers)
        let response = try await route.handler(request)
        guard ["/images/json", "/cluster/images"].contains(route.pattern), query["name"] == nil, response.status == .ok
        else {
            return response
        }
        // An ID is enough to read an image, so the lists leave out those that may be another stack's.
        let images = try HTTPJSON.decode([JSONValue].self, from: try await response.body.collect(upTo: Self.listBytes))
        return try .json(
            images.filter { image in
                ["RepoTags", "RepoDigests"].flatMap { image[$0]?.array ?? [] }.compactMap(\.text).contains { name in
                    !name.hasPrefix(bytes: "<none>") && PinnedImage(name).repository != PinnedImage.projectFiles
                        && limit.allowsUse(of: name)
                }
            })
    }

    /// Has the leader give free names to one of the caller's stacks.
    ///
    /// - Returns: the limit with these.
    private func claim(_ names: [String], for request: HTTPRequest, within limit: ImageLimit) async throws -> ImageLimit
    {
        let new = names.filter { !limit.owns($0) }
        guard !new.isEmpty else { return limit }
        let body = ImageOwner.Request(stack: request.headers[ImageLimit.buildingStackField], names: new)
        var claim = HTTPRequest(.post, Self.claimPath, body: HTTPBody(try JSON.encode(body)))
        claim.headers[AccessToken.callerField] = request.headers[AccessToken.callerField]
        let answer = try await node.makeForwarding().respond(to: claim)
        guard answer.status.isSuccess else {
            throw HTTPError(
                answer.status, try await answer.decode(JSONValue.self)["message"]?.text ?? "the leader refuses the name"
            )
        }
        return limit.adding(own: new)
    }

    /// Nil for other callers, for a request that a manager has checked, and on a worker.
    private func limit(of request: HTTPRequest) async -> ImageLimit? {
        guard request.peer.nodeID == nil, let id = request.headers[AccessToken.callerField],
            let tokens = node.discovery.tokens,
            tokens.tokens[id]?.roles != nil, await node.membership?.manager != nil
        else { return nil }
        return tokens.view(ofToken: id)?.imageLimit
    }
}
