package import DockerAPI
package import Engine
package import HTTP
package import Images
package import Model
package import Platform
import Synchronization

/// This node's part in the sharing of images. It fetches what tasks need from other nodes, reports the node's images to the managers, and
/// keeps those that the leader lists.
package final class ClusterImages: Sendable {
    private enum Limits {
        /// How long an image is looked for that no node has: one that was stored a moment ago is not known of yet.
        static let search: Duration = .seconds(2)
        /// How long a leader is waited for that can be asked.
        static let leader: Duration = .seconds(60)
        static let pause: Duration = .milliseconds(250)
        /// Between two looks whether another node has pulled the image, in the end.
        static let longestPause: Duration = .seconds(2)
        /// Tries after content that arrived damaged; another node is asked for it then.
        static let repairs = 3
    }

    let engine: NodeEngine
    /// The other nodes.
    let nodes: ImageLinks
    /// Serves this node's images to other members of the cluster, on a worker's port.
    package let answer: HTTPHandler
    private let coming = ComingImages()
    private let listener = Listener()
    /// Pushed manifests have a queue of their own: a push waits for its copies.
    private let queues = Mutex<(services: KeptCopies, pushed: KeptCopies)?>(nil)
    let upkeep: ImageUpkeep
    /// The uploads to the cluster's registry that have begun on this node.
    let uploads: BlobUploads
    let log = Logger("images.cluster")

    var time: any TimeSource { engine.time }

    /// - Parameters:
    ///   - loop: runs the connections to other nodes.
    ///   - shrinkCache: removes about so many bytes of build cache when the disk is nearly full, and returns the bytes freed.
    package init(engine: NodeEngine, loop: EventLoop, shrinkCache: @escaping @Sendable (Int64) async -> Int64) {
        self.engine = engine
        uploads = BlobUploads(engine.images, time: engine.time)
        let nodes = ImageLinks(loop: loop)
        self.nodes = nodes
        answer = OwnImages(DistributionRoutes(images: engine.images), nodes: nodes, time: engine.time).respond
        let (events, listener) = (engine.containers.events, listener)
        let upkeep = ImageUpkeep(engine: engine, clock: engine.time, shrinkCache: shrinkCache, changed: listener.wake) {
            await nodes.hasLeader()
        }
        self.upkeep = upkeep
        // Lives as long as the process.
        Task { [weak self] in await upkeep.run { [weak self] in self?.copy($0) } }
        // Lives as long as the process. A reader that was too slow subscribes again.
        Task {
            while true {
                for await event in events.listen().following where event.type == "image" {
                    listener.wake()
                    if event.action == "pull" { upkeep.noteNewImage() }
                }
                listener.wake()
            }
        }
    }

    /// Connects to the cluster that the node has joined.
    ///
    /// - Parameters:
    ///   - dial: opens a stream to the image service of another node.
    ///   - leader: the leader; nil while the node is not registered with one.
    package func connect(
        dial: @escaping @Sendable (ManagerEndpoint) async throws -> any ByteStream,
        leader: @escaping @Sendable () async -> ManagerEndpoint?
    ) {
        nodes.connect(ImageLinks.Route(dial: dial, find: leader))
    }

    /// Returns once this node has the image of a task, and protects it from removal until the task has its container.
    package func provide(
        _ image: String, login: RegistryCredentials?, progress: @escaping @Sendable (String) -> Void
    ) async throws {
        // Before the image is looked for, and again for the time until the task has its container.
        upkeep.spare(image)
        // A daemon that starts resumes its tasks a moment before it has its way to the cluster.
        if await !has(image) {
            try await time.poll(every: .milliseconds(50), within: Limits.leader) { nodes.isConnected }
        }
        try await obtain(image, login: login, progress: progress)
        upkeep.spare(image)
    }

    /// Returns once this node has the image.
    func obtain(
        _ image: String, login: RegistryCredentials?, progress: @escaping @Sendable (String) -> Void
    ) async throws {
        if await has(image) { return }
        let reference = try ImageReference(image).withDefaultTag
        if try await unpackHeld(reference) { return }
        guard nodes.isConnected else { return }
        try await get(reference, searching: Limits.search, login?.meant(for: reference), progress)
    }

    /// Has this node pull an image that a service is to run and no node has, so that the others find it here: its registry is asked once, by
    /// whoever has the credentials.
    func pullSoon(_ reference: ImageReference, _ credentials: RegistryCredentials?) {
        // Ends with the image; whoever deploys does not wait for it.
        Task {
            do {
                if await has(reference.description) { return }
                if try await unpackHeld(reference) { return }
                if await isAnywhere(reference) { return }
                try await pull(reference, of: reference, credentials) { _ in }
            } catch {
                log.warning("the image of a service is not here yet", ["image": reference, "error": "\(error)"])
            }
        }
    }

    /// The error of a registry that is too busy to send an image which no node has. Docker Hub answers a `HEAD` beyond its limit of
    /// pulls, so only a download shows this.
    func downloadRefusal(of reference: ImageReference, _ credentials: RegistryCredentials?, within limit: Duration)
        async -> ImageError?
    {
        do {
            try await withTimeLimit(limit, on: time) { [self] in
                if await has(reference.description) { return }
                if await isAnywhere(reference) { return }
                _ = try await registries.answering(within: limit).describe(reference, credentials)
            }
            return nil
        } catch { return (error as? ImageError).flatMap { $0.isRegistryBusy ? $0 : nil } }
    }

    /// Whether another node has the image, or is pulling it.
    private func isAnywhere(_ reference: ImageReference) async -> Bool {
        do { _ = try await NodeImageSource(reference, through: nodes, time: time).manifest(reference) } catch {
            return error is ImageIsComing
        }
        return true
    }

    private func has(_ image: String) async -> Bool { (try? await engine.images.image(named: image)) != nil }

    /// From other nodes, or else from its registry.
    ///
    /// - Parameters:
    ///   - patience: how long the nodes are asked again if none has the image.
    ///   - login: for the registry.
    private func get(
        _ reference: ImageReference, searching patience: Duration, _ login: RegistryCredentials?,
        _ progress: @escaping @Sendable (String) -> Void
    ) async throws {
        // Under a tag it is kept only where the service has no digest: the tag may mean another image here.
        let wanted = reference.digest.map(reference.with(digest:)) ?? reference
        var begin = time.monotonic
        var repairs = 0
        var renewals = 0
        var pauses = Backoff(from: Limits.pause, to: Limits.longestPause)
        // It remembers which node has sent damaged content, and asks others.
        var source = NodeImageSource(wanted, through: nodes, time: time)
        while true {
            let attempt = time.monotonic
            do {
                let stored = try await fetch(wanted, from: source, progress)
                return engine.tell("pull", stored, name: reference.description)
            } catch is ImageIsComing {
                progress("waiting for another node that pulls the image")
                if await has(wanted.description) { return }
                _ = pauses.next()
            } catch let error as ImageError {
                // A long attempt has made progress, because a stalled one ends early. It restarts the wait.
                if time.monotonic - attempt > Limits.leader, renewals < Limits.repairs {
                    renewals += 1
                    begin = time.monotonic
                }
                let waited = time.monotonic - begin
                switch error.code {
                case .notFound where waited >= patience: return try await pull(wanted, of: reference, login, progress)
                case .notFound: break
                case .unavailable where waited < Limits.leader, .interrupted where waited < Limits.leader:
                    source = NodeImageSource(wanted, through: nodes, time: time)
                case .corrupt where repairs < Limits.repairs:
                    repairs += 1
                    log.warning("image content arrived damaged", ["image": reference, "error": "\(error)"])
                case .unavailable where wanted.digest != nil, .interrupted where wanted.digest != nil,
                    .corrupt where wanted.digest != nil:
                    // Nodes have it and do not send it. The digest says that the registry's is the same.
                    do { return try await pull(wanted, of: reference, login, progress) } catch {
                        try Task.checkCancellation()
                        log.info("the registry does not provide it either", ["image": reference, "error": "\(error)"])
                    }
                    throw error
                default: throw error
                }
            }
            try await time.pause(for: pauses.present)
        }
    }

    /// From its registry. The managers hear of it, so that other nodes wait for this one.
    ///
    /// - Parameter named: what users call it.
    private func pull(
        _ reference: ImageReference, of named: ImageReference, _ credentials: RegistryCredentials?,
        _ progress: @escaping @Sendable (String) -> Void
    ) async throws {
        if let digest = reference.digest {
            coming.add(digest.description)
            listener.wake()
        }
        defer {
            if let digest = reference.digest {
                coming.remove(digest.description)
                listener.wake()
            }
        }
        progress("pulling the image from \(reference.domain)")
        let reporter = FetchReporter(time: time, progress)
        do {
            _ = try await engine.images.recording(.pulled) {
                try await engine.pull(reference, credentials) { event in
                    reporter.take(event, sizes: [:]) {
                        "pulling the image from \(reference.domain), \($0.megabytes) MB"
                    }
                }
            }
        } catch let error as ImageError {
            throw ImageError(
                error.code,
                "No such image: \(PinnedImage(named.description).withoutManifest) on any node, and it cannot be pulled (\(error)). "
                    + "Run 'clusterctl image load' on one node to load it")
        }
    }

    /// Fetches those of the kept images that are missing.
    func copy(_ images: [ServiceImage]) {
        let (services, pushed) = queues.withLock { queues in
            let copy: KeptCopies.Copy = { [weak self] in await self?.copy($0) }
            let known = queues ?? (KeptCopies(copy), KeptCopies(copy))
            queues = known
            return known
        }
        services.replace(by: images.filter { $0.isPushed != true })
        pushed.replace(by: images.filter { $0.isPushed == true })
    }

    // MARK: Names

    /// An image of this node; nil if it has none of that name or ID, or has only copied the name from another node.
    func image(named name: String) async -> HeldImage? {
        if let reference = try? ImageReference(name), await engine.images.hasCopiedTag(reference) { return nil }
        guard let image = try? await engine.images.image(named: name) else { return nil }
        return try? await held(image)
    }

    /// Description of an image of this node, as another node would read it.
    func describe(_ name: String) async throws -> Registries.Description { try await engine.images.describe(name) }

    package var registries: Registries { engine.registries }

    private func fetch(
        _ reference: ImageReference, from source: NodeImageSource, _ progress: @escaping @Sendable (String) -> Void
    ) async throws -> Image {
        let reporter = FetchReporter(time: time, progress)
        let pull = ImagePull(reference, from: source, into: engine.images, sharing: engine.registries.downloads)
        return try await engine.images.recording(.copied) {
            try await pull.run { event in
                let sizes = source.layerSizes
                reporter.take(event, sizes: sizes) { $0.words(sizes: sizes) }
            }
        }
    }

    // MARK: Reports to managers

    /// All images of this node, and the digests of those that it is pulling from registries.
    package func held() async -> (images: [HeldImage], coming: [String]) {
        var images: [HeldImage] = []
        for image in await engine.images.list() {
            do { images.append(try await held(image)) } catch {
                log.warning("an image cannot be offered to other nodes", ["image": image.id, "error": "\(error)"])
            }
        }
        // What is kept for the cluster's registry; an image that runs here may be the same.
        var places = Dictionary(images.enumerated().map { ($1.digest, $0) }) { first, _ in first }
        for manifest in await engine.images.heldManifests {
            let digest = manifest.digest.description
            let place = places[digest] ?? images.count
            if place == images.count {
                places[digest] = place
                images.append(
                    HeldImage(
                        digest: digest, id: (manifest.image ?? manifest.digest).description, names: [],
                        size: manifest.size, storedAt: manifest.heldAt))
            }
            images[place].manifests = manifest.manifests.map(\.description)
        }
        return (images, coming.all)
    }

    private func held(_ image: Image) async throws -> HeldImage {
        let provenance = image.provenance
        // A copied tag may be outdated, so other nodes must not take their meaning of the name from it.
        let names = image.tags.filter { !provenance.copiedTags.contains($0) }
        var held = HeldImage(
            digest: try await engine.images.manifest(of: image.id.description).digest.description,
            origins: image.repoDigests, id: image.id.description, names: names, size: image.size,
            storedAt: image.loadedAt)
        held.nestedLists = image.nestedLists?.map(\.description)
        held.taggedAt = names.isEmpty ? nil : provenance.taggedAt.filter { names.contains($0.key) }
        held.serviceNames = provenance.serviceNames.isEmpty ? nil : provenance.serviceNames
        held.isCopy = provenance.isCopy ? true : nil
        return held
    }

    /// Wakes the listener from now on when images come or go.
    package func report(to listener: Signal) {
        self.listener.set(listener)
        // Only a node that shares its images takes those of others.
        engine.findImages(on: ClusterNames(nodes: nodes, time: time))
    }

    /// Triggers a new report of this node's images to the managers.
    func changed() { listener.wake() }
}

/// Digests of images that this node gets from registries.
private final class ComingImages: Sendable {
    private let digests = Mutex<[String]>([])

    func add(_ digest: String) { digests.withLock { $0.append(digest) } }
    func remove(_ digest: String) {
        digests.withLock { digests in
            if let place = digests.firstIndex(of: digest) { digests.remove(at: place) }
        }
    }
    var all: [String] { Set(digests.withLock { $0 }).sorted() }
}

/// The signal to wake when images change.
private final class Listener: Sendable {
    private let signal = Mutex<Signal?>(nil)

    func set(_ signal: Signal) { self.signal.withLock { $0 = signal } }
    func wake() { signal.withLock { $0 }?.wake() }
}
