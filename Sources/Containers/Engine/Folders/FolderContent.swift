package import Platform

/// Changes the content of a directory that cannot be renamed itself. Each function can be called again after a crash.
package struct FolderContent: Sendable {
    /// Begins the names of the daemon's own work folders. They do not count as content, and are neither moved nor saved.
    package static let workPrefix = ".martlet-"
    /// Begins the names of the work folders with replaced files. They may be at any depth of a volume, and backups leave them out.
    package static let asidePrefix = workPrefix + "old-"
    /// Made by `mkfs` at the top of a file system.
    package static let lostAndFound = "lost+found"
    /// Files that keep an otherwise empty directory in a git repository.
    private static let placeholders: Set = [".gitkeep", ".keep", ".gitignore"]
    /// The most names that one command line of `cp` gets.
    private static let argumentLimit = 4_000

    let directory: String
    private let loop: EventLoop

    package init(of directory: String, loop: EventLoop) {
        self.directory = directory
        self.loop = loop
    }

    /// Whether a directory has no content. Blocks, and reads only the directory itself.
    package static func isEmpty(_ directory: String) throws(SystemError) -> Bool {
        try !Files.list(directory).contains(where: isData)
    }

    /// Whether an entry at the top of a directory counts as content.
    package static func isData(_ name: String) -> Bool { !name.hasPrefix(bytes: workPrefix) && name != lostAndFound }

    /// Moves the content to another directory of the same file system, which also gets this one's owner and mode.
    package func move(to target: String) async throws {
        for program in ["chown", "chmod"] { try await run(program, "--reference=\(directory)", "--", target) }
        try await run(
            "find", directory + "/", "-mindepth", "1", "-maxdepth", "1", "!", "-name", Self.workPrefix + "*", "!",
            "-name", Self.lostAndFound, "-exec", "mv", "--no-clobber", "--target-directory=\(target)", "--", "{}", "+")
        guard try Self.isEmpty(directory) else {
            throw EngineError(.invalid, "\(target) has files with the same names as \(directory)")
        }
        try await runOnThread(named: "volume") { try FirstStartMark.remove(from: directory) }
        try await run("sync", "--", directory, target)
    }

    /// The first entry that keeps `fill` from copying to a directory; nil if there is none, or a copy has only to be completed. Blocks.
    static func obstacleToCopy(in directory: String) throws(SystemError) -> String? {
        guard Files.isDirectory(directory), !Files.exists("\(directory)/\(workPrefix)copied") else { return nil }
        return try Files.list(directory).filter { isData($0) && !placeholders.contains($0) }.min()
    }

    /// Copies the content of another directory here, unless this one has more than placeholders. It appears only when the copy is complete.
    package func fill(from source: String) async throws {
        let incomplete = "\(directory)/\(Self.workPrefix)copying"
        let complete = "\(directory)/\(Self.workPrefix)copied"
        if !Files.exists(complete) {
            guard try Self.obstacleToCopy(in: directory) == nil else { return }
            try await run("rm", "-rf", "--one-file-system", "--", incomplete)
            do {
                try await copy(source, to: incomplete)
                for name in Self.placeholders where Files.exists("\(directory)/\(name)") {
                    try await run("rm", "-f", "--", "\(incomplete)/\(name)")
                }
                try await run("sync", "--file-system", "--", directory)
            } catch {
                try? await run("rm", "-rf", "--one-file-system", "--", incomplete)
                throw error
            }
            try Files.rename(incomplete, to: complete)
        }
        try await FolderContent(of: complete, loop: loop).move(to: directory)
        try await run("rm", "-rf", "--one-file-system", "--", complete)
    }

    /// Whether `fill` has begun a copy to a directory, and not completed it.
    static func isBeingFilled(_ directory: String) -> Bool {
        ["copying", "copied"].contains { Files.exists("\(directory)/\(workPrefix)\($0)") }
    }

    /// The arguments with which `cp` copies the content of its working directory.
    ///
    /// It can exclude nothing, and keeps hard links only within one run. If the names do not fit on its command line, or are not UTF-8,
    /// it copies the work directories too, and `move` leaves them behind.
    static func operands(toCopy names: [String]) -> [String] {
        let data = names.filter(isData)
        let canList = data.count <= argumentLimit && !data.contains { $0.unicodeScalars.contains("\u{FFFD}") }
        return data.count < names.count && canList ? data : ["."]
    }

    /// Creates a directory with the content, owner and mode of another one.
    private func copy(_ source: String, to target: String) async throws {
        let operands = Self.operands(toCopy: try await runOnThread(named: "volume") { try Files.list(source) })
        try Files.createDirectories(target, mode: 0o700)
        var cp = Program("cp", package: "coreutils", diesWithParent: true)
        cp.workingDirectory = source
        if !operands.isEmpty {
            try await cp.run(["-a", "--reflink=auto", "--target-directory=\(target)", "--"] + operands, loop: loop)
        }
        for program in ["chown", "chmod"] { try await run(program, "--reference=\(source)", "--", target) }
    }

    private func run(_ program: String, _ arguments: String...) async throws {
        try await Program(program, package: "coreutils", diesWithParent: true).run(arguments, loop: loop)
    }
}
