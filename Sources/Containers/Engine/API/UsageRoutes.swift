public import Access
import DockerAPI
import HTTP
import Images
import Model
import Platform

/// How much disk the node's objects take, and the removal of those that nothing uses.
public struct UsageRoutes: Sendable {
    private static let types: Set<String> = ["container", "image", "volume", "build-cache"]

    private let node: NodeEngine
    private let buildCache: @Sendable () async -> [EngineBuildCacheItem]

    /// - Parameter buildCache: lists the cache of the node's image builder.
    package init(node: NodeEngine, buildCache: @escaping @Sendable () async -> [EngineBuildCacheItem]) {
        self.node = node
        self.buildCache = buildCache
    }

    /// Adds `/system/df` and the prune calls of containers and images to the API.
    public func register(in routes: inout APIRoutes) {
        routes.node.get("/system/df", .read(.cluster, .all)) { try await usage($0) }
        routes.node.change(.post, "/containers/prune", .write(.container, .all, reach: .never)) {
            try await pruneContainers($0)
        }
        routes.node.change(.post, "/images/prune", .write(.image, .all, reach: .never)) { try await pruneImages($0) }
    }

    // MARK: Usage

    private func usage(_ request: HTTPRequest) async throws -> HTTPResponse {
        let wanted = Set(request.query.values(of: "type"))
        if let unknown = wanted.subtracting(Self.types).first {
            throw HTTPError(.badRequest, "unknown object type: \(unknown.prefix(100))")
        }
        let has = { wanted.isEmpty || wanted.contains($0) }
        var result = EngineUsage()
        let records = await node.containers.list()
        if has("image") { try await addImages(to: &result, records) }
        if has("container") { result.containers = await containers(records) }
        if has("volume") { result.volumes = await volumes(records) }
        if has("build-cache") { result.buildCache = await buildCache() }
        return try .json(result)
    }

    private func addImages(to usage: inout EngineUsage, _ records: [ContainerRecord]) async throws {
        let images = await node.images.list()
        let sizes = await node.images.layerSizes()
        let bytes = { (layers: [ContentDigest]) in layers.reduce(Int64(0)) { $0 + (sizes[$1] ?? 0) } }
        var imagesOfLayer: [ContentDigest: Int] = [:]
        for layer in images.flatMap(\.layerIDs) { imagesOfLayer[layer, default: 0] += 1 }
        usage.layersSize = sizes.values.reduce(0, +)
        var inUse: Set<ContentDigest> = []
        usage.images = images.map { image in
            var shown = EngineImageSummary(image)
            shown.containers = records.count { $0.image == image.id }
            shown.size = bytes(image.layerIDs)
            shown.virtualSize = shown.size
            // Clients take for reclaimable what is left without the unshared part of each used image. So a layer of used images is
            // unshared in exactly one of them.
            let shared = image.layerIDs.filter { layer in
                shown.containers > 0 ? !inUse.insert(layer).inserted : imagesOfLayer[layer] ?? 0 > 1
            }
            shown.sharedSize = Int(bytes(shared))
            return shown
        }
    }

    private func containers(_ records: [ContainerRecord]) async -> [EngineContainerSummary] {
        let now = node.time.wall
        var result: [EngineContainerSummary] = []
        for record in records {
            var shown = EngineContainerSummary(record, now: now)
            let size = await node.containers.writtenBytes(record.id)
            shown.writtenSize = size
            shown.wholeSize = size + ((try? await node.images.image(named: record.image.description).size) ?? 0)
            result.append(shown)
        }
        return result
    }

    private func volumes(_ records: [ContainerRecord]) async -> [EngineVolume] {
        let store = node.containers.volumes
        var references: [String: Int] = [:]
        for record in records {
            for name in Set(record.specification.mounts.compactMap(\.volumeName)) { references[name, default: 0] += 1 }
        }
        var result: [EngineVolume] = []
        for volume in store.all where volume.isLocal {
            var shown = EngineVolume(volume, mountpoint: store.local.data(volume.name))
            shown.usage = .init(size: await store.size(volume) ?? -1, references: references[volume.name] ?? 0)
            result.append(shown)
        }
        return result
    }

    // MARK: Removal

    private func pruneContainers(_ request: HTTPRequest) async throws -> HTTPResponse {
        let filters = try PruneFilters(request, now: node.time.wall)
        var (deleted, reclaimed) = ([String](), Int64(0))
        for record in await node.containers.list() where !record.isAlive && record.state != .starting {
            guard filters.match(createdAt: record.createdAt, labels: record.specification.labels) else { continue }
            let size = await node.containers.writtenBytes(record.id)
            // Only the managers remove a task's container, which has its logs.
            guard record.isStandalone else {
                await node.containers.freeLayer(of: record.id)
                reclaimed += max(0, size - (await node.containers.writtenBytes(record.id)))
                continue
            }
            do {
                try await node.containers.remove(record.id)
            } catch let error as EngineError where error.code == .conflict || error.code == .notFound {
                // It was started or removed meanwhile.
                continue
            }
            deleted.append(record.id)
            reclaimed += size
        }
        return try .json(EnginePruned(key: "ContainersDeleted", deleted: deleted, reclaimed: reclaimed))
    }

    private func pruneImages(_ request: HTTPRequest) async throws -> HTTPResponse {
        let filters = try PruneFilters(request, besides: ["dangling"], now: node.time.wall)
        let onlyUntagged = try filters.filters.truth("dangling") ?? true
        let used = Set(await node.containers.list().flatMap(\.usedImages))
        let before = await node.images.layerSizes()
        var deleted: [[String: String]] = []
        for image in await node.images.list() where !used.contains(image.id) && (image.tags.isEmpty || !onlyUntagged) {
            let labels = image.configuration.execution?.labels ?? [:]
            guard filters.match(createdAt: image.createdAt, labels: labels), !node.isKept(image) else { continue }
            do {
                let removal = try await node.removeImage(
                    image.id.description, force: true, collects: false)
                deleted += removal.untagged.map { ["Untagged": $0] } + removal.deleted.map { ["Deleted": $0] }
            } catch let error as ImageError where error.code == .conflict || error.code == .notFound {
                continue
            }
        }
        await node.images.removeUnnamedContent()
        let after = await node.images.layerSizes()
        let reclaimed = before.filter { after[$0.key] == nil }.values.reduce(0, +)
        return try .json(EnginePruned(key: "ImagesDeleted", deleted: deleted, reclaimed: reclaimed))
    }
}

/// The answer to `GET /system/df`.
private struct EngineUsage: Encodable {
    var layersSize: Int64 = 0
    var images: [EngineImageSummary] = []
    var containers: [EngineContainerSummary] = []
    var volumes: [EngineVolume] = []
    var buildCache: [EngineBuildCacheItem] = []
    enum CodingKeys: String, CodingKey {
        case layersSize = "LayersSize"
        case images = "Images"
        case containers = "Containers"
        case volumes = "Volumes"
        case buildCache = "BuildCache"
    }
}

extension ContainerEngine {
    /// Bytes of the files that a container has written or changed.
    package nonisolated func writtenBytes(_ id: String) async -> Int64 {
        let upper = paths(id).upper
        return (try? await runOnThread(named: "size") { try TreeSize.bytes(of: upper) }) ?? 0
    }
}
