import CLinux
import Engine
import Glibc
import Platform

/// A program of the host that does work on volumes.
struct Tool: Sendable {
    static let btrfs = Tool(name: "btrfs", package: "btrfs-progs")
    static let mkfs = Tool(name: "mkfs.btrfs", package: "btrfs-progs")
    static let rsync = Tool(name: "rsync", package: "rsync")
    static let glusterfs = Tool(name: "glusterfs", package: "glusterfs-client")
    static let restic = Tool(name: "restic", package: "restic")
    static let ssh = Tool(name: "ssh", package: "openssh-client")
    static let losetup = Tool(name: "losetup", package: "mount")
    static let mount = Tool(name: "mount", package: "mount")
    static let findmnt = Tool(name: "findmnt", package: "util-linux")
    static let find = Tool(name: "find", package: "findutils")
    static let rm = Tool(name: "rm", package: "coreutils")
    static let du = Tool(name: "du", package: "coreutils")

    /// Some tools read every file of a volume, and transfers have a limit on silence instead.
    static let longestRun: Duration = .seconds(30 * 86_400)
    private static let searchPath = "/usr/sbin:/usr/bin:/sbin:/bin"

    let name: String
    /// The Debian package that has it.
    let package: String

    /// Nil if it is not installed.
    var path: String? {
        (try? ChildProcess.find(name))
            ?? Self.searchPath.split(byte: ":").lazy.map { "\($0)/\(name)" }.first(where: Files.exists)
    }

    func command(_ arguments: [String]) throws(EngineError) -> ChildProcess.Command {
        guard let path else {
            throw EngineError(.unsupported, "\(name) is not installed. Run 'apt install \(package)'")
        }
        var command = ChildProcess.Command(path, arguments, environment: ["PATH": Self.searchPath, "LC_ALL": "C"])
        command.isSessionLeader = true
        return command
    }

    /// Runs it to its end, and returns its output.
    @discardableResult
    func run(_ arguments: String..., loop: EventLoop) async throws -> String { try await run(arguments, loop: loop) }

    @discardableResult
    func run(_ arguments: [String], loop: EventLoop) async throws -> String {
        let output = try await ChildProcess.run(try command(arguments), timeout: Self.longestRun, loop: loop)
        guard output.status.isSuccess else { throw failure(output) }
        return output.stdoutText.trimmed
    }

    func failure(_ output: ChildProcess.Output) -> EngineError {
        let text = output.stderrText
        guard text.cut(bytes: "No space left on device").after == nil else {
            return EngineError(.invalid, "\(name) has failed, because the disk is full")
        }
        let reason = text.lines.first { !$0.isEmpty && !$0.hasPrefix("Chroot to") }
        return EngineError(.runtime, "\(name) has failed: \(reason.map { "\($0.prefix(300))" } ?? "\(output.status)")")
    }
}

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
