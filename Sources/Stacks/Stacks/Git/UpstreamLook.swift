import APIClient
import HTTP
import Model
import Platform

/// One look of the leader at a followed repository: it deploys a new commit of the branch or a new tag, and keeps a preview for each
/// open pull request.
struct UpstreamLook {
    /// The most pull requests of a stack that have previews. Later ones wait for a place.
    private static let mostPreviews = 20

    private let settings: StackSettings
    private let host: GitHost
    private let repository: GitRepository
    private let api: GitHostAPI?
    private let caller: GitHost.Caller
    private let remote: GitRemote
    /// The state as this look has found it.
    private var upstream: StackSettings.Upstream
    /// The state as it is stored.
    private var stored: StackSettings.Upstream
    /// The status of a commit whose deployment has no result yet. It is stored as unsent, so that the next look of any leader sends
    /// it, unless that look deploys the commit again.
    private var interruption: StackSettings.CommitStatus?

    private var stack: String { settings.id }
    private var branch: String { settings.branch ?? "main" }

    init(at upstream: StackSettings.Upstream, of settings: StackSettings, _ host: GitHost) throws {
        self.settings = settings
        self.host = host
        self.upstream = upstream
        stored = upstream
        repository = host.repository(of: settings.id)
        api = GitHostAPI(upstream, client: host.apiClient)
        caller = GitHost.Caller(
            peer: HTTPPeer(entrance: .secured(nil)), authorization: "Bearer \(upstream.token ?? "")")
        remote = try host.remote(upstream)
    }

    /// - Parameter expectsChange: whether the branch is fetched without asking for its commit first, which saves a connection.
    mutating func run(expectsChange: Bool) async throws {
        // The failure of a commit stays until there is another one.
        if !upstream.hasCommitFailed { upstream.problem = nil }
        do {
            try await host.exclusively(stack) {
                try await deployNewest(expectsChange: expectsChange)
                try await followPulls()
            }
        } catch {
            if !upstream.hasCommitFailed { upstream.problem = explain(error) }
        }
        upstream.unsentStatuses = await api?.report(upstream.unsentStatuses ?? [], stack: stack)
        try await save()
    }

    private mutating func deployNewest(expectsChange: Bool) async throws {
        if !Files.exists(repository.path + "/HEAD") { try await repository.follow([]) }
        defer { upstream.knownHosts = upstream.knownHosts ?? remote.knownHosts }
        let ref: (name: String, commit: String?)
        if let pattern = upstream.tags {
            let tag = try await repository.newestTag(matching: pattern, at: remote)
            ref = (tag.name, tag.commit)
        } else {
            ref = ("refs/heads/\(branch)", expectsChange ? nil : try await repository.head(of: branch, at: remote))
        }
        guard ref.commit == nil || ref.commit != upstream.commit else { return }
        let commit = try await fetch(ref.name)
        guard commit != upstream.commit else { return }
        var tree: String?
        if let folder = settings.folder {
            tree = try? await repository.git.lines(["rev-parse", "--verify", "--quiet", "\(commit):\(folder)"]).first
        }
        if tree == nil || tree != upstream.tree || upstream.hasCommitFailed {
            upstream.problem = nil
            upstream.tree = nil
            let options = upstream.tags == nil ? ["--branch=\(branch)"] : []
            let failure = try await deploy(commit, as: stack, options)
            upstream.problem = failure.map { "commit \(commit.prefix(8)) has failed: \($0)" }
            upstream.hasCommitFailed = failure != nil
            if failure == nil { upstream.deployed = ((upstream.deployed ?? []) + [commit]).suffix(StackRelease.limit) }
        }
        upstream.commit = commit
        upstream.tree = tree
        try await save()
    }

    /// Removes the previews of closed pull requests, and deploys one that has changed. Others wait for the next look, so that the
    /// stack's own branch never waits for more than one of them.
    private mutating func followPulls() async throws {
        guard let api, settings.previewSeconds != nil else { return }
        let open = try await api.openPulls().filter { $0.key != branch }
        for branch in (upstream.pulls ?? [:]).keys.sorted() where open[branch] == nil {
            let name = PreviewName.make(of: stack, branch: branch)
            let preview = await host.clusterState?.settings.first { $0.id == name }?.preview
            if preview?.parent == stack, preview?.branch == branch { try await host.remove(preview: name) }
            upstream.pulls?[branch] = nil
            upstream.pullProblems?[branch] = nil
        }
        let known = upstream.pulls ?? [:]
        let changed = await approved(among: open.filter { known[$0.key] != $0.value }).filter {
            known[$0.key] != nil || known.count < Self.mostPreviews
        }
        // One whose last attempt was interrupted comes last, so that it cannot hold up the others.
        let waiting = changed.keys.sorted()
        guard let branch = waiting.first(where: { known[$0] != "" }) ?? waiting.first else { return }
        upstream.pulls = known.merging([branch: ""]) { $1 }
        // The branch of the repository itself is fetched, so no answer of the API can bring in the code of a fork.
        let commit = try await fetch("refs/heads/\(branch)")
        let failure = try await deploy(
            commit, as: PreviewName.make(of: stack, branch: branch), ["--preview", "--branch=\(branch)"])
        upstream.pullProblems = upstream.pullProblems ?? [:]
        upstream.pullProblems?[branch] = failure
        upstream.pulls?[branch] = commit
        if changed.count > 1 { host.requestLook(at: stack) }
    }

