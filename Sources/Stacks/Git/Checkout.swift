import APIClient
import Glibc
import Platform

/// The files of one commit in a folder. No link in it leads out of it.
package struct Checkout: Sendable {
    enum Limits {
        static let files = 200_000
        static let bytes = 2 << 30
        /// Of the list of the files. A small commit can name billions of them.
        static let listBytes = 64 << 20
        static let listTime: Duration = .seconds(60)
    }

    /// Absolute, and without links.
    package let root: String
    /// The paths of the submodules, whose files the commit does not have.
    package private(set) var submodules: [String] = []

    /// A folder that is already there.
    init(root: String) { self.root = Files.resolved(root) ?? root }

    /// Writes the files of a commit below an empty folder.
    ///
    /// - Throws: `Failure` for a commit that is too large, or has a link that leads out of it.
    package init(_ commit: String, with git: Git, in folder: String) async throws {
        try Files.createDirectories(folder + "/repository")
        self.init(root: folder + "/repository")
        let tooLarge = Failure("a commit can have up to \(Limits.files) files with \(Limits.bytes >> 30) GiB")
        // `head` ends git at the limits. The last entry says that git has ended by itself.
        let script = "{ \"$@\" && printf 'end\\0'; } | head -z -n \(Limits.files + 1) | head -c \(Limits.listBytes)"
        let output = try await git.run(
            ["ls-tree", "-r", "-l", "-z", commit], through: ["sh", "-c", script, "sh"], timeout: Limits.listTime,
            outputLimit: Limits.listBytes)
        var list = output.split(separator: 0)
        guard list.popLast()?.elementsEqual("end".utf8) == true else {
            if list.count >= Limits.files || output.count >= Limits.listBytes { throw tooLarge }
            throw Failure("git cannot list the files of the commit \(commit.prefix(8))")
        }
        var (links, bytes) = ([String](), 0)
        // Each entry is "MODE TYPE ID SIZE", a tab and the path.
        for entry in list {
            let parts = entry.split(separator: 9, maxSplits: 1)
            let fields = (parts.first ?? []).split(separator: 32).map { String(decoding: $0, as: UTF8.self) }
            bytes += min(fields.last.flatMap { Int($0) } ?? 0, Limits.bytes + 1)
            guard bytes <= Limits.bytes else { throw tooLarge }
            guard fields.first == "120000" || fields.first == "160000" else { continue }
            guard let path = parts.last.flatMap({ String(validating: $0, as: UTF8.self) }) else {
                throw Failure("the name of a link is not UTF-8")
            }
            if fields.first == "120000" { links.append(path) } else { submodules.append(path) }
        }
        // Unlike `git archive`, this leaves out no file because of `export-ignore`.
        try await git.run(
            ["--work-tree", root, "read-tree", "--reset", "-u", commit],
            through: ["env", "GIT_INDEX_FILE=\(folder)/index"])
        for link in links where !staysInside(link) {
            throw Failure(
                "the link \(link) leads out of the repository", hint: "Remove it, or create it in the Dockerfile.")
        }
    }

    /// Whether a path exists and is in the folder, wherever links lead it.
    func contains(_ path: String) -> Bool {
        path.hasPrefix(bytes: "/") && Files.resolved(path).map { $0 == root || $0.hasPrefix(bytes: root + "/") } == true
    }

    /// Whether the commit has a file at a relative path.
    func has(_ name: String) -> Bool { contains("\(root)/\(name)") && !Files.isDirectory("\(root)/\(name)") }

    /// Reads a file as `ProjectSources.read` does. Whether a file outside of the folder exists makes no difference.
    func read(_ path: String, limit: Int) throws -> [UInt8]? {
        guard path.hasPrefix(bytes: root + "/"), !path.split(byte: "/").contains("..") else {
            throw Failure("it is not in the repository")
        }
        return contains(path) && !Files.isDirectory(path) ? try Files.read(path, limit: limit) : nil
    }

    /// Whether a link stays in the folder, also if its target does not exist. A target may go up only at its beginning, because a later
    /// `..` could follow another link.
    private func staysInside(_ link: String) -> Bool {
        var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = readlink("\(root)/\(link)", &buffer, buffer.count)
        guard count > 0 else { return false }
        let target = String(decoding: buffer.prefix(count).map { UInt8(bitPattern: $0) }, as: UTF8.self)
        let parts = target.split(byte: "/").filter { $0 != "." }
        let ups = parts.prefix { $0 == ".." }.count
        return !target.hasPrefix(bytes: "/") && ups < link.split(byte: "/").count
            && !parts.dropFirst(ups).contains("..")
    }
}
