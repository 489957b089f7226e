import Glibc
public import Platform

/// The node's images: content, unpacked layers, names.
public actor ImageStore {
    /// Limits of images on this node.
    public struct Limits: Sendable {
        var archive = ImageArchive.Limits()
        var layer = LayerExtractor.Limits()
        /// Layers of one image: as many as overlayfs stacks.
        var layers = 500
        /// Bytes of a configuration.
        var documentBytes = 4 << 20

        public init() {}

        /// Bytes an image archive or one layer may unpack to.
        public var bytes: Int64 {
            get { archive.bytes }
            set {
                archive.bytes = newValue
                layer.bytes = newValue
            }
        }
    }

    /// Where blobs lie.
    public nonisolated let content: ContentStore
    nonisolated let layers: LayerStore
    nonisolated let limits: Limits
    nonisolated let time: any TimeSource
    let log = Logger("images")
    let file: ImageIndexFile
    private(set) var index: ImageIndex
    /// Lets one change of the list through after the other.
    private let changes = Gate(width: 1)
    /// Images that are being removed: no container may begin to use them.
    var leaving: Set<ContentDigest> = []
    private var configurations: [ContentDigest: ImageConfiguration] = [:]
    /// Images that steps of builds run in: see `makeUnlisted`.
    var unlisted: [ContentDigest: Image] = [:]
    /// Layers that are being unpacked: who needs the same one waits for it.
    var unpacking: [ContentDigest: Task<Int64, any Error>] = [:]
    /// Content of removed images, until all of it that no other image has is gone.
    var dropped: Set<ContentDigest> = []
    /// The part of it that a collection removes right now.
    var vanishing: Set<ContentDigest> = []
    /// The last collection of garbage; the next one waits for it.
    var sweeping: Task<Void, Never>?

    /// Opens or makes the store in `directory`. Blocks; do it at start, and run `maintain` then.
    public init(directory: String, limits: Limits = Limits(), time: any TimeSource) throws {
        let leases = ContentLeases(time: time)
        content = try ContentStore(directory: directory, leases: leases)
        layers = try LayerStore(directory: directory + "/layers", limits: limits.layer, leases: leases)
        self.limits = limits
        self.time = time
        file = ImageIndexFile(directory: directory)
        index = try file.read()
        for record in index.images.values {
            guard let bytes = try? content.read(record.id, limit: limits.documentBytes),
                let configuration = try? ImageConfiguration(bytes, of: record.id)
            else { continue }
            configurations[record.id] = configuration
        }
    }

    /// Where uploads are kept until they are loaded: on the disk that the images are on, emptied at start.
    public nonisolated var uploadDirectory: String { content.incoming }
    /// Bytes that an upload may have.
    public nonisolated var uploadLimit: Int64 { limits.bytes }

    /// All images, newest first.
    public func list() -> [Image] {
        let names = Dictionary(grouping: index.tags.keys) { index.tags[$0] }
        return index.images.values.compactMap { image($0, names[$0.id] ?? []) }.sorted { left, right in
            left.loadedAt == right.loadedAt ? left.id < right.id : left.loadedAt > right.loadedAt
        }
    }

    /// The image that a name, an id or a unique prefix of an id means.
    public func image(named name: String) throws -> Image {
        if !unlisted.isEmpty, let id = ContentDigest(name), let image = unlisted[id] { return image }
        let id = try resolve(name)
        guard !leaving.contains(id), let image = index.images[id].flatMap({ image($0) }) else {
            throw Self.missing(name)
        }
        return image
    }

    /// Runs `body` while nothing that comes in is collected, so that it stays until an image names it. May run many times at once, also
    /// while images are pruned. If it fails, what came in stays for the next attempt, unless the disk was full.
    public func receiving<T>(_ body: () async throws -> T) async throws -> T {
        let lease = content.leases.begin()
        let result: Result<T, any Error>
        do { result = .success(try await body()) } catch {
            result = .failure(error)
            // Without room for the rest, what came in would only keep the disk full.
            if ImageError.isDiskFull(error) { dropped.formUnion(content.leases.content(since: lease)) }
        }
        content.leases.end(lease)
        // A removal meanwhile may have left what this one could have needed. Nobody waits for the disk.
        if !dropped.isEmpty || !vanishing.isEmpty { Task { await collectGarbage(.dropped) } }
        return try result.get()
    }

    func image(_ record: ImageRecord) -> Image? {
        image(record, index.tags.filter { $0.value == record.id }.map(\.key))
    }

    private func image(_ record: ImageRecord, _ tags: [String]) -> Image? {
        guard let configuration = configurations[record.id] else { return nil }
        return Image(
            id: record.id, configuration: configuration, layers: record.layers, size: record.size,
            loadedAt: record.loadedAt, tags: tags.compactMap { try? ImageReference($0).description }.sorted(),
            repoDigests: (record.origins ?? []).compactMap { try? ImageReference($0).description }.sorted(),
            manifests: record.manifests, nestedLists: record.nestedLists,
            provenance: record.provenance ?? ImageProvenance())
    }

    /// Changes the list of images, one change after the other. The changed list counts as soon as it is durable. Readers do not wait for
    /// the disk: they have the former one until then.
    func change<T>(
        adding configuration: ImageConfiguration? = nil, of id: ContentDigest? = nil,
        _ body: (inout ImageIndex) throws -> T
    ) async throws -> T {
        await changes.enter()
        defer { changes.leave() }
        var changed = index
        let result = try body(&changed)
        let (file, next) = (file, changed)
        try await Self.onThread("the list of images cannot be written") { try file.write(next) }
        index = next
        if let id { configurations[id] = configuration }
        configurations = configurations.filter { next.images[$0.key] != nil }
        return result
    }

    /// Runs blocking work on a thread; what the system refuses becomes an error that users understand.
    static func onThread<T: Sendable>(
        _ purpose: String, _ body: @escaping @Sendable () throws -> T
    ) async throws -> T {
        do {
            return try await runOnThread(named: "images", body)
        } catch {
            throw ImageError(wrapping: error, purpose)
        }
    }
}
