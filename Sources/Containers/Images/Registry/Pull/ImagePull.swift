import FoundationEssentials
import Platform

/// Brings an image from a registry or another node into the store: chooses the platform, downloads what is missing, several
/// layers at once, and unpacks each while others still come.
public struct ImagePull: Sendable {
    let store: ImageStore
    let source: any ImageSource
    let downloads: SharedDownloads
    let reference: ImageReference
    let platform: ImagePlatform?
    var time: any TimeSource

    /// - Parameters:
    ///   - downloads: those of the whole node: two pulls of one image share them.
    ///   - platform: nil for what this machine runs.
    public init(
        _ reference: ImageReference, platform: ImagePlatform? = nil, from source: any ImageSource,
        into store: ImageStore, sharing downloads: SharedDownloads
    ) {
        self.reference = reference.withDefaultTag
        self.platform = platform
        self.source = source
        self.store = store
        time = store.time
        self.downloads = downloads
    }

    /// Returns the image once it can be run. What was downloaded completely stays for the next try if this one fails.
    ///
    /// - Parameter progress: is called from several threads, and must not block.
    /// - Throws: `ImageError`, or `CancellationError`; the image has no name then.
    public func run(progress: @escaping @Sendable (PullEvent) -> Void = { _ in }) async throws -> Image {
        try await store.receiving {
            let (digest, nestedLists, manifest) = try await findManifest()
            progress(.found(digest))
            let configuration = try await fetchConfiguration(manifest)
            let content = store.content
            let here = try await runOnThread(named: "pull") {
                _ = try content.write(manifest.bytes)
                return Set(manifest.layers.map(\.digest).filter(content.contains))
            }
            for layer in manifest.layers {
                progress(.layer(layer.digest, here.contains(layer.digest) ? .isHere : .waits))
            }
            try await fetchLayers(manifest, configuration, besides: here, progress)
            // As Docker has it: a name with a digest says which image is meant, and moves no tag.
            let names = reference.digest == nil ? [reference] : []
            return try await store.adopt(
                manifest: manifest.digest, as: names, from: reference.with(digest: digest), through: nestedLists)
        }
    }

    // MARK: Manifest and configuration

    /// The digest that the reference itself has, the nested lists that lead from there to the platform's manifest, and that manifest.
    private func findManifest() async throws -> (ContentDigest, [ContentDigest], StoredManifest) {
        let current = try await currentManifest()
        let found = if let current { current } else { try await fetch(reference) }
        guard let outer = try ManifestList(found, name: reference.description) else {
            return (found.digest, [], try manifest(found))
        }
        let fetchPart = { (part: ImageReference) async throws -> FetchedManifest in
            if current != nil, let digest = part.digest, let known = await stored(digest) { return known }
            return try await fetch(part)
        }
        let wanted = platform ?? .current
        let list = try await outer.flattened(for: [wanted], name: reference, fetch: fetchPart)
        guard let chosen = list.manifest(for: wanted) else {
            let others = String(list.platforms.joined(separator: ", ").prefix(500))
            throw ImageError(
                .notFound,
                "\(reference) has no variant for \(wanted)" + (others.isEmpty ? "" : ", only for \(others)")
            )
        }
        let variant = try await fetchPart(reference.with(digest: chosen.digest))
        let nested: [FetchedManifest] = list.nestedLists[chosen.digest] ?? []
        // Other nodes ask for the lists by their digests.
        let (content, lists) = (store.content, (current == nil ? [found] : []) + nested)
        try await runOnThread(named: "pull") { for list in lists { _ = try content.write(list.bytes) } }
        return (found.digest, nested.map(\.digest), try manifest(variant))
    }

    /// The manifest of an earlier pull from this repository, if the source confirms that the reference still names it.
    private func currentManifest() async throws -> FetchedManifest? {
        let pulled = await store.pulledManifests(of: reference)
        guard !pulled.isEmpty, let digest = try await source.digest(of: reference), pulled.contains(digest),
            reference.digest ?? digest == digest
        else { return nil }
        return await stored(digest)
    }

    /// Nil if the store's copy is missing or damaged.
    private func stored(_ digest: ContentDigest) async -> FetchedManifest? {
        let found = try? await HeldContent(of: store).manifest(reference.with(digest: digest))
        return found?.digest == digest ? found : nil
    }

