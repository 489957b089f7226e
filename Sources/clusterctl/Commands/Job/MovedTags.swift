import APIClient
import HTTP
import Model
import Platform

/// Jobs run the image that its tag meant when they were deployed. This finds the tags that mean another one by now.
enum MovedTags {
    /// A registry that does not answer in time says nothing.
    private static let limit: Duration = .seconds(3)

    private struct Description: Decodable {
        struct Descriptor: Decodable { let digest: String }
        let descriptor: Descriptor
        enum CodingKeys: String, CodingKey { case descriptor = "Descriptor" }
    }

    /// - Returns: of these images, each `NAME@DIGEST`, those whose name stands for another digest.
    static func among(_ images: Set<String>, _ session: Session) async -> Set<String> {
        await withTaskGroup(of: String?.self) { group in
            for image in images {
                let pinned = PinnedImage(image)
                guard let digest = pinned.digest else { continue }
                group.addTask {
                    let now = try? await withTimeLimit(limit) {
                        try await session.engine.fetch(Description.self, ["distribution", pinned.name, "json"])
                    }
                    return now.map { $0.descriptor.digest == digest } == false ? image : nil
                }
            }
            return await group.reduce(into: []) { moved, image in if let image { moved.insert(image) } }
        }
    }
}
