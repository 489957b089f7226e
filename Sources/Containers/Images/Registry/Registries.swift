import Curl
public import DockerAPI
public import Platform

/// This node's way to registries: pull, push, search and login, with the settings of its administrator.
public struct Registries: Sendable {
    public let settings: RegistrySettings
    /// The downloads of all pulls, also from other nodes.
    public let downloads = SharedDownloads()
    let time: any TimeSource
    private let transfers = TransferPool()
    private let silentMirrors: SilentMirrors
    private var retryTime: Duration?

    public init(_ settings: RegistrySettings = RegistrySettings(), time: any TimeSource) {
        self.settings = settings
        self.time = time
        silentMirrors = SilentMirrors(time: time)
    }

    /// A copy for a caller with a time limit. Retries end at half of it, so that an answer such as 429 is not reported as a timeout.
    public func answering(within limit: Duration) -> Registries {
        var copy = self
        copy.retryTime = limit / 2
        return copy
    }

    /// The registry of an image, as a source for `ImagePull`.
    ///
    /// - Parameter notice: is told what takes time unexpectedly.
    public func source(
        of reference: ImageReference, _ credentials: RegistryCredentials? = nil,
        notice: @escaping @Sendable (String) -> Void = { _ in }
    ) throws(ImageError) -> any ImageSource {
        let endpoints = try RegistryEndpoint.all(for: reference.domain, settings)
        // A mirror is another one's server: it gets no password that is the registry's.
        let clients = endpoints.map { client($0, $0.isMirror ? nil : credentials, notice) }
        return RegistrySource(
            repository: reference.path, clients: clients, silentMirrors: silentMirrors, notice: notice)
    }

    /// Brings an image from its registry into the store.
    ///
    /// - Throws: `ImageError` that names the image and the registry.
    public func pull(
        _ reference: ImageReference, platform: ImagePlatform? = nil, _ credentials: RegistryCredentials? = nil,
        into store: ImageStore, progress: @escaping @Sendable (PullEvent) -> Void = { _ in }
    ) async throws -> Image {
        let source = try source(of: reference, credentials) { progress(.notice($0)) }
        var pull = ImagePull(reference, platform: platform, from: source, into: store, sharing: downloads)
        pull.time = time
        return try await pull.run(progress: progress)
    }

    /// Brings an image of the store to its registry, under the name that it has here.
    public func push(
        _ reference: ImageReference, _ credentials: RegistryCredentials? = nil, from store: ImageStore,
        progress: @escaping @Sendable (PushEvent) -> Void = { _ in }
    ) async throws {
        let target = reference.withDefaultTag
        guard target.digest == nil else {
            throw ImageError(.invalid, "cannot push a digest reference. Name a tag instead")
        }
        try await store.receiving {
            let image = try await store.image(named: target.description)
            let manifest = try await store.manifest(of: image.id.description)
            let origins = image.repoDigests.compactMap { try? ImageReference($0) }
            let others = Set(origins.filter { $0.domain == target.domain && $0.path != target.path }.map(\.path))
            let push = ImagePush(
                manifest: manifest, content: store.content, target: target,
                client: try registry(target.domain, credentials) { progress(.notice($0)) }, others: others.sorted())
            try await push.run(progress: progress)
            try await store.remember(image.id, as: target.with(digest: manifest.digest))
        }
    }

    /// Finds out whether a registry knows a user; answers a token that stands for the password, where it gives one out.
    ///
    /// - Throws: `ImageError.denied` where it does not.
    public func login(_ credentials: RegistryCredentials) async throws -> String? {
        let domain = RegistryName.of(login: credentials.server)
        let client = try registry(domain, credentials) { _ in }
        let response = try await client.get("/v2/", scope: .none)
        guard response.status != 401, response.status != 403 else {
            throw ImageError(
                .denied, "registry \(domain) does not accept the user name or password: \(response.failureText)")
        }
        guard response.isSuccess else { throw client.failure(response, "login to \(domain) failed") }
        return await client.identityToken
    }

    /// A client for the registry itself, no mirror.
    func registry(
        _ domain: String, _ credentials: RegistryCredentials?, _ notice: @escaping @Sendable (String) -> Void
    ) throws(ImageError) -> RegistryClient {
        client(try RegistryEndpoint.registry(domain), credentials, notice)
    }

    func client(
        _ endpoint: RegistryEndpoint, _ credentials: RegistryCredentials?,
        _ notice: @escaping @Sendable (String) -> Void
    ) -> RegistryClient {
        RegistryClient(
            endpoint, credentials, settings, transfers: transfers, time: time, retryTime: retryTime, notice: notice)
    }
}

extension ImageStore {
    /// The digests under which a repository is known to have images of this store.
    func pulledManifests(of repository: ImageReference) -> Set<ContentDigest> {
        let prefix = "\(repository.domain)/\(repository.path)@"
        let origins = index.images.values.flatMap { $0.origins ?? [] }
        return Set(origins.compactMap { $0.after(bytes: prefix).flatMap { ContentDigest(String($0)) } })
    }

    /// Remembers that a registry has an image.
    package func remember(_ id: ContentDigest, as reference: ImageReference) async throws {
        guard let digest = reference.digest else { return }
        try await change { changed in
            let origins = Set(changed.images[id]?.origins ?? []).union([reference.originKey(digest)])
            changed.images[id]?.origins = origins.sorted()
        }
    }

    /// Forgets that a registry has an image. The image and its tags stay.
    package func forget(_ id: ContentDigest, as reference: ImageReference) async throws {
        guard let digest = reference.digest else { return }
        try await change { changed in
            let origins = (changed.images[id]?.origins ?? []).filter { $0 != reference.originKey(digest) }
            changed.images[id]?.origins = origins.isEmpty ? nil : origins
        }
    }
}
