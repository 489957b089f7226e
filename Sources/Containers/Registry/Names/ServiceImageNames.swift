package import DockerAPI
import Engine
package import HTTP
package import Images
import Model
import Platform

/// Resolves the image name of a service to a digest at deployment, and passes it to the leader. Runs on the manager that was asked,
/// which has the user's credentials and knows its own images before the leader does.
package struct ServiceImageNames: Sendable {
    private enum Limits {
        /// How long a registry may take to say what a name means: where a node has the image, and where none has.
        static let registry: Duration = .seconds(4)
        static let onlyRegistry: Duration = .seconds(10)
        static let listBytes = 64 << 20
        /// Digests in one query.
        static let digests = 32
    }

    /// The image of one service of a release.
    package struct Resolution: Sendable {
        /// Nil for an image that has a digest already.
        package let image: String?
        package let warning: String?
        /// Whether the next deployment is to ask the registry again.
        package let isUnresolved: Bool
    }

    private struct Spec: Decodable {
        struct Task: Decodable {
            struct Container: Decodable {
                var image: String?
                enum CodingKeys: String, CodingKey { case image = "Image" }
            }
            var container: Container?
            var forceUpdate: UInt64?
            enum CodingKeys: String, CodingKey {
                case container = "ContainerSpec"
                case forceUpdate = "ForceUpdate"
            }
        }
        var task: Task?
        var labels: [String: String]?
        enum CodingKeys: String, CodingKey {
            case task = "TaskTemplate"
            case labels = "Labels"
        }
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

    private let images: ClusterImages
    private let leader: HTTPHandler
    private let pushed: @Sendable (ImageReference) async -> String?
    private let silent: SilentRegistries

    /// - Parameters:
    ///   - leader: forwards a request of the Engine API to the leader.
    ///   - pushed: the digest of an image in the cluster's own registry; nil for an image of another registry.
    package init(
        images: ClusterImages, leader: @escaping HTTPHandler,
        pushed: @escaping @Sendable (ImageReference) async -> String?
    ) {
        self.images = images
        self.leader = leader
        self.pushed = pushed
        silent = SilentRegistries(clock: images.time)
    }

    /// Forwards the creation or update of a service to the leader. Adds a warning if the image may not be the one that the user means.
    package func respond(to request: HTTPRequest) async throws -> HTTPResponse {
        let (noted, outcome) = try await note(in: request, of: try? request.capture("id"))
        let response = try await leader(noted)
        guard let warning = outcome?.warning, response.status.isSuccess else { return response }
        var answer = try await response.decode(Answer.self)
        answer.warnings = (answer.warnings ?? []) + [warning]
        return try .json(answer, status: response.status)
    }

    /// Forwards a request for the plan of a change to the leader. No node fetches the image for it.
    package func plan(_ request: HTTPRequest) async throws -> HTTPResponse {
        try await leader(try await note(in: request, of: request.query["service"], fetches: false).0)
    }

    /// Resolves the image of one service of a release, as `respond` does.
    ///
    /// - Parameters:
    ///   - spec: the JSON of the service.
    ///   - headers: with the user's login.
    ///   - service: the name of the service if it exists.
    package func resolve(
        _ spec: [UInt8], headers: HTTPHeaders, updating service: String?, isJustBuilt: Bool
    ) async throws -> Resolution {
        let request = HTTPRequest(
            .post, "/", query: isJustBuilt ? [("justBuilt", "1")] : [], headers: headers, body: HTTPBody(spec))
        let (noted, outcome) = try await note(in: request, of: service)
        return Resolution(
            image: noted.headers[PinnedImage.field], warning: outcome?.warning,
            isUnresolved: outcome?.isUnresolved == true)
    }

    /// Whether no node has an image with a digest, and its registry is too busy to send it.
    ///
    /// - Parameter headers: with the user's login.
    package func isDownloadRefused(_ image: String, headers: HTTPHeaders) async throws -> Bool {
        guard let reference = try? ImageReference(image), reference.digest != nil else { return false }
        let credentials = try PushPullRoutes.credentials(HTTPRequest(.get, "/", headers: headers))
        return await images.downloadRefusal(of: reference, credentials, within: Limits.registry) != nil
    }

    /// The digest of a name, as docker's client asks for it before it creates a service (`GET
    /// /distribution/{name}/json`). Images that were built or loaded in the cluster are in no registry.
    package func describe(_ name: String, _ credentials: RegistryCredentials?) async throws -> Registries.Description {
        let reference = try ImageReference(name)
        guard reference.digest == nil else { return try await images.registries.describe(reference, credentials) }
        if let digest = await pushed(reference).flatMap({ ContentDigest($0) }) {
            return try await images.describe(stored: reference.with(digest: digest))
        }
        let full = reference.withDefaultTag.description
        let choice = await choice(of: full, own: await images.image(named: full), for: nil, Spec())
        var build = choice.withoutRegistry?.digest ?? choice.handBuild
        if build == nil {
            do {
                let hasBuild = choice.buildAfterRegistry != nil
                let limit = hasBuild ? Limits.registry : Limits.onlyRegistry
                return try await silent.ask(reference.domain, within: limit, maySkip: hasBuild) { [images] in
                    try await images.registries.answering(within: limit).describe(reference, credentials)
                }
            } catch {
                guard let digest = choice.buildAfterRegistry else {
                    throw error is SilentRegistries.Timeout ? ImageError(.unavailable, "\(error)") : error
                }
                build = digest
            }
        }
        try choice.refuseOlderBuild(build)
        guard build != choice.own?.digest, let digest = build.flatMap({ ContentDigest($0) }) else {
            return try await images.describe(full)
        }
        return try await images.describe(stored: reference.with(digest: digest))
    }

    /// The request with the image in `PinnedImage.field`; without it where the service already has a digest. And what its user should know.
    ///
    /// - Parameters:
    ///   - service: that is to be updated; nil for a new one.
    ///   - fetches: whether this node gets the image, for others too.
    private func note(
        in given: HTTPRequest, of service: String?, fetches: Bool = true
    ) async throws -> (HTTPRequest, ImageChoice.Outcome?) {
        // A manager has done so.
        guard given.peer.nodeID == nil else { return (given, nil) }
        var request = given
        request.headers[PinnedImage.field] = nil
        let body = try await given.body.collect(upTo: ServiceSpec.byteLimit)
        request.body = HTTPBody(body)
        guard let spec = try? HTTPJSON.decode(Spec.self, from: body), let name = spec.task?.container?.image,
            let reference = try? ImageReference(name)
        else { return (request, nil) }
        let credentials = try PushPullRoutes.credentials(request)
        if reference.digest != nil {
            // A client has asked the registry.
            if fetches { images.pullSoon(reference, credentials) }
            return (request, nil)
        }
        let (image, outcome) = try await resolve(
            name, reference.withDefaultTag, of: service, spec, credentials, fetches: fetches,
            isJustBuilt: request.query.flag("justBuilt"))
        request.headers[PinnedImage.field] = image.description
        return (request, outcome)
    }

    /// - Parameter service: that is to be updated; nil for a new one.
    private func resolve(
        _ name: String, _ reference: ImageReference, of service: String?, _ spec: Spec,
        _ credentials: RegistryCredentials?, fetches: Bool, isJustBuilt: Bool
    ) async throws -> (PinnedImage, ImageChoice.Outcome?) {
        let full = reference.description
        if let digest = await pushed(reference) { return (PinnedImage(name: full, digest: digest), nil) }
        let own = await images.image(named: name)
        // It may be an ID, which no registry knows.
        if let own, !own.names.contains(full) { return (PinnedImage(name: name, digest: own.digest), nil) }
        var choice = await choice(of: full, own: own, for: service, spec)
        choice.isJustBuilt = isJustBuilt
        var outcome = choice.withoutRegistry
        if outcome == nil {
            do {
                let limit = choice.hasFallback ? Limits.registry : Limits.onlyRegistry
                let hasBuild = choice.buildAfterRegistry != nil
                let digest = try await silent.ask(reference.domain, within: limit, maySkip: hasBuild) { [images] in
                    try await images.registries.answering(within: limit).digest(of: reference, credentials)
                }
                outcome = choice.registryHas(digest.description)
                if fetches, outcome?.digest == digest.description {
                    let pinned = reference.with(digest: digest)
                    if let running = choice.current ?? choice.others.first, running != digest.description,
                        let refusal = await images.downloadRefusal(of: pinned, credentials, within: Limits.registry)
                    {
                        outcome = choice.registryFails(refusal, isDownload: true)
                    } else {
                        images.pullSoon(pinned, credentials)
                    }
                }
            } catch {
                outcome = choice.registryFails(error)
            }
        }
        try choice.refuseOlderBuild(outcome?.digest)
        return (PinnedImage(name: full, digest: outcome?.digest), outcome)
    }

    /// Collects from the leader what the choice of an image depends on.
    ///
    /// - Parameter reference: the ID or name of the service that is to be updated.
    private func choice(of name: String, own: HeldImage?, for reference: String?, _ spec: Spec) async -> ImageChoice {
        var choice = ImageChoice(name: name, own: own)
        var service: Service?
        if let reference { service = await ask("/services/" + PercentCoding.encode(reference), []) }
        let image = { (service: Service) in PinnedImage(service.spec.taskTemplate.containerSpec?.image ?? "") }
        if let service, image(service).familiarName == name {
            choice.current = image(service).digest
            choice.isForced = spec.task?.forceUpdate ?? 0 != service.spec.taskTemplate.forceUpdate ?? 0
        }
        choice.isBuiltByStack = spec.labels?[Label.built.name] != nil
        choice.isStagingBuild = spec.labels?[Label.stagingBuild.name] != nil
        let services: [Service] = await ask("/services", [("image", name), ("latest", "1")]) ?? []
        let others = services.filter { $0.id != service?.id && image($0).familiarName == name }
        choice.others = others.sorted { $0.updatedAt > $1.updatedAt }.compactMap { image($0).digest }
        choice.isBuiltForOthers = others.contains { $0.spec.labels?[Label.built.name] != nil }
        var seen: Set<String> = []
        let digests = ([choice.current].compactMap { $0 } + choice.others).filter { seen.insert($0).inserted }
        let query: [(String, String?)] = [("name", name)] + digests.prefix(Limits.digests).map { ("digest", $0) }
        if let lookup: ImageLookup = await ask(ImageLookup.path, query) {
            (choice.named, choice.running) = (lookup.named, lookup.byDigest)
            choice.absent = lookup.absent
        }
        return choice
    }

    /// Nil if the leader does not answer with the value.
    private func ask<Value: Decodable>(_ path: String, _ query: [(String, String?)]) async -> Value? {
        guard let answer = try? await leader(HTTPRequest(.get, path, query: query)), answer.status == .ok,
            let bytes = try? await answer.body.collect(upTo: Limits.listBytes)
        else { return nil }
        return try? HTTPJSON.decode(Value.self, from: bytes)
    }
}
