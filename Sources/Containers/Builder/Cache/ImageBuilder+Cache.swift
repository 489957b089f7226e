package import Engine
import Platform

/// The build cache as a user of disk space.
extension ImageBuilder {
    /// Entries that were used more recently are never removed for space, because a build may be running.
    private static let minimumCacheAge: Duration = .seconds(3600)

    /// The entries of the cache for `GET /system/df`, the most recently used first.
    package func cacheUsage() async -> [EngineBuildCacheItem] {
        let items = (try? await runOnThread(named: "usage") { cache.items() }) ?? []
        return items.map { item in
            EngineBuildCacheItem(
                id: item.id, type: item.type, text: item.text, isShared: item.isShared, size: item.bytes,
                createdAt: item.createdAt, lastUsedAt: item.usedAt)
        }
    }

    /// Removes old entries, the least recently used first, until about so many bytes are free.
    ///
    /// - Returns: the bytes that were freed.
    package func shrinkCache(by bytes: Int64) async -> Int64 {
        let end = node.time.wall + (.zero - Self.minimumCacheAge)
        return (try? await runOnThread(named: "build-cache") { cache.shrink(by: bytes, unusedSince: end) }) ?? 0
    }
}
