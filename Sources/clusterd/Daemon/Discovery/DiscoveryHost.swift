import ControlAPI
import Discovery
import HTTP
import Manager
import Model
import Planning
import Platform
import Store

/// Answers nodes on a manager, over their channels: their copies of the catalog, what is registered at them, and requests of the
/// discovery API that came in there.
struct DiscoveryHost: Sendable {
    /// `GET`: see `CatalogFeed`. `PUT`: changes of the node's own entries, as `CatalogCoding` has them.
    static let catalogPath = "/catalog"
    /// Whether the one whose token the request shows may make the call that the query describes.
    static let admissionPath = "/admission"
    /// Asks for the `CatalogRights` with which the call is allowed. Release 0.6.0 sends them only with this option.
    static let rightsOption = "rights"
    /// `PUT`: a container of the node has another name, as the query says.
    static let containerNamePath = "/container-name"
    /// Followed by the ID of a task of the node, and the path of that task's request.
    static let taskPath = "/task/"

    private enum Limits {
        static let changesBytes = 16 << 20
    }

    let node: DiscoveryNode
    let manager: Manager
    let store: Store
    let feed: CatalogFeed

    func respond(to request: HTTPRequest) async throws -> HTTPResponse {
        if DiscoveryAPI.serves(request.path) { return try await handIn(request) }
        if let rest = request.path.after(bytes: Self.taskPath) {
            let (id, path) = rest.cut(byte: "/")
            return try await handIn(request.moved(to: "/" + (path ?? "")), ofTask: String(id))
        }
        switch (request.method, request.path) {
        case (.get, Self.catalogPath):
            if let digest = request.query[CatalogFeed.anonymousOption], let nodeID = request.peer.nodeID {
                manager.anonymous.record(digest, of: nodeID)
            }
            return try await feed.respond(to: request) { [node] in node.tokens?.anonymous?.policy }
        case (.put, Self.catalogPath): return try await write(request)
        case (.get, Self.admissionPath): return try admit(request)
        case (.put, Self.containerNamePath): return try await renameContainer(request)
        default: throw HTTPError(.notFound, "page not found")
        }
    }

    /// As if the request had come in on this manager's own discovery port.
    private func handIn(_ request: HTTPRequest) async throws -> HTTPResponse {
        if DiscoveryNode.isLocal(request) {
            try node.tokens?.caller(onDiscoveryPort: request)?.check(discovery: request)
            // Checks may run programs: nobody registers any here from another node.
            throw HTTPError(
                .internalServerError,
                "the services registered at this node cannot be read. See the log of clusterd there")
        }
        return try await noting(await node.respond(onPort: asOfClient(request)), ofCatalog: request)
    }

    /// A node may call only for its own tasks. Their permissions come from this manager's state, not from the node.
    private func handIn(_ request: HTTPRequest, ofTask id: String) async throws -> HTTPResponse {
        // A manager that is behind could refuse a new task, and clients give up their locks after a 403.
        guard node.member?.isLeading == true else { throw DiscoveryMember.noLeader }
        let snapshot = store.snapshot
        guard let task = snapshot.get(ClusterTask.self, id),
            let sender = request.peer.nodeID.flatMap({ snapshot.get(Node.self, $0) }),
            let caller = TaskCaller(task, forwardedBy: sender), !DiscoveryNode.isLocal(request)
        else { throw HTTPError(.forbidden, "ACL not found: the task has exited, or does not run on this node") }
        return try await noting(await node.respond(to: asOfClient(request), of: caller), ofCatalog: request)
    }

    private func asOfClient(_ request: HTTPRequest) -> HTTPRequest {
        var given = request
        // Only managers may say these two, and the node is none here, whatever it is.
        given.headers[AccessToken.callerField] = nil
        given.headers[HTTPProxy.hopsField] = nil
        given.peer = HTTPPeer(address: request.peer.address)
        return given
    }

    private func noting(_ answer: HTTPResponse, ofCatalog request: HTTPRequest) async throws -> HTTPResponse {
        CatalogAPI.serves(request) || request.path == "/v1/txn"
            ? try await noting(answer, after: request) : answer
    }

    /// Says how far the node's copy of the catalog has to be to show what the call has changed.
    private func noting(_ response: HTTPResponse, after request: HTTPRequest) async throws -> HTTPResponse {
        guard !request.method.isSafe, response.status.isSuccess else { return response }
        let catalog = node.catalog
        try await catalog.reach(revision: store.revision)
        var response = response
        response.headers[DiscoveryNode.revisionField] = "\(catalog.current.revision)"
        return response
    }

    private func admit(_ request: HTTPRequest) throws -> HTTPResponse {
        guard let method = request.query["method"], let target = request.query["target"] else {
            throw HTTPError(.badRequest, "the query parameters 'method' and 'target' are missing")
        }
        let call = HTTPRequest(HTTPMethod(method), target, headers: request.headers)
        let caller = try node.tokens?.caller(onDiscoveryPort: call)
        let rights = try caller?.catalogRights(for: call) ?? .all
        return try rights == .all ? HTTPResponse(.noContent) : HTTPResponse.json(rights)
    }

    private func renameContainer(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard let nodeID = request.peer.nodeID, let id = request.query["id"], let name = request.query["name"] else {
            throw HTTPError(.badRequest, "the query parameters 'id' and 'name' are missing")
        }
        try await manager.rename(container: id, to: name, onNode: nodeID)
        return HTTPResponse(.noContent)
    }

    /// A worker speaks for itself alone.
    private func write(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard let nodeID = request.peer.nodeID, let sender = store.snapshot.get(Node.self, nodeID) else {
            throw HTTPError(.forbidden, "the node is not in the cluster")
        }
        let body = try await request.body.collect(upTo: Limits.changesBytes)
        let changes = try CatalogCoding.changes(from: body)
        let catalog = node.catalog.current
        guard sender.currentRole == .manager || changes.allSatisfy({ catalog.node(named: $0.node)?.id == sender.id })
        else { throw HTTPError(.forbidden, "a worker may register only its own services") }
        guard let member = node.member, member.isLeading else { throw DiscoveryMember.noLeader }
        try await member.catalogWriter.write(changes)
        return try await noting(HTTPResponse(.noContent), after: request)
    }
}
