import HTTP
import Images
import Platform
import Synchronization

/// Reads one image from other nodes. The leader chooses the sender of each blob. The blob comes from that node directly, or through the
/// leader if the node's port is closed.
final class NodeImageSource: ImageSource {
    /// In front of the paths of the OCI distribution API: images of all nodes, which the leader answers for.
    static let clusterPrefix = "/cluster"
    /// In an answer of the leader: the node that sends the content. In the query parameter `avoid`, nodes that failed to.
    static let senderField = "X-Martlet-Sender"
    /// The same node's cluster port, where the content is to be read there.
    static let addressField = "X-Martlet-Sender-Address"
    /// In the answer 503: another node is getting the image from its registry.
    static let comingField = "X-Martlet-Image-Coming"

    private enum Limits {
        /// Nodes that are asked for a blob before the call fails.
        static let senders = 3
        /// How long a sender may be silent in the middle of a blob.
        static let silence: Duration = .seconds(20)
        /// Bytes of a blob that is not worth a connection of its own.
        static let smallBlob: Int64 = 64 << 10
    }

    private struct State {
        /// The digest of the image's manifest, once it is known.
        var image: ContentDigest?
        /// The node that sent each blob last.
        var senders: [ContentDigest: String] = [:]
        /// Nodes that failed to send it.
        var avoided: [ContentDigest: Set<String>] = [:]
        var sizes: [ContentDigest: Int64] = [:]
    }

    private let nodes: any ImageNodes
    private let name: String
    private let time: any TimeSource
    private let state: Mutex<State>

    init(_ reference: ImageReference, through nodes: any ImageNodes, time: any TimeSource) {
        self.nodes = nodes
        self.time = time
        name = PercentCoding.encodePath(reference.familiarName)
        state = Mutex(State(image: reference.digest))
    }

    /// Bytes of each layer; none before the manifest is here.
    var layerSizes: [ContentDigest: Int64] { state.withLock { $0.sizes } }

    /// See `ImageSource`. Throws `ImageIsComing` as well.
    func manifest(_ reference: ImageReference) async throws -> FetchedManifest {
        let wanted = reference.digest?.description ?? reference.tag ?? "latest"
        let response = try await askLeader(HTTPRequest(.get, "\(Self.clusterPrefix)/v2/\(name)/manifests/\(wanted)"))
        let bytes: [UInt8]
        do { bytes = try await response.body.collect(upTo: StoredManifest.byteLimit) } catch {
            throw ImageError(.interrupted, "the manifest of \(reference) did not arrive", cause: error)
        }
        let fetched = FetchedManifest(bytes: bytes, mediaType: response.headers["Content-Type"])
        let layers = (try? StoredManifest(bytes))?.layers ?? []
        state.withLock { state in
            state.image = fetched.digest
            for layer in layers { state.sizes[layer.digest] = layer.size }
        }
        return fetched
    }

    /// See `ImageSource`. Called once more for the same bytes, it asks another node.
    func blob(
        _ digest: ContentDigest, size: Int64, from offset: Int64,
        into sink: @escaping @Sendable (UnsafeRawBufferPointer) throws -> Void
    ) async throws {
        let response = try await open(digest, size: size, from: offset)
        guard offset == 0 || response.status == .partialContent else {
            throw ImageError(.unavailable, "blob \(digest) came from its beginning, not from byte \(offset)")
        }
        let failure = Mutex<(any Error)?>(nil)
        do {
            try await SilenceLimit.run(Limits.silence, time) { silence in
                try await ThreadFeed.run(named: "image-fetch", over: response.body) { next in
                    while true {
                        let bytes = try silence.measure(next)
                        if bytes.isEmpty { return }
                        do { try bytes.withUnsafeBytes(sink) } catch {
                            failure.withLock { $0 = error }
                            throw error
                        }
                    }
                }
            }
        } catch {
            if let failure = failure.withLock({ $0 }) { throw failure }
            try Task.checkCancellation()
            throw ImageError(.interrupted, "the node that sent blob \(digest) has stopped", cause: error)
        }
    }

