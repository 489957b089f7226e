import Glibc
import Platform

/// The result of one check of the disk that holds the data directory.
package struct DiskReading: Sendable, Equatable {
    private static let fileName = "disk-check"
    private static let blockBytes = 4096

    /// Bytes; nil if they are unknown.
    package var space: Supply?
    var inodes: Supply?
    var failure: SystemError?
    /// How long a durable write took; nil if none was tried, or it failed.
    var writeTime: Duration?

    /// Reads the free space and the free inodes, without touching a file. Blocks.
    package static func sizes(of directory: String) -> DiskReading {
        var volume = statvfs()
        guard statvfs(directory, &volume) == 0 else { return DiskReading() }
        let block = UInt64(volume.f_frsize)
        return DiskReading(
            space: Supply(free: UInt64(volume.f_bavail) &* block, total: UInt64(volume.f_blocks) &* block),
            inodes: Supply(free: UInt64(volume.f_favail), total: UInt64(volume.f_files)))
    }

    /// Also reads one block from the device, or writes one. Blocks for as long as the disk hangs.
    static func check(_ directory: String, isWriting: Bool, time: any TimeSource) -> DiskReading {
        var reading = sizes(of: directory)
        let path = "\(directory)/\(fileName)"
        do throws(SystemError) {
            // After an error, recent kernels make ext4 refuse this, while statvfs still calls it writable.
            let file = try Files.open(path, O_RDWR | O_CREAT, mode: 0o600)
            if isWriting {
                let start = time.monotonic
                try Files.write(file.rawValue, [UInt8](repeating: 1, count: blockBytes), path)
                try checked(fdatasync(file.rawValue), "fdatasync", path)
                reading.writeTime = time.monotonic - start
            } else {
                // An empty write changes nothing, but waits while the file system is frozen.
                try checked(write(file.rawValue, "", 0), "write", path)
                _ = posix_fadvise(file.rawValue, 0, 0, POSIX_FADV_DONTNEED)
                _ = try Files.read(file.rawValue, upTo: blockBytes, path)
            }
        } catch { reading.failure = error }
        return reading
    }
}
