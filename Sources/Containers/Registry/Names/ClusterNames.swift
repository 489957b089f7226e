import HTTP
import Images
import Platform

/// Finds images that were built, loaded or pushed on other nodes by asking the leader for their names.
struct ClusterNames: Sendable {
    /// Where the leader answers with an `Answer` for the query parameter `name`.
    static let path = NodeImageSource.clusterPrefix + "/names"
    private static let timeLimit: Duration = .seconds(4)

    /// The newest image that has a name in the cluster.
    struct Answer: Codable, Sendable {
        var digest: ContentDigest
        /// Whether some node has another image of that name from its registry.
        var isAlsoPulled: Bool
    }

    let nodes: any ImageNodes
    let time: any TimeSource

    /// Nil if no node has made such an image, or the leader does not answer.
    func find(_ reference: ImageReference) async -> (answer: Answer, source: NodeImageSource)? {
        guard reference.digest == nil else { return nil }
        let answer = try? await withTimeLimit(Self.timeLimit, on: time) { () -> Answer? in
            let request = HTTPRequest(.get, Self.path, query: [("name", reference.description)])
            let response = try await nodes.askLeader(request)
            let bytes = try await response.body.collect(upTo: HTTPJSON.defaultLimit)
            return response.status == .ok ? try HTTPJSON.decode(Answer.self, from: bytes) : nil
        }
        return answer.map { ($0, NodeImageSource(reference.with(digest: $0.digest), through: nodes, time: time)) }
    }
}
