import CLinux
import Engine
import Glibc
import Platform

/// The file system that a folder is on.
struct FileSystem: Sendable {
    /// What volumes leave free on the host's disk, so that the daemon can go on writing.
    static let reserve: Int64 = 256 << 20

    /// The values of `f_type` in statfs(2).
    enum Kind: Int {
        case btrfs = 0x9123_683E
        case fuse = 0x6573_5546
    }

    let path: String

    /// Nil for other file systems, and for one that does not answer.
    var kind: Kind? {
        var status = statfs()
        return statfs(path, &status) == 0 ? Kind(rawValue: Int(status.f_type)) : nil
    }

    /// Its free bytes, and all of them.
    func room() throws(SystemError) -> (free: Int64, total: Int64) {
        var status = statvfs()
        try checked(statvfs(path, &status), "statvfs", path)
        return (Int64(status.f_bavail * status.f_frsize), Int64(status.f_blocks * status.f_frsize))
    }

    /// Refuses to fill it with so many bytes.
    func requireRoom(for bytes: Int64) throws {
        let (free, needed) = (try room().free, bytes + Self.reserve)
        guard free < needed else { return }
        throw EngineError(.invalid, "the disk has \(free >> 20) MiB free, and \(needed >> 20) MiB are needed")
    }

    /// Gives two paths each other's file or folder, in one step.
    static func exchange(_ one: String, _ other: String) throws(SystemError) {
        // 2 is RENAME_EXCHANGE.
        try checked(cl_renameat2(AT_FDCWD, one, AT_FDCWD, other, 2), "renameat2", other)
    }

    /// Returns once all that was written to it is on the disk.
    func sync() async throws {
        try await runOnThread(named: "volume-sync") {
            let folder = try Files.open(path, O_RDONLY | O_DIRECTORY)
            try checked(cl_syncfs(folder.rawValue), "syncfs", path)
        }
    }
}
