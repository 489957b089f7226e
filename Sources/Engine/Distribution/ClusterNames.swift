internal import HTTP
public import Images
internal import Platform
internal import Synchronization

/// Asks the leader about images that were built, loaded or pushed on other nodes.
public final class ClusterNames: Sendable {
    /// Where the leader answers with an `Answer` for the query parameter `name`.
    public static let path = NodeImageSource.clusterPrefix + "/names"
    private static let timeLimit: Duration = .seconds(4)

    /// The newest image that has a name in the cluster.
    public struct Answer: Codable, Sendable {
        public var digest: ContentDigest
        /// Whether some node has another image of that name from its registry.
        public var isAlsoPulled: Bool

        public init(digest: ContentDigest, isAlsoPulled: Bool) {
            self.digest = digest
            self.isAlsoPulled = isAlsoPulled
        }
    }

    private let nodes = Mutex<(any ImageNodes)?>(nil)

    /// Until this is called, no name is found.
    public func connect(to nodes: any ImageNodes) { self.nodes.withLock { $0 = nodes } }

    /// Nil if no node has made such an image, or the leader does not answer. Earlier versions answer 404.
    func find(_ reference: ImageReference) async -> (answer: Answer, source: NodeImageSource)? {
        guard reference.digest == nil, let nodes = nodes.withLock({ $0 }) else { return nil }
        let answer = try? await withTimeLimit(Self.timeLimit) { () -> Answer? in
            let request = HTTPRequest(.get, Self.path, query: [("name", reference.description)])
            let response = try await nodes.leader().send(request)
            let bytes = try await response.body.collect(upTo: HTTPJSON.defaultLimit)
            return response.status == .ok ? try HTTPJSON.decode(Answer.self, from: bytes) : nil
        }
        return answer.map { ($0, NodeImageSource(reference.with(digest: $0.digest), through: nodes)) }
    }
}
