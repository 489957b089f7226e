import DockerAPI
import Engine
import Images
import Model
import Platform
import Synchronization

/// Follows the leader's list of images to keep: stores it, and removes old images. Frees space when the disk is nearly full.
final class ImageUpkeep: Sendable {
    private enum Limits {
        /// Between two looks at the disk, and between two tries of a copy that has failed.
        static let interval: Duration = .seconds(60)
        /// How long pushed content stays of which the managers say nothing: a push may not be complete.
        static let pushGrace: Duration = .seconds(600)
    }

    private struct State {
        /// Nil until a leader has sent it.
        var kept: [ServiceImage]?
        var retention = ImageRetention()
    }

    private let engine: NodeEngine
    private let clock: any TimeSource
    private let shrinkCache: @Sendable (Int64) async -> Int64
    private let changed: @Sendable () -> Void
    private let hasLeader: @Sendable () async -> Bool
    private let state = Mutex(State())
    private let signal = Signal()
    private let log = Logger("images.upkeep")

    /// - Parameters:
    ///   - shrinkCache: removes about so many bytes of build cache, and returns the bytes that it has freed.
    ///   - changed: called when the managers need a new report.
    ///   - hasLeader: whether a leader has this node registered.
    init(
        engine: NodeEngine, clock: any TimeSource,
        shrinkCache: @escaping @Sendable (Int64) async -> Int64, changed: @escaping @Sendable () -> Void,
        hasLeader: @escaping @Sendable () async -> Bool
    ) {
        self.engine = engine
        self.clock = clock
        self.shrinkCache = shrinkCache
        self.changed = changed
        self.hasLeader = hasLeader
    }

    /// Takes a new list from the leader.
    func keep(_ images: [ServiceImage]) {
        state.withLock { state in
            state.kept = images
            state.retention.noteList(images, at: clock.wall)
        }
        signal.wake()
    }

    /// An image has arrived: it takes space, and the list may already name it.
    func noteNewImage() { signal.wake() }

    /// Protects the image of a task until the leader's list can be expected to have it.
    func spare(_ image: String) {
        guard let digest = PinnedImage(image).digest else { return }
        state.withLock { $0.retention.noteTask(needing: digest, at: clock.wall) }
    }

    /// Runs until it is cancelled.
    ///
    /// - Parameter copy: called now and then to fetch the kept images that are still missing, or that a user has removed.
    func run(copy: @escaping @Sendable ([ServiceImage]) -> Void) async {
        var nextCopy = clock.monotonic + Limits.interval
        await ControlLoop(to: "remove old images", on: clock, wokenBy: signal).run {
            if clock.monotonic >= nextCopy {
                nextCopy = clock.monotonic + Limits.interval
                if await hasLeader(), let kept = state.withLock({ $0.kept }) { copy(kept) }
            }
            await tidy()
            return nextCopy - clock.monotonic
        }
    }

    /// One round of the work.
    func tidy() async {
        var spare: [Image] = []
        if let kept = state.withLock({ $0.kept }) {
            // Removals come first, because they also work on a full disk.
            if await hasLeader() { spare = await removeOldImages() }
            do { try await store(kept) } catch {
                log.warning("cannot note which images services use", ["error": "\(error)"])
            }
        }
        for image in spare {
            guard await missingSpace() > 0 else { return }
            await remove(image)
        }
        guard case let missing = await missingSpace(), missing > 0 else { return }
        let freed = await shrinkCache(missing)
        if freed > 0 { log.info("old build cache removed, because the disk is nearly full", ["bytes": freed]) }
    }

    /// Bytes that must be freed on the disk of the data directory.
    func missingSpace() async -> Int64 { await DiskReserve.missingSpace(at: engine.configuration.dataDirectory) }

    /// Writes the list to disk, and releases the pushed content that is not in it.
    private func store(_ kept: [ServiceImage]) async throws {
        let (list, end) = (engine.keptImages, clock.wall + (.zero - Limits.pushGrace))
        // A service may still run a manifest that was deleted from the registry, or a part of it.
        let released = try await engine.images.release { held in
            held.heldAt < end && !list.contains(held.digest) && !held.manifests.contains(where: list.contains)
        }
        if released { changed() }
        try await runOnThread(named: "images") { try list.save() }
        var uses: [ContentDigest: [(name: String, naming: ImageNaming?)]] = [:]
        for image in kept where image.isPushed != true {
            if let digest = ContentDigest(image.digest) { uses[digest, default: []].append((image.name, image.naming)) }
        }
        let pulled = Set(kept.filter { $0.isPulled == true }.compactMap { ContentDigest($0.digest) })
        if try await engine.images.recordServices(uses, pulled: pulled) { changed() }
    }

    /// - Returns: the images that may be removed to free space, the oldest first.
    private func removeOldImages() async -> [Image] {
        let used = Set(await engine.containers.list().flatMap(\.usedImages))
        let unused = await engine.images.list().reversed().filter { !used.contains($0.id) && !engine.isKept($0) }
        state.withLock { $0.retention.noteUnused(unused.map(\.id), at: clock.wall) }
        for image in unused where verdict(on: image) == .remove { await remove(image) }
        return unused.filter { verdict(on: $0) == .removeIfDiskIsFull }
    }

    private func verdict(on image: Image) -> ImageRetention.Verdict {
        engine.isKept(image) ? .keep : state.withLock { $0.retention.verdict(on: image, at: clock.wall) }
    }

    private func remove(_ image: Image) async {
        // Earlier removals took time, in which the image may have got a name or a task.
        guard let present = try? await engine.images.image(named: image.id.description), verdict(on: present) != .keep
        else { return }
        do {
            _ = try await engine.removeImage(image.id.description, force: true)
            log.info("old image removed", ["image": image.id])
        } catch {
            log.info("an old image cannot be removed", ["image": image.id, "error": "\(error)"])
        }
    }
}
