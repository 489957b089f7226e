package import HTTP
package import Model

extension EngineClient {
    /// Writes another specification of a service, at the version that was read.
    ///
    /// - Returns: the warnings of the managers.
    package func update(_ service: Service, to spec: ServiceSpec, query: [(String, String?)], headers: HTTPHeaders)
        async throws -> [String]
    {
        try await fetch(
            Updated.self, ["services", service.id, "update"], query: [("version", "\(service.version.index)")] + query,
            method: .post, json: spec, headers: headers
        ).warnings ?? []
    }

    /// Returns a service to one of its versions.
    ///
    /// - Returns: the warnings of the managers.
    package func rollBack(_ service: Service, to number: Int) async throws -> [String] {
        try await fetch(
            Updated.self, ["cluster", "services", service.id, "rollback"],
            query: [("version", "\(service.version.index)"), ("to", "\(number)")], method: .post
        ).warnings ?? []
    }

    /// Has the managers try a change on a copy of their state.
    ///
    /// - Parameter existing: nil for a service that would be created.
    package func plan(_ spec: ServiceSpec, of existing: Service?, headers: HTTPHeaders) async throws -> ServicePlan {
        try await fetch(
            ServicePlan.self, ["cluster", "services", "plan"], query: existing.map { [("service", $0.id)] } ?? [],
            method: .post, json: spec, headers: headers)
    }
}

extension ServicePlan {
    /// Nil unless new tasks need an image for which the managers have found no digest. For the plan of a single service.
    package var imageWarning: String? {
        guard let image, PinnedImage(image).digest == nil,
            steps.isEmpty || steps.contains(where: { $0.action != .stay && $0.action != .stop })
        else { return nil }
        return
            "the image \(image) was found neither on a node nor in its registry, so new tasks may not start. Check its name and "
            + "tag, and your login at the registry"
    }
}

/// The answer to a creation.
package struct Created: Decodable, Sendable {
    package var id: String
    package var warnings: [String]?

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case warnings = "Warnings"
    }
}

/// The answer to an update.
private struct Updated: Decodable, Sendable {
    var warnings: [String]?

    enum CodingKeys: String, CodingKey { case warnings = "Warnings" }
}
