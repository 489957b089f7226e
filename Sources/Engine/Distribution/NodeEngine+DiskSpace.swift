import Glibc
import Platform

/// Free space on the disk that holds the data directory.
extension NodeEngine {
    private enum Reserve {
        /// The disk is nearly full if less than this share of it is free, and less than `bytes`.
        static let percent: Int64 = 15
        static let bytes: Int64 = 10 << 30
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
}