    /// See `ImageSource`. The leader learns that this node can send the blob, or that the sender is free again.
    func finish(_ digest: ContentDigest, isStored: Bool) {
        // Nobody waits for it; the client's limits end it.
        Task { [nodes, path = blobPath(digest)] in
            _ = try? await nodes.askLeader(HTTPRequest(isStored ? .put : .delete, path))
        }
    }

    // MARK: Senders

    /// The answer of the node that sends a blob.
    private func open(_ digest: ContentDigest, size: Int64, from offset: Int64) async throws -> HTTPResponse {
        var isRelayed = size < Limits.smallBlob
        for _ in 0..<Limits.senders {
            let answer = try await askLeader(request(digest, isRelayed: isRelayed, from: offset))
            guard let sender = answer.headers[Self.senderField] else { return answer }
            let hasFailed = state.withLock { state in
                state.senders[digest] = sender
                return state.avoided[digest]?.contains(sender) == true
            }
            guard let address = answer.headers[Self.addressField] else { return answer }
            if hasFailed, !isRelayed {
                // No other node has it. What this one sends may still arrive through the leader.
                isRelayed = true
                continue
            }
            do {
                var request = HTTPRequest(.get, "/v2/\(name)/blobs/\(digest)")
                request.headers["Range"] = Self.range(from: offset)
                let response = try await nodes.node(sender, at: address).send(request)
                if response.status.isSuccess { return response }
            } catch let error as HTTPError where error.isUnsent {
                try Task.checkCancellation()
                // It may still send through the leader, which has others not try it.
                state.withLock { $0.senders[digest] = nil }
                isRelayed = true
                let query = [("closed", Optional(sender))]
                _ = try await askLeader(HTTPRequest(.delete, blobPath(digest), query: query))
            } catch is HTTPError {
                try Task.checkCancellation()
            }
        }
        throw ImageError(.interrupted, "no node sends blob \(digest)")
    }

    private func blobPath(_ digest: ContentDigest) -> String { "\(Self.clusterPrefix)/v2/\(name)/blobs/\(digest)" }

    private func request(_ digest: ContentDigest, isRelayed: Bool, from offset: Int64) -> HTTPRequest {
        let (image, avoided) = state.withLock { state in
            // Whoever is asked again has failed, or has sent something else than the digest says.
            if let former = state.senders.removeValue(forKey: digest) {
                state.avoided[digest, default: []].insert(former)
            }
            return (state.image, state.avoided[digest] ?? [])
        }
        var query = [("image", image?.description)] + avoided.sorted().map { ("avoid", $0) }
        if isRelayed { query.append(("relay", "1")) }
        var request = HTTPRequest(.get, blobPath(digest), query: query)
        request.headers["Range"] = Self.range(from: offset)
        return request
    }

    private static func range(from offset: Int64) -> String? { offset > 0 ? "bytes=\(offset)-" : nil }

    /// - Throws: `ImageError`, `ImageIsComing`.
    private func askLeader(_ request: HTTPRequest) async throws -> HTTPResponse {
        let response: HTTPResponse
        do { response = try await nodes.askLeader(request) } catch let error as HTTPError {
            throw ImageError(.unavailable, "the leader cannot be queried for images", cause: error)
        }
        if response.status.isSuccess || response.headers[Self.addressField] != nil { return response }
        if response.headers[Self.comingField] != nil { throw ImageIsComing() }
        let answer = (try? await response.body.collect(upTo: HTTPJSON.defaultLimit))
            .flatMap { try? HTTPJSON.decode(Refusal.self, from: $0) }
        throw ImageError(
            response.status == .notFound ? .notFound : .unavailable,
            answer?.message ?? "the leader responds with status \(response.status.code)")
    }

    private struct Refusal: Decodable { let message: String }
}

/// Another node is getting the image from its registry: it is there soon.
struct ImageIsComing: Error {}
