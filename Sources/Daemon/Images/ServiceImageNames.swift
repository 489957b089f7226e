import Engine
import HTTP
import Images
import Model
import Platform

/// Finds out what the image of a service means when it is deployed, and tells the leader. Runs on the manager that was asked: an image
/// that was made or loaded there counts first, and its user's credentials are there.
struct ServiceImageNames: Sendable {
    private enum Limits {
        /// Of a service, as the leader takes it.
        static let specBytes = 2 << 20
        /// How long a registry may take to say what a name means: where a node has the image, and where none has.
        static let registry: Duration = .seconds(4)
        static let onlyRegistry: Duration = .seconds(10)
        static let imagesBytes = 16 << 20
        static let servicesBytes = 64 << 20
    }

    private struct Spec: Decodable {
        struct Task: Decodable {
            struct Container: Decodable {
                var image: String?
                enum CodingKeys: String, CodingKey { case image = "Image" }
            }
            var container: Container?
            enum CodingKeys: String, CodingKey { case container = "ContainerSpec" }
        }
        var task: Task?
        enum CodingKeys: String, CodingKey { case task = "TaskTemplate" }
    }

    /// The leader's, to a creation or an update.
    private struct Answer: Codable {
        var id: String?
        var warnings: [String]?
        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case warnings = "Warnings"
        }
    }

    let images: ClusterImages
    let cluster: ClusterForwarding
    /// Whether all managers know digests in the images of services.
    var takesDigests: @Sendable () async -> Bool = { true }
    /// The digest of an image in the cluster's own registry; nil for another one's.
    var pushed: @Sendable (ImageReference) async -> String? = { _ in nil }

    /// Has the leader create or update a service. Its answer has a warning where the image may be another one than the user means.
    func respond(to request: HTTPRequest) async throws -> HTTPResponse {
        let (noted, warning) = try await note(in: request, of: try? request.capture("id"))
        let response = try await cluster.respond(to: noted)
        guard let warning, response.status.isSuccess else { return response }
        var answer = try await response.decode(Answer.self)
        answer.warnings = (answer.warnings ?? []) + [warning]
        return try .json(answer, status: response.status)
    }

    /// Has the leader say what a change of a service would do. No node fetches the image for it.
    func plan(_ request: HTTPRequest) async throws -> HTTPResponse {
        try await cluster.respond(to: try await note(in: request, of: request.query["service"], fetches: false).0)
    }

    /// The digest of a name, as docker's client asks for it before it creates a service (`GET
    /// /distribution/{name}/json`). Images that were built or loaded in the cluster are in no registry.
    func describe(_ name: String, _ credentials: NodeEngine.Credentials?) async throws -> Registries.Description {
        guard await takesDigests() else {
            throw HTTPError(.serviceUnavailable, "images get digests once all managers are upgraded")
        }
        let reference = try ImageReference(name)
        guard reference.digest == nil else { return try await images.registries.describe(reference, credentials) }
        if let digest = await pushed(reference).flatMap({ ContentDigest($0) }) {
            return try await describe(reference.with(digest: digest))
        }
        let full = reference.withDefaultTag.description
        let own = await images.image(named: full)
        let made = await made(reference, own).digest
        if made != nil, made == own?.digest { return try await images.describe(full) }
        if let digest = made.flatMap({ ContentDigest($0) }) {
            return try await describe(reference.with(digest: digest))
        }
        let late = ImageError(.unavailable, "\(reference.domain) does not answer within \(Limits.onlyRegistry)")
        return try await withTimeLimit(Limits.onlyRegistry, orThrow: late) { [images] in
            try await images.registries.describe(reference, credentials)
        }
    }

    /// Description of an image that nodes have under a digest.
    private func describe(_ reference: ImageReference) async throws -> Registries.Description {
        try await Registries.describe(reference, from: await images.source(of: reference))
    }

    /// The request with the image in `PinnedImage.field`; without it where the service already has a digest. And what its user should know.
    ///
    /// - Parameters:
    ///   - service: that is to be updated; nil for a new one.
    ///   - fetches: whether this node gets the image, for others too.
    private func note(
        in given: HTTPRequest, of service: String?, fetches: Bool = true
    ) async throws -> (HTTPRequest, warning: String?) {
        // A manager has done so.
        guard given.peer.nodeID == nil else { return (given, nil) }
        var request = given
        request.headers[PinnedImage.field] = nil
        guard await takesDigests() else { return (request, nil) }
        let body = try await given.body.collect(upTo: Limits.specBytes)
        request.body = HTTPBody(body)
        guard let name = (try? HTTPJSON.decode(Spec.self, from: body))?.task?.container?.image,
            let reference = try? ImageReference(name)
        else { return (request, nil) }
        let credentials = try RegistryRoutes.credentials(request)
        if reference.digest != nil {
            // A client has asked the registry.
            if fetches { images.pullSoon(reference, credentials) }
            return (request, nil)
        }
        let (image, warning) = await resolve(
            name, reference.withDefaultTag, of: service, credentials, fetches: fetches)
        request.headers[PinnedImage.field] = image.description
        return (request, warning)
    }

    /// - Parameter service: that is to be updated; nil for a new one.
    private func resolve(
        _ name: String, _ reference: ImageReference, of service: String?, _ credentials: NodeEngine.Credentials?,
        fetches: Bool
    ) async -> (PinnedImage, warning: String?) {
        let full = reference.description
        if let digest = await pushed(reference) { return (PinnedImage(name: full, digest: digest), nil) }
        let own = await images.image(named: name)
        // It may be an ID, which no registry knows.
        if let own, !own.names.contains(full) { return (PinnedImage(name: name, digest: own.digest), nil) }
        let (made, others) = await made(reference, own)
        if let made { return (PinnedImage(name: full, digest: made), nil) }
        var known = own?.digest ?? others.first?.digest
        do {
            let limit = known == nil ? Limits.onlyRegistry : Limits.registry
            let digest = try await images.digest(of: reference, credentials, within: limit)
            if fetches { images.pullSoon(reference.with(digest: digest), credentials) }
            return (PinnedImage(name: full, digest: digest.description), nil)
        } catch {
            if known == nil, let service { known = await digest(of: full, in: service) }
            if known == nil { known = await digestInServices(of: full) }
            return (PinnedImage(name: full, digest: known), Self.warning(full, isKnown: known != nil, error))
        }
    }

    /// The digest of an image that was made or loaded in the cluster, so that no registry is asked for it; this node's own counts first. Nil
    /// where there is none. And what other nodes have of that name, where that was looked up.
    private func made(_ reference: ImageReference, _ own: HeldImage?) async -> (digest: String?, others: [ClusterImage])
    {
        // A copy from another node, or the same image under another name, does not say where this one came from.
        let isMade = { (origins: [String]) in
            !origins.contains { (try? ImageReference($0))?.familiarName == reference.familiarName }
        }
        if let own, isMade(own.origins ?? []) { return (own.digest, []) }
        let others = await others(named: reference.withDefaultTag.description)
        let made = others.first { isMade($0.origins) && (own == nil || $0.digest == own?.digest) }
        return (made?.digest, others)
    }

    private static func warning(_ image: String, isKnown: Bool, _ error: any Error) -> String {
        isKnown
            ? "The registry did not say whether there is a newer \(image), so the one that the cluster already has is used: \(error)"
            : "No node has the image \(image), and its registry does not provide it: \(error). If it exists on another machine, load it "
                + "on any node with 'clusterctl image load'"
    }

    /// The digest of a name in a running service: its nodes have the image without the tag.
    private func digest(of name: String, in service: String) async -> String? {
        let request = HTTPRequest(.get, "/services/" + PercentCoding.encode(service))
        guard let answer = try? await cluster.respond(to: request), answer.status == .ok,
            let found = try? await answer.decode(Service.self)
        else { return nil }
        let image = PinnedImage(found.spec.taskTemplate.containerSpec?.image ?? "")
        return image.name == name ? image.digest : nil
    }

    /// The same for all services: the one that was changed last counts.
    private func digestInServices(of name: String) async -> String? {
        // An older leader ignores the parameter and lists all services.
        let request = HTTPRequest(.get, "/services", query: [("image", name)])
        guard let answer = try? await cluster.respond(to: request), answer.status == .ok,
            let bytes = try? await answer.body.collect(upTo: Limits.servicesBytes),
            let services = try? HTTPJSON.decode([Service].self, from: bytes)
        else { return nil }
        let found = services.sorted { $0.updatedAt > $1.updatedAt }.lazy
            .map { PinnedImage($0.spec.taskTemplate.containerSpec?.image ?? "") }
        return found.first { $0.name == name && $0.digest != nil }?.digest
    }

    /// As the leader knows them; none if it cannot say so.
    private func others(named name: String) async -> [ClusterImage] {
        let request = HTTPRequest(.get, "/cluster/images", query: [("name", name)])
        guard let answer = try? await cluster.respond(to: request), answer.status == .ok,
            let bytes = try? await answer.body.collect(upTo: Limits.imagesBytes)
        else { return [] }
        return (try? HTTPJSON.decode([ClusterImage].self, from: bytes)) ?? []
    }
}
