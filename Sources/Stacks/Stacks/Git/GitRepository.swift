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

    /// Git that also reads the objects of a push whose hook still runs. They are in a quarantine folder until then.
    var gitWithIncoming: Git {
        let folders = ((try? Files.list(path + "/objects")) ?? []).filter { $0.hasPrefix(bytes: "tmp_objdir-") }
        var git = git
        git.environment?["GIT_ALTERNATE_OBJECT_DIRECTORIES"] = folders.map { "objects/" + $0 }.joined(separator: ":")
        return git
    }

    static func isCommit(_ text: String) -> Bool {
        text.utf8.count == 40 && text.utf8.allSatisfy(\.isLowercaseHexDigit)
    }

    /// Adds a commit without its history, from a pack that has all its files.
    func add(_ commit: String, fromPackAt file: String) async throws {
        try await git.run(["index-pack", "--stdin"], through: ["sh", "-c", #"exec "$@" <"$0""#, file])
        try Files.append(path + "/shallow", Array("\(commit)\n".utf8))
        try await git.run(["update-ref", "refs/releases/\(commit)", commit])
    }

    /// The commit of a branch in another repository.
    func head(of branch: String, at remote: GitRemote) async throws -> String {
        let name = "refs/heads/\(branch)"
        guard let commit = try await refs(name, at: remote).first(where: { $0.name == name })?.id else {
            throw Failure("it has no branch \(branch)")
        }
        return commit
    }

    /// The tag with the highest version that matches a pattern, and its commit. `v2-rc1` is lower than `v2`.
    func newestTag(matching pattern: String, at remote: GitRemote) async throws -> (name: String, commit: String) {
        let all = try await refs("refs/tags/\(pattern)", "refs/tags/\(pattern)^{}", at: remote)
        guard let tag = all.last(where: { $0.name.hasPrefix(bytes: "refs/tags/") && StackSettings.isBranch($0.name) })
        else {
            throw Failure("it has no tag that matches \(pattern)")
        }
        return (tag.name, all.first { $0.name == tag.name + "^{}" }?.id ?? tag.id)
    }

    /// The refs of another repository that match, in the order of their versions.
    private func refs(_ patterns: String..., at remote: GitRemote) async throws -> [(name: String, id: String)] {
        let lines = try await git.reaching(remote.url, with: remote.variables).lines(
            ["-c", "versionsort.suffix=-", "ls-remote", "--sort=version:refname", "upstream"] + patterns,
            timeout: .seconds(60))
        return lines.map { $0.cut(byte: "\t") }.map { (String($0.after ?? ""), String($0.before)) }.filter {
            Self.isCommit($0.id)
        }
    }

    /// Fetches the commit of a ref from another repository, and returns its ID.
    func fetch(_ ref: String, from remote: GitRemote) async throws -> String {
        try await git.reaching(remote.url, with: remote.variables).fetchOneCommit("+\(ref):refs/upstream")
        guard let commit = await git.commit("refs/upstream") else { throw Failure("\(ref) is not a commit") }
        return commit
    }
}

extension Git {
    /// Git with the remote `upstream`. Its address is in the environment, where other users cannot read its password.
    ///
    /// - Parameter settings: further settings of git, by their names.
    func reaching(_ url: String, with variables: [String: String], settings: [String: String] = [:]) -> Git {
        var variables = variables
        let all = settings.merging(["remote.upstream.url": url]) { $1 }
        for (index, setting) in all.enumerated() {
            variables["GIT_CONFIG_KEY_\(index)"] = setting.key
            variables["GIT_CONFIG_VALUE_\(index)"] = setting.value
        }
        variables["GIT_CONFIG_COUNT"] = "\(all.count)"
        variables["GIT_ALLOW_PROTOCOL"] = "https:http" + (variables["GIT_SSH_COMMAND"] == nil ? "" : ":ssh")
        variables["GIT_TERMINAL_PROMPT"] = "0"
        var git = self
        git.environment?.merge(variables) { $1 }
        return git
    }

    /// Fetches a commit from `upstream`, without its history.
    func fetchOneCommit(_ refspec: String) async throws {
        // The data stays in one file, whose size is limited.
        let settings = ["-c", "fetch.unpackLimit=1", "-c", "fetch.fsckObjects=true", "-c", "gc.autoDetach=false"]
        try await run(
            settings + ["fetch", "--quiet", "--depth=1", "--no-tags", "upstream", refspec],
            through: ["prlimit", "--fsize=\(GitRepository.packLimit)"], timeout: .seconds(600))
    }
}
