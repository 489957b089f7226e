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
        static let submodules = 50
    }

    /// Absolute, and without links.
    package let root: String
    /// Why submodules are empty, one text for each.
    package private(set) var warnings: [String] = []
    /// Its name in messages.
    private(set) var title = "the repository"
    /// The sums over the commit and its submodules.
    private var size = (files: 0, bytes: 0, submodules: 0)

    /// A folder that is already there.
    init(root: String, title: String = "the repository") {
        self.root = Files.resolved(root) ?? root
        self.title = title
    }

    /// Writes the files of a commit below an empty folder.
    ///
    /// - Throws: `Failure` for a commit that is too large, or has a link that leads out of it.
    package init(_ commit: String, with git: Git, in folder: String, submodules: SubmoduleSource? = nil) async throws {
        try Files.createDirectories(folder + "/repository")
        self.init(root: folder + "/repository")
        try await write(commit, with: git, below: "", scratch: folder, submodules)
    }

    /// - Parameter prefix: the path of a submodule with a slash at its end, or nothing.
    private mutating func write(
        _ commit: String, with git: Git, below prefix: String, scratch: String, _ source: SubmoduleSource?
    )
        async throws
    {
        let (links, submodules) = try await list(commit, with: git)
        // Unlike `git archive`, this leaves out no file because of `export-ignore`.
        try await git.run(
            ["--work-tree", "\(root)/\(prefix)", "read-tree", "--reset", "-u", commit],
            through: ["env", "GIT_INDEX_FILE=\(scratch)/index-\(size.submodules)"])
        for link in links.map({ prefix + $0 }) where !staysInside(link) {
            throw Failure(
                "the link \(link) leads out of the repository", hint: "Remove it, or create it in the Dockerfile.")
        }
        for (path, id) in submodules {
            size.submodules += 1
            guard size.submodules <= Limits.submodules else {
                throw Failure("a commit can have up to \(Limits.submodules) submodules")
            }
            // A crafted tree can have a link and a submodule at one path.
            let place = "\(root)/\(prefix)\(path)"
            guard Files.resolved(place) == place else {
                throw Failure("the submodule \(prefix)\(path) is behind a link")
            }
            let url = await SubmoduleSource.url(of: path, in: commit, git)
            guard let url,
                let fetched = try await source?.fetch(id, from: url, into: "\(scratch)/module-\(size.submodules)")
            else {
                warnings.append("the submodule \(prefix)\(path) is empty: \(SubmoduleSource.advice(for: url))")
                continue
            }
            try await write(id, with: fetched.git, below: "\(prefix)\(path)/", scratch: scratch, fetched.source)
        }
    }

    /// Adds a commit to `size`, and returns the paths of its links and submodules.
    private mutating func list(_ commit: String, with git: Git) async throws -> (
        links: [String], submodules: [(String, String)]
    ) {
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
        size.files += list.count
        var (links, submodules) = ([String](), [(String, String)]())
        // Each entry is "MODE TYPE ID SIZE", a tab and the path.
        for entry in list {
            let parts = entry.split(separator: 9, maxSplits: 1)
            let fields = (parts.first ?? []).split(separator: 32).map { String(decoding: $0, as: UTF8.self) }
            size.bytes += min(fields.last.flatMap { Int($0) } ?? 0, Limits.bytes + 1)
            guard size.bytes <= Limits.bytes, size.files <= Limits.files else { throw tooLarge }
            guard fields.first == "120000" || fields.first == "160000" else { continue }
            guard let path = parts.last.flatMap({ String(validating: $0, as: UTF8.self) }) else {
                throw Failure("the name of a link is not UTF-8")
            }
            if fields.first == "120000" {
                links.append(path)
            } else if fields.count > 2 {
                submodules.append((path, fields[2]))
            }
        }
        return (links, submodules)
    }

    /// Whether a path exists and is in the folder, wherever links lead it.
    func contains(_ path: String) -> Bool {
        path.hasPrefix(bytes: "/") && Files.resolved(path).map { $0 == root || $0.hasPrefix(bytes: root + "/") } == true
    }

    /// Reads a file as `ProjectSources.read` does. Whether a file outside of the folder exists makes no difference.
    func read(_ path: String, limit: Int) throws -> [UInt8]? {
        guard path.hasPrefix(bytes: root + "/"), !path.split(byte: "/").contains("..") else {
            throw Failure("it is not in \(title)")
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
