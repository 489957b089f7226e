import HTTP
import Images
import Model
import Platform
import Store

/// The other managers that serve the registry. Behind a load balancer, each request of a push may reach another one.
///
/// An upload stays on the manager where it began. Its blob stays there until a manifest names it.
struct OtherManagers: Sendable {
    /// In front of the path of a forwarded request.
    static let uploadsPath = NodeImageSource.clusterPrefix + "/uploads"
    /// A push asks for each new blob first, and must not wait long for a manager that has failed.
    private static let searchTime: Duration = .seconds(2)

    let repositories: ClusterRepositories

    var ownID: String? { get async { try? await repositories.replica().nodeID } }

    func contains(_ nodeID: String?) async -> Bool { await all().contains { $0.id == nodeID } }

    /// The answer of the manager that has the upload; nil if that is no other manager.
    func forward(_ request: HTTPRequest, ofUpload id: String) async throws -> HTTPResponse? {
        guard let owner = await all().first(where: { id.hasSuffix("-" + $0.id) }) else { return nil }
        var onward = HTTPRequest(request.method, Self.uploadsPath + request.target, body: request.body)
        onward.headers["Content-Range"] = request.headers["Content-Range"]
        return try await HTTPProxy.forward(onward, to: client(of: owner))
    }

    /// A manager that has the blob.
    ///
    /// - Throws: `HTTPError` 503 if none has it and one does not answer, because the blob may have been uploaded there.
    func find(_ digest: ContentDigest) async throws -> ManagerBlobs? {
        let managers = await all().filter { $0.status.state != .down }
        let time = repositories.images.time
        return try await withTaskGroup(of: Result<ManagerBlobs?, HTTPError>.self) { group in
            defer { group.cancelAll() }
            for manager in managers {
                let silent = HTTPError(
                    .serviceUnavailable,
                    "the manager \(manager.description.hostname) may have \(digest), but does not respond. Push again")
                group.addTask {
                    do {
                        let source = ManagerBlobs(client: try client(of: manager))
                        let status = try await withTimeLimit(Self.searchTime, on: time, orThrow: silent) {
                            try await source.read(digest, HTTPRequest(.head, "/")).status
                        }
                        return status.code < 500 ? .success(status == .ok ? source : nil) : .failure(silent)
                    } catch { return .failure(silent) }
                }
            }
            var outcome = Result<ManagerBlobs?, HTTPError>.success(nil)
            for await answer in group {
                switch answer {
                case .success(.some): return answer
                case .success(nil): break
                case .failure: outcome = answer
                }
            }
            return outcome
        }.get()
    }

    private func all() async -> [Node] {
        guard let replica = try? await repositories.replica() else { return [] }
        return replica.store.snapshot.managers.filter { $0.id != replica.nodeID && $0.description.registryPort != nil }
    }

    private func client(of node: Node) throws -> HTTPClient {
        try repositories.images.nodes.node(node.id, at: node.clusterAddress ?? "")
    }
}

/// The blobs of one manager.
struct ManagerBlobs: ImageSource {
    let client: HTTPClient

    /// Asks with the method and the range of a request.
    func read(_ digest: ContentDigest, _ request: HTTPRequest) async throws -> HTTPResponse {
        var onward = HTTPRequest(request.method, "/v2/uploads/blobs/\(digest)")
        onward.headers["Range"] = request.headers["Range"]
        return try await HTTPProxy.forward(onward, to: client)
    }

    func manifest(_ reference: ImageReference) throws -> FetchedManifest {
        throw ImageError(.notFound, "\(reference) is not a blob")
    }

    func blob(
        _ digest: ContentDigest, size: Int64, from offset: Int64,
        into sink: @escaping @Sendable (UnsafeRawBufferPointer) throws -> Void
    ) async throws {
        let response = try await read(digest, HTTPRequest(.get, "/", headers: ["Range": "bytes=\(offset)-"]))
        guard response.status.isSuccess else {
            throw ImageError(.unavailable, "the manager that had \(digest) does not send it")
        }
        try await ThreadFeed.run(named: "blob-copy", over: response.body) { next in
            while case let piece = try next(), !piece.isEmpty { try piece.withUnsafeBytes(sink) }
        }
    }
}
