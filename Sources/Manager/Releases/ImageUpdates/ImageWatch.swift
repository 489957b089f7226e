import APIClient
import ControlAPI
import Model
import Platform
import Store

/// The leader's loop for newer images: it looks once a day and after a webhook, tells the receivers of alerts, and begins automatic
/// updates in their windows.
public actor ImageWatch {
    private enum Limits {
        static let day: Duration = .seconds(86_400)
        /// Between two looks after webhooks, however many arrive.
        static let requestPause: Duration = .seconds(10)
        /// While an update waits for its window, which may be one minute long.
        static let windowPause: Duration = .seconds(30)
        /// The time of day may have been set meanwhile.
        static let longestPause: Duration = .seconds(3_600)
    }

    private let api: ClusterAPI
    private let registries: RegistryQuestions
    /// Sends the summary, and returns whether the receivers have got it.
    private let announce: @Sendable (String) async -> Bool
    private let signal = Signal()
    private let lists: TagLists
    private let turns = NameLocks()
    /// The number of looks that run or wait.
    private var looks = 0
    private var requested: Set<String> = []
    private var nextRequest = Duration.zero

    init(api: ClusterAPI, registries: RegistryQuestions, announce: @escaping @Sendable (String) async -> Bool) {
        self.api = api
        self.registries = registries
        self.announce = announce
        lists = TagLists(registries, clock: api.clock, waking: signal)
    }

    /// Runs until the term ends.
    func run() async {
        await ControlLoop(to: "look for newer images", on: api.clock, wokenBy: signal)
            .run(watching: [AppSettings.self, NewerImages.self, StackRelease.self], in: api.store) { try await round() }
        await lists.stop()
    }

    /// Has the loop look at a stack soon.
    func request(_ stack: String) {
        requested.insert(stack)
        signal.wake()
    }

    /// Looks at a stack, or at all services, once the looks before it have ended.
    func look(at stack: String?) async throws {
        try await look { stack == nil || $0.spec.stack == stack }
    }

    private func look(where isWanted: @Sendable (Service) -> Bool) async throws {
        looks += 1
        await turns.enter("")
        defer {
            turns.leave("")
            looks -= 1
            signal.wake()
        }
        var questions = registries
        questions.tags = { [lists] in try await lists.tags(of: $0, $1) }
        try await ImageLook(api, RegistryAnswers(questions, clock: api.clock), at: isWanted).run()
    }

    /// - Returns: the time until the next round.
    func round() async throws -> Duration {
        if !requested.isEmpty, api.clock.monotonic >= nextRequest {
            nextRequest = api.clock.monotonic + Limits.requestPause
            for stack in exchange(&requested, with: []) { try await look(at: stack) }
        }
        if await lists.takeNews(),
            looks > 0 || api.snapshot.contains(NewerImages.self, where: { $0.gap == .readingTags })
        {
            try await look { [api] in api.snapshot.newerImages(of: $0)?.gap == .readingTags }
        }
        if timeToDailyLook <= .zero { try await lookAtAll() }
        // The services of a stack are updated together, so a look must have stored all its findings.
        guard looks == 0 else { return Limits.windowPause }
        let snapshot = api.snapshot
        let waiting = Set(
            snapshot.all(NewerImages.self) { $0.update != nil }.compactMap { row in
                snapshot.get(Service.self, row.id).flatMap { snapshot.newerImages(of: $0) == nil ? nil : $0.spec.stack }
            })
        for stack in waiting.sorted() where looks == 0 {
            try await ImageUpdate(api: api, registries: registries, stack: stack).run()
        }
        let pauses = [
            timeToDailyLook, waiting.isEmpty ? Limits.longestPause : Limits.windowPause,
            requested.isEmpty ? Limits.longestPause : nextRequest - api.clock.monotonic,
        ]
        return max(pauses.min() ?? .zero, .zero)
    }

    private var timeToDailyLook: Duration {
        let (snapshot, now) = (api.snapshot, api.now())
        let settings = snapshot.appSettings(at: now)
        guard settings.looksDaily, let last = settings.lookedAt ?? snapshot.all(Cluster.self).first?.createdAt,
            snapshot.contains(
                Service.self,
                where: { $0.spec.pinnedImage.digest != nil || $0.spec.labels?[Label.imageUpdate.name] != nil })
        else { return Limits.longestPause }
        return last + Limits.day - now
    }

    private func lookAtAll() async throws {
        // First, so that a leader that keeps failing does not ask the registries again and again.
        try await api.update { transaction in
            var settings = transaction.snapshot.appSettings(at: transaction.now)
            settings.lookedAt = transaction.now
            try transaction.put(settings)
            let gone = transaction.snapshot.all(NewerImages.self).filter {
                !transaction.snapshot.has(Service.self, $0.id)
            }
            for row in gone.prefix(1_000) { transaction.delete(NewerImages.self, row.id) }
        }
        try await look(at: nil)
        let snapshot = api.snapshot
        let news = snapshot.all(Service.self).compactMap { service in
            snapshot.newerImages(of: service).flatMap {
                Set($0.findings).isSubset(of: $0.reported) ? nil : (service, $0)
            }
        }
        guard !news.isEmpty, await announce(Self.summary(of: news)) else { return }
        for (_, sent) in news {
            try await api.update { transaction in
                guard var row = transaction.get(NewerImages.self, sent.id) else { return }
                row.reported = sent.findings
                try transaction.put(row)
            }
        }
    }

    private static func summary(of news: [(service: Service, row: NewerImages)]) -> String {
        let lines = news.map { service, row in
            let newer = (row.digest == nil ? [] : ["a new build"]) + row.tags
            return "\(service.name ?? service.id) (\(service.spec.pinnedImage.name)): \(newer.joined(separator: ", "))"
        }
        let count = news.count == 1 ? "1 service has" : "\(news.count) services have"
        return "\(count) newer images. \(lines.sorted().joined(separator: "; "))"
    }
}
