import Glibc
import Platform

/// The files of a folder that have changed since its file system was synced.
struct ChangedFiles {
    /// What a later walk through the folder needs to tell which files are still the same.
    struct Mark: Sendable {
        /// File systems take times from a clock that is some milliseconds behind, and some keep only seconds.
        private static let slackSeconds: Int64 = 2

        /// Inodes that have changed in this second or later count as changed.
        let second: Int64
        /// See `key(ofDirectory:at:)`.
        var directories: Set<[UInt8]> = []

        init(since sync: Timestamp) { second = sync.seconds - Self.slackSeconds }

        /// Whether a file has changed after this mark.
        func precedes(_ status: stat) -> Bool { Int64(status.st_ctim.tv_sec) >= second }

        /// Whether a directory may have been renamed after this mark, even if it is back at its path. That changes its inode and not its list.
        func precedes(renameOf status: stat) -> Bool { precedes(status) && Int64(status.st_mtim.tv_sec) < second }

        /// Identifies a directory at its path below the folder.
        static func key(ofDirectory inode: ino_t, at path: [[UInt8]]) -> [UInt8] {
            Array("\(inode) ".utf8) + path.joined(separator: [UInt8(ascii: "/")])
        }
    }

    /// The limit on the list of directories. The files in those beyond it count as changed.
    private static let listBytes = 256 << 20

    private let folder: String
    private let loop: EventLoop
    private(set) var mark: Mark

    private var search: [String] { [folder, "-newerct", "@\(mark.second)"] }

    init(in folder: String, since sync: Timestamp, loop: EventLoop) {
        self.folder = folder
        self.loop = loop
        mark = Mark(since: sync)
    }

    /// Adds the present directories to `mark`. Those that are deleted meanwhile make `find` fail, and do not matter.
    mutating func listDirectories() async throws {
        let command = try Program.find.command([folder, "-type", "d", "-printf", #"%i %P\0"#])
        let output = try await ChildProcess.run(
            command, timeout: Program.longestRun, outputLimit: Self.listBytes, loop: loop)
        let keys = output.stdout.split(separator: 0, omittingEmptySubsequences: false).dropLast()
        mark.directories = Set(keys.map(Array.init))
    }

    /// True also if the search has failed, as it does when files are deleted meanwhile.
    func exist() async throws -> Bool {
        let found = try? await Program.find.run(search + ["-print", "-quit"], loop: loop)
        try Task.checkCancellation()
        return found != ""
    }

    /// Has restic read them again, and notice their next change. A write to a mapped page that is dirty already changes no time of
    /// its file. So this renews the time of the inode by an empty `chmod`, and writes the pages out.
    func renew() async throws {
        try await Program.find.run(
            search + ["-type", "f", "-exec", "chmod", "u+", "--", "{}", "+", "-exec", "sync", "--", "{}", "+"],
            loop: loop)
    }
}
