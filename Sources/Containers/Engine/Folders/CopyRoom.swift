import CLinux
import Glibc
import Platform

/// Finds out whether the copy of a directory fits on the file system of its target, while the original is still in use.
enum CopyRoom {
    /// The longest time for measuring a directory. If that takes longer, the copy is attempted.
    static let measuringLimit: Duration = .seconds(20)
    /// `FICLONE` of ioctl_ficlone(2).
    private static let cloneRequest: UInt = 0x4004_9409
    /// `O_TMPFILE` of open(2).
    private static let temporaryFile: Int32 = 0o20_000_000 | O_DIRECTORY

    /// The free and the needed bytes if the copy does not fit; nil if it does, or if that is unknown.
    ///
    /// - Parameter target: need not exist yet.
    static func shortage(toCopy source: String, to target: String, loop: EventLoop) async throws
        -> (free: Int64, needed: Int64)?
    {
        guard let free = try await runOnThread(named: "volume", { limit(toCopy: source, to: target) }),
            let needed = await size(of: source, loop: loop), needed > free
        else { return nil }
        return (free, needed)
    }

    /// The free bytes of the target; nil if the size of the source does not matter. Blocks.
    private static func limit(toCopy source: String, to target: String) -> Int64? {
        var existing = target
        while !Files.exists(existing), existing.utf8.count > 1 { existing = Files.parent(of: existing) }
        var from = statvfs()
        var to = statvfs()
        // Some file systems report no size. A copy that has begun already takes a part of the space.
        guard statvfs(source, &from) == 0, statvfs(existing, &to) == 0, to.f_blocks > 0,
            !FolderContent.isBeingFilled(target)
        else { return nil }
        let free = Int64(clamping: to.f_bavail &* to.f_frsize)
        let used = Int64(clamping: (from.f_blocks &- from.f_bfree) &* from.f_frsize)
        return from.f_blocks > 0 && used <= free || sharesBlocks(source, existing) ? nil : free
    }

    /// Whether reflinks work from one directory to the other. The test uses files without names.
    private static func sharesBlocks(_ source: String, _ target: String) -> Bool {
        let flags = temporaryFile | O_RDWR | O_CLOEXEC
        let from = open(source, flags, 0o600)
        let to = open(target, flags, 0o600)
        defer { for file in [from, to] where file >= 0 { close(file) } }
        return from >= 0 && to >= 0
            && cl_ioctl_pointer(to, cloneRequest, UnsafeMutableRawPointer(bitPattern: Int(from))) == 0
    }

    /// The bytes of the content, without holes. `du` fails for files that are deleted meanwhile, and counts the others.
    static func size(of directory: String, loop: EventLoop) async -> Int64? {
        let arguments = ["--summarize", "--block-size=1", "--exclude=\(FolderContent.workPrefix)*"]
        guard var command = try? Program("du", package: "coreutils").command(arguments) else { return nil }
        command.workingDirectory = directory
        let output = try? await ChildProcess.run(command, timeout: measuringLimit, loop: loop)
        return output?.stdoutText.words.first.flatMap { Int64($0) }
    }
}
