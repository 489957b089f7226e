import APIClient
import HTTP
import Model
import Platform

/// The periodic work for stacks from git. The leader polls the repositories that stacks follow, and removes expired previews. Each
/// manager fetches the sources that it lacks, and removes the sources and repositories that nothing needs.
actor GitUpkeep {
    private enum Limits {
        /// The longest wait of the leader while a stack is a preview, whose end is a time of day.
        static let interval: Duration = .seconds(60)
        /// Between two attempts to remove a preview.
        static let removal: Duration = .seconds(60)
        /// The longest time between two attempts to send the status of a commit.
        static let status: Duration = .seconds(60)
        /// Between two looks for repositories. One is removed when two looks in a row find no use for it.
        static let sweep: Duration = .seconds(3_600)
        /// Stacks that are worked on at once. Pushes need places too.
        static let atOnce = 4
        /// Between two attempts to fetch a source.
        static let fetchPauses = Backoff(from: .seconds(1), to: .seconds(600))
    }

    private let host: GitHost
    private let running: KeyedJobs<String>
    /// When each stack was last worked on, and what it followed then.
    private var last: [String: (time: Duration, target: [String?])] = [:]
    private var unused: Set<String> = []
    private var unusedSources: Set<String> = []
    /// The sources that were missing at the last attempt to fetch them, and when the next one is due.
    private var fetching = (names: Set<String>(), due: Duration.zero, pauses: Limits.fetchPauses)
    private var clock: any TimeSource { host.loop.time }

    init(host: GitHost) {
        self.host = host
        running = KeyedJobs(waking: host.stackChanges)
    }

    func run() async {
        var swept = clock.monotonic
        await ControlLoop(to: "update stacks from git", on: clock, wokenBy: host.stackChanges).run {
            for stack in host.takeRequestedLooks() { last[stack] = nil }
            guard let state = await host.clusterState else { return Limits.sweep }
            let next = startWork(
                on: state.isLeading ? state.settings.filter { $0.upstream != nil || $0.preview != nil } : [])
            if clock.monotonic - swept >= Limits.sweep {
                swept = clock.monotonic
                let unneeded = Set(host.sources.names).subtracting(state.sources.keys)
                host.sources.remove(unneeded.intersection(unusedSources))
                unusedSources = unneeded
                await sweep(keeping: state.pushed.union(state.settings.map { $0.preview?.parent ?? $0.id }))
            }
            return min(
                next ?? Limits.sweep, fetchSources(Set(state.sources.keys)) ?? Limits.sweep,
                swept + Limits.sweep - clock.monotonic)
        }
        await running.stop()
    }

    /// Starts to fetch the sources that are missing.
    ///
    /// - Returns: the time until the next attempt; nil if none is missing, or an attempt is under way.
    private func fetchSources(_ wanted: Set<String>) -> Duration? {
        // No stack has this name.
        let (job, present) = ("/sources", Set(host.sources.names))
        let missing = wanted.subtracting(present)
        // Packs are large. Other files wait for a sweep, because they arrive before their releases.
        if missing.isEmpty { host.sources.remove(present.subtracting(wanted).filter(GitRepository.isCommit)) }
        guard !missing.isEmpty, !running.contains(job) else { return nil }
        if !missing.isSubset(of: fetching.names) { fetching = (missing, .zero, Limits.fetchPauses) }
        guard clock.monotonic >= fetching.due else { return fetching.due - clock.monotonic }
        fetching.due = clock.monotonic + fetching.pauses.next()
        running.start(job) { [host] in await host.completeSources() }
        return nil
    }

    /// Starts the work that is due, the longest waiting first. The end of a job wakes the loop.
    ///
    /// - Returns: the time until further work is due.
    private func startWork(on all: [StackSettings]) -> Duration? {
        let names = Set(all.map(\.id))
        last = last.filter { names.contains($0.key) }
        let waits = all.filter { !running.contains($0.id) }.map { (settings: $0, wait: wait(for: $0)) }
        let due = waits.filter { $0.wait <= .zero }.sorted { ($0.wait, $0.settings.id) < ($1.wait, $1.settings.id) }
        for (settings, _) in due.prefix(max(Limits.atOnce - running.count, 0)) {
            let expectsChange = last[settings.id] == nil
            last[settings.id] = (clock.monotonic, Self.target(of: settings))
            running.start(settings.id) { await self.work(on: settings, expectsChange: expectsChange) }
        }
        return waits.map(\.wait).filter { $0 > .zero }.min()
    }

    /// The time until a stack is due; negative if it is overdue.
    private func wait(for settings: StackSettings) -> Duration {
        if let end = settings.preview?.expiresAt, end > clock.wall { return min(end - clock.wall, Limits.interval) }
        guard let last = last[settings.id], last.target == Self.target(of: settings) else {
            return .zero - Limits.sweep
        }
        let interval = settings.preview == nil ? settings.upstream.map { Duration.seconds($0.intervalSeconds) } : nil
        let pause = interval ?? Limits.removal
        return last.time + (settings.upstream?.unsentStatuses == nil ? pause : min(pause, Limits.status))
            - clock.monotonic
    }

    private static func target(of settings: StackSettings) -> [String?] {
        [settings.upstream?.url, settings.upstream?.tags, settings.upstream?.apiURL, settings.branch, settings.folder]
            + (settings.upstream?.approved ?? [:]).values.sorted()
    }

    private nonisolated func work(on settings: StackSettings, expectsChange: Bool) async {
        do {
            if let upstream = settings.upstream, settings.preview == nil {
                var look = try UpstreamLook(at: upstream, of: settings, host)
                try await look.run(expectsChange: expectsChange)
            } else {
                try await host.remove(preview: settings.id)
            }
        } catch {
            Logger("git").warning("cannot update a stack", ["stack": settings.id, "error": "\(error)"])
        }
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
