import Glibc
import Platform

/// The free space that a node keeps on the disk of its images and build cache.
enum DiskReserve {
    /// The disk is nearly full if less than this share of it is free, and less than `bytes`.
    private static let percent: Int64 = 15
    private static let bytes: Int64 = 10 << 30

    /// Bytes that must be freed so that the disk of a path is no longer nearly full; 0 if it is not.
    static func missingSpace(at path: String) async -> Int64 {
        let missing = try? await runOnThread(named: "disk-space") { () -> Int64 in
            var volume = statvfs()
            guard statvfs(path, &volume) == 0 else { return 0 }
            let block = Int64(clamping: volume.f_frsize)
            return missingSpace(
                free: Int64(clamping: volume.f_bavail) &* block, of: Int64(clamping: volume.f_blocks) &* block)
        }
        return missing ?? 0
    }

    static func missingSpace(free: Int64, of total: Int64) -> Int64 {
        max(0, min(total / 100 * percent, bytes) - max(0, free))
    }
}
