import APIClient
import Model
import Platform

/// The bare repository of a stack on one manager. It is only a cache: the releases say which commit each branch has, and an empty
/// repository costs one full push.
struct GitRepository: Sendable {
    /// Bytes of one push or fetch.
    static let packLimit = 1 << 30

    let path: String
    let git: Git

    init(at path: String, environment: [String: String], loop: EventLoop) {
        self.path = path
        var git = Git(loop: loop)
        (git.directory, git.environment) = (path, environment.merging(["GIT_DIR": path]) { $1 })
        self.git = git
    }

    /// Sets the branches to the commits that run, and keeps those of all releases. Creates the repository if it is missing, and empties
    /// one that no release needs: the name of a removed stack may belong to somebody else now.
    ///
    /// - Parameter releases: those of the stack and of its previews, the oldest first.
    func follow(_ releases: [StackRelease]) async throws {
        var wanted: [String: String] = [:]
        for release in releases {
            guard let source = release.source, Self.isCommit(source.commit) else { continue }
            wanted["refs/releases/\(source.commit)"] = source.commit
            if release.state == .done, let branch = source.branch, StackSettings.isBranch(branch) {
                wanted["refs/heads/\(branch)"] = source.commit
            }
        }
        if wanted.isEmpty || !Files.exists(path + "/HEAD") {
            try await runOnThread(named: "git") { [path] in
                try Files.remove(path)
                try Files.createDirectories(path, mode: 0o700)
            }
            try await git.run(["init", "--quiet", "--bare", "--template="])
            return
        }
        // Pushes that were interrupted have left their data.
        for name in try Files.list(path + "/objects") where name.hasPrefix(bytes: "tmp_objdir-") {
            try await runOnThread(named: "git") { [path] in try Files.remove("\(path)/objects/\(name)") }
        }
        let present = Dictionary(
            try await git.lines(["for-each-ref", "--format=%(refname) %(objectname)"]).map { $0.cut(byte: " ") }.map {
                (String($0.before), String($0.after ?? ""))
            }
        ) { first, _ in first }
        guard present != wanted else { return }
        let asked = Set(wanted.values).map { $0 + "\n" }.joined()
        let known = Set(try await git.lines(["cat-file", "--batch-check=%(objectname)"], input: asked))
        wanted = wanted.filter { known.contains($0.value) }
        // Removals come first: a branch `a` is in the way of a branch `a/b`.
        for commands in [
            present.keys.filter { wanted[$0] == nil }.map { "delete \($0)\n" },
            wanted.filter { present[$0.key] != $0.value }.map { "update \($0.key) \($0.value)\n" },
        ]
        where !commands.isEmpty {
            try await git.run(["update-ref", "--stdin"], input: commands.joined())
        }
    }

    static func isCommit(_ text: String) -> Bool {
        text.utf8.count == 40 && text.utf8.allSatisfy(\.isLowercaseHexDigit)
    }

    /// The commit of a branch in another repository.
    func head(of branch: String, at url: String) async throws -> String {
        let lines = try await remote(url).lines(
            ["ls-remote", "upstream", "refs/heads/\(branch)"], timeout: .seconds(60))
        guard
            let commit = lines.map({ $0.cut(byte: "\t") }).first(where: { $0.after == "refs/heads/\(branch)"[...] })
                .map({ String($0.before) }), Self.isCommit(commit)
        else {
            throw Failure("it has no branch \(branch)")
        }
        return commit
    }

    /// Fetches the last commit of a branch from another repository, and returns its ID.
    func fetch(_ branch: String, from url: String) async throws -> String {
        // The data stays in one file, whose size is limited.
        let settings = ["-c", "fetch.unpackLimit=1", "-c", "fetch.fsckObjects=true", "-c", "gc.autoDetach=false"]
        try await remote(url).run(
            settings + [
                "fetch", "--quiet", "--depth=1", "--no-tags", "upstream", "+refs/heads/\(branch):refs/upstream",
            ],
            through: ["prlimit", "--fsize=\(Self.packLimit)"], timeout: .seconds(600))
        guard let commit = await git.commit("refs/upstream") else { throw Failure("it has no branch \(branch)") }
        return commit
    }

    /// Git with the remote `upstream`. Its address is in the environment, where other users cannot read its password.
    private func remote(_ url: String) -> Git {
        var git = git
        git.environment?.merge([
            "GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": "remote.upstream.url", "GIT_CONFIG_VALUE_0": url,
            "GIT_ALLOW_PROTOCOL": "https:http", "GIT_TERMINAL_PROMPT": "0",
        ]) { $1 }
        return git
    }
}
