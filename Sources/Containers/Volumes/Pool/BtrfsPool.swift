import CLinux
import Engine
import Glibc
import Platform

/// The btrfs file system with the node's volumes of the driver `martlet`: that of the data folder, or one in a file that grows.
actor BtrfsPool {
    private enum Limits {
        /// A pool with less free room counts as full.
        static let leastFree: Int64 = 128 << 20
        /// The first metadata chunk of `mkfs.btrfs` ends at this logical address.
        static let firstChunksEnd = 13 << 20
    }

    nonisolated let directory: String
    private nonisolated var file: String { directory + ".img" }
    private let dataDirectory: String
    private let loop: EventLoop
    private let turn = Gate(width: 1)
    private var isOpen = false
    /// Whether the pool had almost no room left after the last attempt to grow it.
    private(set) var isFull = false

    init(dataDirectory: String, loop: EventLoop) {
        directory = dataDirectory + "/pool"
        self.dataDirectory = dataDirectory
        self.loop = loop
    }

    /// Whether the node has ever had such a volume.
    nonisolated var exists: Bool { Files.exists(directory) || Files.exists(file) }

    /// Makes `directory` usable, and creates the pool if there is none.
    func open() async throws {
        if isOpen { return }
        await turn.enter()
        defer { turn.leave() }
        try Program.btrfs.require()
        try Files.createDirectories(directory, mode: 0o700)
        if FileSystem(path: directory).kind != .btrfs || Files.exists(file) && !Mounts.isMountPoint(directory) {
            if !Files.exists(file) { try await createFile() }
            try await mountFile()
        }
        isOpen = true
    }

    private func createFile() async throws {
        let new = file + ".new"
        try Files.unlink(new)
        try await allocate(new, bytes: PoolGrowth.overhead)
        // Without -K it would discard the file's blocks, and a full disk would cause I/O errors inside the pool.
        try await Program.mkfs.run("-q", "-K", "-m", "single", "--", new, loop: loop)
        try Files.rename(new, to: file)
        try Files.syncDirectory(dataDirectory)
    }

    private func mountFile() async throws {
        // A second device for a file that is still in use would destroy the file system.
        let device = try await Program.losetup.run("--find", "--show", "--nooverlap", "--", file, loop: loop)
        // Saves a second cache of the data. Not every file system can do it.
        _ = try? await Program.losetup.run("--direct-io=on", device, loop: loop)
        try await Program.mount.run("-t", "btrfs", "-o", "noatime,nodiscard", "--", device, directory, loop: loop)
        // The device goes with its last user.
        try await Program.losetup.run("--detach", device, loop: loop)
        chmod(directory, 0o700)
        // mkfs.btrfs gives metadata 8 MiB. Once data has taken all other chunks, as after a refused fallocate, no volume could be written
        // or even emptied. This replaces that chunk by one of the usual size, and does nothing the next time.
        _ = try? await Program.btrfs.run(
            "balance", "start", "-mvrange=0..\(Limits.firstChunksEnd)", directory, loop: loop)
    }

    /// Grows the pool until it can hold so many bytes in all, and has room for so many more. It adds a margin if the disk allows.
    func grow(toHold reserved: Int64, adding coming: Int64 = 0) async throws {
        await turn.enter()
        defer {
            isFull = ((try? FileSystem(path: directory).room().free) ?? .max) < Limits.leastFree
            turn.leave()
        }
        guard Files.exists(file) else { return try FileSystem(path: directory).requireRoom(for: coming) }
        let (free, total) = try FileSystem(path: directory).room()
        // The size is rounded up to a MiB below.
        let spare = try FileSystem(path: dataDirectory).room().free - FileSystem.reserve - (2 << 20)
        let growth = PoolGrowth(
            total: total, free: free, unallocated: (try? unallocated()) ?? free,
            spare: max(0, spare) + max(0, Int64(try Files.size(file)) - total))
        guard let wanted = growth.size(toHold: reserved, adding: coming) else { return }
        try await allocate(file, bytes: (wanted >> 20 + 1) << 20)
        let device = try await Program.losetup.run("--noheadings", "--output=NAME", "--associated", file, loop: loop)
        try await Program.losetup.run("--set-capacity", device, loop: loop)
        try await Program.btrfs.run("-q", "filesystem", "resize", "max", directory, loop: loop)
    }

    /// Reads `bytes_used` and `total_bytes` of device 1 with BTRFS_IOC_DEV_INFO (linux/btrfs.h).
    private func unallocated() throws -> Int64 {
        let pool = try Files.open(directory, O_RDONLY | O_DIRECTORY)
        var words = [Int64](repeating: 0, count: 512)
        words[0] = 1
        try checked(cl_ioctl_pointer(pool.rawValue, 0xD000_941E, &words), "ioctl", directory)
        return words[4] - words[3]
    }

    private func allocate(_ path: String, bytes: Int64) async throws {
        let present = Int64((try? Files.size(path)) ?? 0)
        guard present < bytes else { return }
        try FileSystem(path: dataDirectory).requireRoom(for: bytes - present)
        try await runOnThread(named: "volume-pool") {
            let file = try Files.open(path, O_WRONLY | O_CREAT, mode: 0o600)
            let status = posix_fallocate(file.rawValue, off_t(present), off_t(bytes - present))
            guard status == 0 else { throw SystemError(errno: status, call: "posix_fallocate", subject: path) }
            try checked(fsync(file.rawValue), "fsync", path)
        }
    }
}
