import APIClient
import HTTP
import Model
import Platform

/// The periodic work for stacks from git. The leader polls the repositories that stacks follow, and removes expired previews. Each
/// manager removes the repositories of stacks that are gone.
actor GitUpkeep {
    private enum Limits {
        /// Between two rounds of the leader while a stack follows a repository or is a preview.
        static let interval: Duration = .seconds(2)
        /// Between two attempts to remove a preview.
        static let removal: Duration = .seconds(60)
        /// Between two looks for repositories. One is removed when two looks in a row find no use for it.
        static let sweep: Duration = .seconds(3_600)
        /// Stacks that are worked on at once. Pushes need places too.
        static let atOnce = 4
        static let problemBytes = 600
    }

    private let host: GitHost
    private let running = KeyedJobs<String>()
    /// When each stack was last worked on, and with which address and branch.
    private var last: [String: (time: Duration, target: [String?])] = [:]
    private var unused: Set<String> = []

    private var clock: any TimeSource { host.loop.time }

    init(host: GitHost) { self.host = host }

    func run(_ state: @Sendable () async -> GitHost.ClusterState?) async {
        var swept = clock.monotonic
        await ControlLoop(to: "update stacks from git", on: clock, wokenBy: host.stackChanges).run {
            guard let state = await state() else { return Limits.sweep }
            let followed = state.isLeading ? state.settings.filter { $0.upstream != nil || $0.preview != nil } : []
            for settings in due(followed) { running.start(settings.id) { await self.work(on: settings) } }
            if clock.monotonic - swept >= Limits.sweep {
                swept = clock.monotonic
                await sweep(keeping: state.pushed.union(state.settings.map { $0.preview?.parent ?? $0.id }))
            }
            return followed.isEmpty ? swept + Limits.sweep - clock.monotonic : Limits.interval
        }
        await running.stop()
    }

    private func due(_ all: [StackSettings]) -> [StackSettings] {
        let names = Set(all.map(\.id))
        last = last.filter { names.contains($0.key) }
        let due = all.filter { settings in
            let isExpired = settings.preview.map { $0.expiresAt <= clock.wall } ?? false
            guard let interval = isExpired ? Limits.removal : settings.upstream.map({ .seconds($0.intervalSeconds) }),
                !running.contains(settings.id)
            else { return false }
            return last[settings.id].map {
                clock.monotonic - $0.time >= interval || $0.target != Self.target(of: settings)
            } ?? true
        }
        let chosen = Array(
            due.sorted { last[$0.id]?.time ?? .zero < last[$1.id]?.time ?? .zero }.prefix(Limits.atOnce - running.count)
        )
        for settings in chosen { last[settings.id] = (clock.monotonic, Self.target(of: settings)) }
        return chosen
    }

    private static func target(of settings: StackSettings) -> [String?] { [settings.upstream?.url, settings.branch] }

    private func work(on settings: StackSettings) async {
        do {
            if let upstream = settings.upstream, settings.preview == nil {
                try await poll(upstream, of: settings)
            } else if let problem = try await run(
                GitHost.clusterctl(["stack", "rm", "--", settings.id]), for: settings.id, as: .daemon)
            {
                throw Failure(problem)
            }
        } catch {
            Logger("git").warning("cannot update a stack", ["stack": settings.id, "error": "\(error)"])
        }
    }

    /// Deploys the branch if it has another commit than at the last attempt.
    private nonisolated func poll(_ upstream: StackSettings.Upstream, of settings: StackSettings) async throws {
        let (stack, branch, repository) = (settings.id, settings.branch ?? "main", host.repository(of: settings.id))
        let caller = GitHost.Caller(
            peer: HTTPPeer(entrance: .secured(nil)), authorization: "Bearer \(upstream.token ?? "")")
        var next = upstream
        do {
            try await host.exclusively(stack) { [host] in
                if !Files.exists(repository.path + "/HEAD") { try await repository.follow([]) }
                guard try await repository.head(of: branch, at: upstream.url) != upstream.commit else {
                    // The failure of a commit stays until there is another one.
                    if !next.hasCommitFailed { next.problem = nil }
                    return
                }
                try await repository.follow(try await host.releases(of: stack, as: caller))
                let head = try await repository.fetch(branch, from: upstream.url)
                let command = GitHost.clusterctl([
                    "git", "deploy", "--reason=follow", "--branch=\(branch)", "--", stack, head,
                ])
                let failure = try await run(command, for: stack, as: caller)
                next.commit = head
                next.problem = failure.map { "commit \(head.prefix(8)) has failed: \($0)" }
                next.hasCommitFailed = failure != nil
            }
        } catch {
            next.problem = "\(error)".replacing(upstream.url, with: upstream.shownURL)
        }
        guard !Task.isCancelled, next != upstream else { return }
        try await host.engine(as: .daemon).editSettings(of: stack) { [next] present in
            guard present.upstream?.url == upstream.shownURL, present.branch == settings.branch else { return }
            present.upstream?.commit = next.commit
            present.upstream?.problem = next.problem
            present.upstream?.hasCommitFailed = next.hasCommitFailed
        }
    }

    /// - Returns: the end of the program's output if it has failed.
    private nonisolated func run(_ words: [String], for stack: String, as caller: GitHost.Caller) async throws
        -> String?
    {
        var end: [UInt8] = []
        let status = try await host.runChild(words, for: stack, as: caller) {
            end = (end + $0).suffix(Limits.problemBytes)
        }
        guard status != .exited(0) else { return nil }
        let text = String(decoding: end, as: UTF8.self)
        return String(text.cut(bytes: "clusterctl: ").after ?? text[...]).trimmed.split(byte: "\n").joined(
            separator: ". ")
    }

    private func sweep(keeping stacks: Set<String>) async {
        let names = ((try? Files.list(host.directory)) ?? []).filter { $0.hasSuffix(".git") }.map {
            String($0.dropLast(4))
        }
        let found = Set(names).subtracting(stacks)
        for stack in found.intersection(unused) where !host.isBusy(stack) {
            let path = host.repository(of: stack).path
            try? await host.exclusively(stack) { @Sendable in
                try await runOnThread(named: "git") { try Files.remove(path) }
            }
        }
        unused = found
    }
}
