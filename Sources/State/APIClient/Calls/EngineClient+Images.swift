import Model
package import Platform

extension EngineClient {
    /// The digest of an image that a node has just built or imported. The leader hears of it a moment later.
    ///
    /// - Throws: `Failure` if it does not.
    package func digest(ofNewImage id: String, clock: any TimeSource) async throws -> String {
        let deadline = clock.monotonic + .seconds(30)
        while clock.monotonic < deadline {
            if let image = try await fetch([ClusterImage].self, ["cluster", "images"], query: [("name", id)]).first {
                return image.digest
            }
            try await clock.pause(for: .milliseconds(20))
        }
        throw Failure(
            "the leader does not know the image \(id.shortened)",
            hint: "Check that all nodes run with share-images = on.")
    }
}