    private func fetch(_ reference: ImageReference) async throws -> FetchedManifest {
        let found = try await source.manifest(reference)
        guard reference.digest == nil || reference.digest == found.digest else {
            throw ImageError(.corrupt, "the manifest of \(reference) arrived corrupted: its digest is \(found.digest)")
        }
        return found
    }

    private func manifest(_ fetched: FetchedManifest) throws -> StoredManifest {
        let manifest: StoredManifest
        do { manifest = try StoredManifest(fetched.bytes) } catch {
            throw ImageError(error.code, "\(reference) cannot be pulled", cause: error)
        }
        if let type = manifest.config.mediaType, !MediaType.configurations.contains(type) {
            throw ImageError(.unsupported, "\(reference) is not a container image, but \(type.prefix(100))")
        }
        return manifest
    }

    private func fetchConfiguration(_ manifest: StoredManifest) async throws -> ImageConfiguration {
        let blob = manifest.config
        guard blob.size <= store.limits.documentBytes else {
            throw ImageError(
                .tooLarge, "the configuration of \(reference) is larger than \(store.limits.documentBytes) bytes")
        }
        try await fetch(blob, "the configuration of \(reference)") { _ in }
        let (content, limit) = (store.content, store.limits.documentBytes)
        let configuration = try await runOnThread(named: "pull") {
            try ImageConfiguration(try content.read(blob.digest, limit: limit), of: blob.digest)
        }
        guard configuration.rootFileSystem.diffIDs.count == manifest.layers.count else {
            throw ImageError(
                .invalid,
                "\(reference) has \(manifest.layers.count) layers, but its configuration names \(configuration.rootFileSystem.diffIDs.count)"
            )
        }
        let actual = ImagePlatform(
            architecture: configuration.architecture, os: configuration.os, variant: configuration.variant)
        if let platform, !configuration.architecture.isEmpty, !actual.satisfies(platform) {
            throw ImageError(.notFound, "\(reference) is for \(actual), not for \(platform)")
        }
        return configuration
    }

    // MARK: Layers

    /// Downloads what is missing, and unpacks the layers in their order as soon as each is here.
    private func fetchLayers(
        _ manifest: StoredManifest, _ configuration: ImageConfiguration, besides here: Set<ContentDigest>,
        _ progress: @escaping @Sendable (PullEvent) -> Void
    ) async throws {
        let diffIDs = configuration.rootFileSystem.diffIDs
        let total = manifest.layers.count
        let damage = try await withThrowingTaskGroup(of: Step.self) { group in
            var ready = Set<Int>()
            for (number, layer) in manifest.layers.enumerated() {
                guard !here.contains(layer.digest) else {
                    ready.insert(number)
                    continue
                }
                group.addTask {
                    do {
                        try await fetch(layer, "layer \(number + 1) of \(total) of \(reference)") {
                            progress(.layer(layer.digest, $0))
                        }
                        return .isHere(number)
                    } catch let error as ImageError where error.code == .corrupt {
                        return .isDamaged(error)
                    }
                }
            }
            var next = 0
            var isUnpacking = false
            var damage: ImageError?
            while next < total {
                if !isUnpacking, damage == nil, ready.contains(next) {
                    isUnpacking = true
                    let (number, layer) = (next, manifest.layers[next])
                    group.addTask {
                        let isNew = !here.contains(layer.digest)
                        if isNew { progress(.layer(layer.digest, .unpacking)) }
                        try await store.unpack(layer: number, of: diffIDs, from: layer.digest)
                        if isNew { progress(.layer(layer.digest, .finished)) }
                        return .isUnpacked
                    }
                }
                switch try await group.next() {
                case .isHere(let number): ready.insert(number)
                case .isUnpacked: (next, isUnpacking) = (next + 1, false)
                // The others are still brought to their end: the next try needs only this one then.
                case .isDamaged(let error): damage = damage ?? error
                case nil: return damage
                }
            }
            return damage
        }
        if let damage { throw damage }
    }

    /// A finished step of one layer.
    private enum Step: Sendable {
        case isHere(Int)
        case isDamaged(ImageError)
        case isUnpacked
    }

    private func fetch(
        _ blob: ContentDescriptor, _ subject: String, report: @escaping SharedDownloads.Report
    ) async throws {
        let content = store.content
        // A damaged configuration is fetched again.
        if try await runOnThread(named: "pull", { content.isWhole(blob.digest) }) { return }
        let download = BlobDownload(blob: blob, subject: subject, source: source, content: content, time: time)
        try await downloads.get(blob.digest, report: report) { try await download.run($0) }
    }
}
