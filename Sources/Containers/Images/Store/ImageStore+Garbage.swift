import CArchive
import CLinux
import Glibc
import Platform

/// Content that no image names is removed, except what is coming in.
extension ImageStore {
    /// The content that a collection removes.
    enum Garbage: Sendable {
        /// All that no image names.
        case all
        /// Content of removed images that no other image has. Also content that a failed pull left a day ago: until
        /// then the next attempt may need it.
        case dropped
    }

    private static let daySeconds = 86_400

    /// To be run once after a start, beside all else: unpacks the layers of images that an earlier version stored, and then removes what a
    /// crash left.
    public func maintain() async {
        for image in list() {
            do {
                _ = try await mountableLayers(of: image)
            } catch {
                log.error("an image cannot be unpacked", ["image": image.id, "error": "\(error)"])
            }
        }
        await collectGarbage(.all)
    }

    /// Removes all content that no image names and that is not coming in.
    public func removeUnnamedContent() async { await collectGarbage(.all) }

    func collectGarbage(_ garbage: Garbage) async {
        let former = sweeping
        // The next collection waits for this one, also if the caller is cancelled.
        let task = Task {
            await former?.value
            await sweep(garbage)
        }
        sweeping = task
        await task.value
    }

    private func sweep(_ garbage: Garbage) async {
        // Before the first wait: what is stored from now on is kept by the lease.
        let isAlone = content.leases.isIdle
        let lease = content.leases.begin(collecting: true)
        defer { content.leases.end(lease) }
        // What is dropped from now on is for the next collection: this one may have passed it.
        let dropped = dropped
        (vanishing, self.dropped) = (dropped, [])
        let (content, layers, coming, records) = (content, layers, content.leases.kept, Array(index.images.values))
        let held = index.held.values.flatMap(\.content)
        let now = time.wall
        do {
            let retired = try await runOnThread(named: "image-sweep") {
                var kept = coming.union(held.map { .blob($0) })
                for record in records {
                    let chain = LayerChain(record.layers).ids
                    kept.formUnion(record.content.map { .blob($0) })
                    kept.formUnion(chain.map { .layer($0) })
                    // Earlier versions named a layer by its own digest. It stays until the image is unpacked anew.
                    if !chain.allSatisfy(layers.contains) {
                        kept.formUnion(record.layers.map { .layer($0) })
                    }
                }
                let isGarbage = { (digest: ContentDigest, path: String) in
                    dropped.contains(digest) || Self.isGarbage(path, garbage, at: now)
                }
                for digest in try content.list()
                where !kept.contains(.blob(digest)) && isGarbage(digest, content.path(digest)) {
                    try content.remove(digest)
                }
                for id in try layers.list()
                where !kept.contains(.layer(id)) && isGarbage(id, layers.path(id) + "/size") {
                    try layers.remove(id)
                }
                return try layers.retired()
            }
            try await LayerRemoval(paths: retired).run()
            if isAlone, content.leases.isLatest(lease) { vanishing = [] }
        } catch {
            log.warning("cannot remove unused image content", ["error": String(describing: error)])
        }
        // Where somebody received content meanwhile, some may have been kept for nothing.
        self.dropped.formUnion(vanishing)
        vanishing = []
        file.keepReserve()
    }

    private static func isGarbage(_ path: String, _ garbage: Garbage, at now: Timestamp) -> Bool {
        if case .all = garbage { return true }
        var status = stat()
        return stat(path, &status) == 0 && status.st_mtim.tv_sec < Int(now.seconds) - daySeconds
    }

    // MARK: Sizes

    /// Bytes of each unpacked layer's files, under the layer's name together with all below it.
    public func layerSizes() async -> [ContentDigest: Int64] {
        let layers = layers
        return
            (try? await runOnThread(named: "image-sizes") {
                var sizes: [ContentDigest: Int64] = [:]
                for id in try layers.list() { sizes[id] = try? layers.size(id) }
                return sizes
            }) ?? [:]
    }
}
