import Glibc
public import Platform

/// Free space on the disk that holds images and the build cache.
extension NodeEngine {
    private enum Reserve {
        /// The disk is nearly full if less than this share of it is free, and less than `bytes`.
        static let percent: Int64 = 15
        static let bytes: Int64 = 10 << 30
        /// Build cache that was used since is never removed for space: a build may be running.
        static let cacheAge: Duration = .seconds(3600)
    }

    /// Bytes that must be freed so that the disk is no longer nearly full; 0 if it is not.
    public func missingSpace() async -> Int64 {
        let path = configuration.dataDirectory
        let missing = try? await runOnThread(named: "disk-space") { () -> Int64 in
            var volume = statvfs()
            guard statvfs(path, &volume) == 0 else { return 0 }
            let block = Int64(clamping: volume.f_frsize)
            return Self.missingSpace(
                free: Int64(clamping: volume.f_bavail) &* block, of: Int64(clamping: volume.f_blocks) &* block)
        }
        return missing ?? 0
    }

    static func missingSpace(free: Int64, of total: Int64) -> Int64 {
        max(0, min(total / 100 * Reserve.percent, Reserve.bytes) - max(0, free))
    }

    /// Removes old build cache, the least recently used first, until about so many bytes are free.
    ///
    /// - Returns: the bytes that were freed.
    public func shrinkBuildCache(by bytes: Int64, at now: Timestamp) async -> Int64 {
        let (cache, end) = (workplace.cache, now + (.zero - Reserve.cacheAge))
        return (try? await runOnThread(named: "build-cache") { cache.shrink(by: bytes, unusedSince: end) }) ?? 0
    }
}

extension BuildCache {
    /// Removes entries that were last used before `end`, the oldest first, until about so many bytes are free. Blocks.
    func shrink(by bytes: Int64, unusedSince end: Timestamp) -> Int64 {
        var (left, chosen) = (bytes, Set<String>())
        // A layer that an image shares frees nothing.
        for item in items().reversed() where left > 0 && item.bytes > 0 && !item.isShared && item.usedAt < end {
            chosen.insert(item.id)
            left -= item.bytes
        }
        return chosen.isEmpty ? 0 : remove { chosen.contains($0.id) }.bytes
    }
}