    /// The pull requests that may be deployed. One whose preview has the stack's data waits until a user has approved its commit.
    ///
    /// - Parameter pulls: their commits by their branches.
    private mutating func approved(among pulls: [String: String]) async -> [String: String] {
        let all = await host.clusterState?.settings ?? []
        let waiting = pulls.filter { branch, commit in
            let preview = all.first { $0.id == PreviewName.make(of: stack, branch: branch) }?.preview
            return upstream.approved?[branch] != commit
                && preview.map { $0.hasData == true } ?? (settings.previewOptions?.copiesData == true)
        }
        for (branch, commit) in waiting.sorted(by: { $0.key < $1.key }) where upstream.waiting?[branch] != commit {
            await report(
                .pending, of: commit, as: stack, "Waiting for 'clusterctl stack approve \(stack) \(commit.prefix(12))'")
        }
        upstream.waiting = waiting.isEmpty ? nil : waiting
        return pulls.filter { waiting[$0.key] == nil }
    }

    private func fetch(_ ref: String) async throws -> String {
        try await repository.follow(try await host.releases(of: stack, as: caller))
        return try await repository.fetch(ref, from: remote)
    }

    /// Deploys a commit, and shows the result at the git host.
    ///
    /// - Returns: why it has failed.
    private mutating func deploy(_ commit: String, as name: String, _ options: [String]) async throws -> String? {
        let start = StackSettings.CommitStatus(.pending, of: commit, text: "Deploying \(name)", at: host.loop.time.wall)
        let (api, stack) = (api, stack)
        if api != nil, upstream.apiToken != nil {
            let text = "The deployment of \(name) was interrupted"
            interruption = .init(.failure, of: commit, text: text, at: start.createdAt)
            upstream.unsentStatuses?.removeAll { $0.commit == commit }
            try await save()
        }
        // It is not sent again, because the result replaces it.
        async let announced = api?.report([start], stack: stack)
        let failure = try await host.run(
            ["git", "deploy", "--reason=follow"] + options + ["--", stack, commit], for: stack, as: caller,
            upstream: upstream)
        _ = await announced
        interruption = nil
        // Everybody who can read the repository sees the status. The reason may have the output of a build or of a task.
        let text =
            failure == nil
            ? "\(name) runs" : "The deployment of \(name) has failed. See 'clusterctl stack configure \(stack)'"
        await report(failure == nil ? .success : .failure, of: commit, as: name, text)
        return failure
    }

    private mutating func report(
        _ state: StackSettings.CommitStatus.State, of commit: String, as name: String, _ text: String
    ) async {
        guard let api else { return }
        let engine = host.engine(as: caller)
        var status = StackSettings.CommitStatus(state, of: commit, text: text, at: host.loop.time.wall)
        if state == .success, let services = try? await engine.services(inStack: name), !services.isEmpty {
            let listing = try? await engine.fetch(
                RouteListing.self, ["cluster", "routes"], query: services.map { ("service", $0.id) })
            status.url = listing?.routes.filter { $0.redirect == nil }.map(\.url).min {
                ($0.utf8.count, $0) < ($1.utf8.count, $1)
            }
        }
        upstream.unsentStatuses = await api.report([status] + (upstream.unsentStatuses ?? []), stack: stack)
    }

    private func explain(_ error: any Error) -> String {
        let text = "\(error)".replacing(upstream.url, with: upstream.shownURL)
        if text.cut(bytes: "Host key verification failed").after != nil {
            return
                "the git host shows another key than the pinned one. If it has a new key, give that with --known-hosts"
        }
        return text.cut(bytes: "Permission denied (").after == nil
            ? text : "the git host does not accept the deploy key. Add it to the repository"
    }

    /// Stores the state, unless the stack follows something else by now.
    private mutating func save() async throws {
        var upstream = upstream
        if let interruption { upstream.unsentStatuses = [interruption] + (upstream.unsentStatuses ?? []) }
        guard !Task.isCancelled, upstream != stored else { return }
        try await host.engine(as: .daemon).editSettings(of: stack) { [upstream, settings] present in
            guard present.upstream?.url == upstream.shownURL, present.branch == settings.branch else { return }
            if present.upstream?.knownHosts == nil { present.upstream?.knownHosts = upstream.knownHosts }
            present.upstream?.commit = upstream.commit
            present.upstream?.deployed = upstream.deployed
            present.upstream?.tree = upstream.tree
            present.upstream?.pulls = upstream.pulls
            present.upstream?.pullProblems = upstream.pullProblems
            present.upstream?.waiting = upstream.waiting
            present.upstream?.unsentStatuses = upstream.unsentStatuses
            present.upstream?.problem = upstream.problem
            present.upstream?.hasCommitFailed = upstream.hasCommitFailed
        }
        stored = upstream
    }
}
