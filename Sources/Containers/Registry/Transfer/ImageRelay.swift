package import HTTP
import Images
import Model
package import Platform

/// A manager's image service for other nodes. Every manager sends its own images. The leader also chooses the sender of each blob, and
/// relays the content if the sender's port is closed, because all nodes can reach the leader.
package struct ImageRelay: Sendable {
    /// In front of a node's ID: whether it is a member of the cluster.
    static let membersPath = NodeImageSource.clusterPrefix + "/members/"
    /// The names in the cluster's registry, for managers: how far their state is, and changes.
    static let repositoriesPath = NodeImageSource.clusterPrefix + "/repositories"

    private enum Limits {
        /// Nodes that are asked for one document or blob before the call fails.
        static let attempts = 3
        /// From a request to the beginning of a node's answer.
        static let answer: Duration = .seconds(20)
    }

    private let manager: any ImageCoordinator
    private let client: @Sendable (_ nodeID: String) -> HTTPClient
    private let own: DistributionRoutes?
    private let ownID: String
    private let time: any TimeSource
    private let closedPorts: ClosedPorts

    /// - Parameters:
    ///   - own: serves the images of this node; nil if it shares none.
    ///   - client: reaches a node through the connection that the node keeps to the leader.
    package init(
        manager: any ImageCoordinator, own: DistributionRoutes?, ownID: String, time: any TimeSource,
        client: @escaping @Sendable (_ nodeID: String) -> HTTPClient
    ) {
        self.manager = manager
        self.client = client
        self.own = own
        self.ownID = ownID
        self.time = time
        closedPorts = ClosedPorts(time: time)
    }

    /// Answers a request from an authenticated node.
    ///
    /// - Throws: `HTTPError` 404 where no node has what is asked for, 503 while that is not known yet, or to others than the leader.
    package func respond(to request: HTTPRequest) async throws -> HTTPResponse {
        guard let nodeID = request.peer.nodeID else { throw Self.noSuchPage }
        if request.path.hasPrefix(Self.membersPath) {
            let member = try PercentCoding.decode(String(request.path.dropFirst(Self.membersPath.count)))
            return HTTPResponse(try manager.isMember(member) ? .noContent : .notFound)
        }
        if request.path == Self.repositoriesPath { return try await repositories(request, for: nodeID) }
        if request.path == ClusterNames.path { return try await made(as: request.query["name"] ?? "") }
        guard request.path.hasPrefix(NodeImageSource.clusterPrefix) else {
            guard let own else { throw HTTPError(.forbidden, "this node does not share its images") }
            return try await own.respond(to: request)
        }
        guard let call = DistributionCall(String(request.path.dropFirst(NodeImageSource.clusterPrefix.count))) else {
            throw Self.noSuchPage
        }
        switch (call.subject, request.method) {
        case (.manifest(let reference), .get): return try await manifest(reference, of: call.name, for: nodeID)
        case (.blob(let text), _) where ContentDigest(text) == nil: throw Self.noSuchPage
        case (.blob(let digest), .get): return try await blob(digest, of: call.name, request, for: nodeID)
        case (.blob(let digest), .put), (.blob(let digest), .delete):
            if let closed = request.query["closed"] { closedPorts.note(closed) }
            manager.endTransfer(of: digest, to: nodeID, isComplete: request.method == .put)
            return HTTPResponse(.noContent)
        case (.version, _), (.tags, _), (.catalog, _), (.referrers, _), (.upload, _): throw Self.noSuchPage
        default: throw HTTPError(.methodNotAllowed, "images can only be read here")
        }
    }

    private func repositories(_ request: HTTPRequest, for nodeID: String) async throws -> HTTPResponse {
        guard request.method == .post else { return try .json(try manager.repositoryState()) }
        return try .json(try await manager.change(try await request.decode(RepositoryChange.self), by: nodeID))
    }

    /// The newest image that was built, loaded or pushed under a name.
    private func made(as name: String) async throws -> HTTPResponse {
        let images = await manager.lookUpImages(named: name, digests: []).named
        guard let digest = images.first(where: { $0.isMade(as: name) }).flatMap({ ContentDigest($0.digest) }) else {
            throw HTTPError(.notFound, "no node has built or loaded \(name)")
        }
        return try .json(ClusterNames.Answer(digest: digest, isAlsoPulled: images.contains { $0.isPulled(as: name) }))
    }

    private static let noSuchPage = HTTPError(.notFound, "page not found")

    private func manifest(_ reference: String, of name: String, for nodeID: String) async throws -> HTTPResponse {
        let isDigest = ContentDigest(reference) != nil
        guard let digest = isDigest ? reference : manager.imageDigest(of: "\(name):\(reference)") else {
            throw try await missing("\(name):\(reference)", nil)
        }
        var failure: (any Error)?
        for holder in manager.imageHolders(of: digest).filter({ $0 != nodeID }).shuffled().prefix(Limits.attempts) {
            do {
                let target = "/v2/\(PercentCoding.encodePath(name))/manifests/\(digest)"
                let response = try await ask(holder, HTTPRequest(.get, target))
                if response.status == .ok { return response }
            } catch { failure = error }
        }
        if let failure { throw failure }
        throw try await missing(isDigest ? "\(name)@\(reference)" : "\(name):\(reference)", digest)
    }

    private func blob(
        _ digest: String, of name: String, _ request: HTTPRequest, for nodeID: String
    ) async throws -> HTTPResponse {
        guard let image = request.query["image"] else {
            throw HTTPError(.badRequest, "the query parameter 'image' must be the digest of the blob's image")
        }
        var avoided = Set(request.query.values(of: "avoid"))
        for _ in 0..<Limits.attempts {
            let found = try await manager.imageSender(of: digest, in: image, to: nodeID, avoiding: avoided)
            guard let sender = found else { throw try await missing("\(name)@\(image)", image) }
            if let address = sender.address, sender.nodeID != ownID, !request.query.flag("relay"),
                !closedPorts.contains(sender.nodeID)
            {
                return HTTPResponse(
                    HTTPStatus(307),
                    headers: [
                        NodeImageSource.senderField: sender.nodeID, NodeImageSource.addressField: address,
                    ])
            }
            var onward = HTTPRequest(.get, "/v2/\(PercentCoding.encodePath(name))/blobs/\(digest)")
            onward.headers["Range"] = request.headers["Range"]
            if var response = try? await ask(sender.nodeID, onward), response.status.isSuccess {
                response.headers[NodeImageSource.senderField] = sender.nodeID
                return response
            }
            try Task.checkCancellation()
            avoided.insert(sender.nodeID)
        }
        manager.endTransfer(of: digest, to: nodeID, isComplete: false)
        throw HTTPError(.badGateway, "no node sends \(digest) of \(name)")
    }

    private func ask(_ nodeID: String, _ request: HTTPRequest) async throws -> HTTPResponse {
        if nodeID == ownID, let own { return try await own.respond(to: request) }
        let client = client(nodeID)
        let late = HTTPError(.gatewayTimeout, "node \(nodeID) does not respond")
        return try await withTimeLimit(Limits.answer, on: time, orThrow: late) { try await client.send(request) }
    }

    private func missing(_ name: String, _ digest: String?) async throws -> HTTPError {
        if let digest, manager.isImageComing(digest) {
            return HTTPError(
                .serviceUnavailable, "another node pulls \(name) from its registry",
                headers: [NodeImageSource.comingField: "1"])
        }
        guard try await manager.knowsAllImages() else {
            return HTTPError(.serviceUnavailable, "it is not known yet which images the nodes have. Try again")
        }
        return HTTPError(.notFound, "no node has the image \(name)")
    }
}
