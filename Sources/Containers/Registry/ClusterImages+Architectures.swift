package import Access
package import DockerAPI
import Engine
import HTTP
package import Images
package import Model
import Platform

/// Images in a cluster of several processor architectures.
extension ClusterImages {
    private static let lookupLimit: Duration = .seconds(10)
    private static let lookupPause: Duration = .milliseconds(250)

    /// The architectures of the nodes that can run an image with a digest. Nil if that cannot be found out now.
    ///
    /// - Parameter asksRegistry: whether the image's registry is asked when no node has the image.
    package func architectures(
        of image: PinnedImage, asksRegistry: Bool, login: RegistryCredentials?
    ) async -> [String]? {
        guard let reference = try? ImageReference(image.description) else { return nil }
        do {
            return try await withTimeLimit(Self.lookupLimit, on: time) { [self] in
                try await describe(reference, asksRegistry: asksRegistry, login: login).nodeArchitectures
            }
        } catch {
            if asksRegistry {
                log.warning("the architectures of an image are unknown", ["image": reference, "error": "\(error)"])
            }
            return nil
        }
    }

    /// Asks again while a node has the image and does not answer, as is the case just after a join or an election.
    private func describe(
        _ reference: ImageReference, asksRegistry: Bool, login: RegistryCredentials?
    ) async throws -> Registries.Description {
        var asksRegistry = asksRegistry
        while true {
            do { return try await describe(stored: reference) } catch {
                if asksRegistry, let found = try? await registries.describe(reference, login?.meant(for: reference)) {
                    return found
                }
                if (error as? ImageError)?.code == .notFound { throw error }
                log.debug("no node has described an image yet", ["image": reference, "error": "\(error)"])
            }
            asksRegistry = false
            try await time.pause(for: Self.lookupPause)
        }
    }

    /// Adds `POST /cluster/images/combine`, which joins builds for several architectures to one image.
    package func register(in routes: inout APIRoutes) {
        routes.node.post("/cluster/images/combine", .write(.image, .all, reach: .never)) { [self] request in
            try .json(["ID": try await combine(try await request.decode(ImageCombination.self)).description])
        }
    }

    /// Has this node hold the new image with all its content. The leader has it copied once a service names it.
    private func combine(_ request: ImageCombination) async throws -> ContentDigest {
        guard (1...ImageCombination.limit).contains(request.digests.count) else {
            throw HTTPError(.badRequest, "'Digests' must have 1 to \(ImageCombination.limit) entries")
        }
        var parts: [Registries.Description] = []
        for digest in request.digests {
            let reference = try ImageReference(PinnedImage(name: request.name, digest: digest).description)
            parts.append(try await describe(stored: reference))
        }
        let (bytes, content) = (try JSON.encode(try CombinedImage(of: parts)), engine.images.content)
        return try await engine.images.receiving {
            _ = try await runOnThread(named: "manifest") { try content.write(bytes) }
            return try await copyFromNodes(ContentDigest(of: bytes), of: request.name).digest
        }
    }

    /// Describes an image that this node or another one has under a digest.
    func describe(stored reference: ImageReference) async throws -> Registries.Description {
        if let own = try? await Registries.describe(reference, from: HeldContent(of: engine.images)) { return own }
        return try await Registries.describe(reference, from: NodeImageSource(reference, through: nodes, time: time))
    }
}

extension RegistryCredentials {
    /// Nil if the login is for another registry than that of the image.
    package func meant(for image: ImageReference) -> RegistryCredentials? {
        server.isEmpty || RegistryName.of(login: server) == image.domain ? self : nil
    }
}
