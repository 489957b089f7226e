import ControlAPI
import DockerAPI
import Platform

/// Reads lists of tags. A slow one goes on in the background, so that it does not hold up a look.
///
/// Some registries list the oldest tags first, so only a whole list shows the newest version.
actor TagLists {
    /// The list is not complete yet.
    struct StillReading: Error {}

    enum Limits {
        /// How long a look waits for a list.
        static let patience: Duration = .seconds(20)
        static let reading: Duration = .seconds(900)
        /// How long a slow list is reused. It must outlast the reading of the other lists that the same look needs.
        static let reuse: Duration = .seconds(1_800)
        static let poll: Duration = .milliseconds(20)
    }

    private let registries: RegistryQuestions
    private let clock: any TimeSource
    private let signal: Signal
    private let jobs = KeyedJobs<[String]>()
    private var results: [[String]: Result<[String], any Error>] = [:]
    private var slow: Set<[String]> = []
    /// True at first, because an earlier leader may have been reading a list.
    private var hasNews = true

    /// - Parameter signal: woken when a slow list has ended.
    init(_ registries: RegistryQuestions, clock: any TimeSource, waking signal: Signal) {
        self.registries = registries
        self.clock = clock
        self.signal = signal
    }

    /// The tags of a repository. Calls must not overlap.
    ///
    /// - Throws: `StillReading`, or `RegistryQuestions.Problem`.
    func tags(of repository: String, _ login: RegistryCredentials?) async throws -> [String] {
        let key = [repository, login?.headerValue ?? ""]
        if !slow.contains(key) {
            jobs.cancel(key)
            results[key] = nil
            jobs.start(key) { await self.read(repository, login, as: key) }
            try await clock.poll(every: Limits.poll, within: Limits.patience) { results[key] != nil }
            if let result = results.removeValue(forKey: key) { return try result.get() }
            slow.insert(key)
        }
        guard let result = results[key] else { throw StillReading() }
        return try result.get()
    }

    /// Whether a slow list has ended since the last call.
    func takeNews() -> Bool { exchange(&hasNews, with: false) }

    func stop() async { await jobs.stop() }

    private func read(_ repository: String, _ login: RegistryCredentials?, as key: [String]) async {
        let late = RegistryQuestions.Problem(
            "the list of its tags does not end within \(Limits.reading)", concernsRegistry: false)
        let result: Result<[String], any Error>
        do {
            result = .success(
                try await withTimeLimit(Limits.reading, on: clock, orThrow: late) { [registries] in
                    try await registries.tags(repository, login)
                })
        } catch { result = .failure(error) }
        guard !Task.isCancelled else { return }
        results[key] = result
        guard slow.contains(key) else { return }
        hasNews = true
        signal.wake()
        try? await clock.sleep(for: Limits.reuse)
        results[key] = nil
        slow.remove(key)
    }
}
