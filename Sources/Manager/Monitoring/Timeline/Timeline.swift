import HTTP
import Model
public import Platform
public import Store

/// A manager's copy of the cluster's timeline: it records the applied changes, and keeps the records in a file (docs/design/timeline.md).
public actor Timeline {
    enum Limits {
        /// The file is rewritten when it has grown by half of its size after the last rewrite, and by this many bytes.
        static let growthBytes = 1 << 20
        /// The file is rewritten this often, so that expired records leave the disk.
        static let rewrite: Duration = .seconds(86_400)
        /// How long a caller waits until the file is loaded or rewritten.
        static let wait: Duration = .seconds(10)
        static let poll: Duration = .milliseconds(20)
    }

    /// The ID of this manager's node.
    nonisolated let nodeID: String
    nonisolated let recorder: TimelineRecorder
    private let file: TimelineFile
    private let clock: any TimeSource
    private let signal = Signal()
    private let log = Logger("timeline")
    private var history = TimelineHistory()
    private var isLoaded = false
    /// The records that the file lacks. Empty while `needsRewrite` is set.
    private var unwritten: [TimelineRecord] = []
    private var needsRewrite = false
    private var fileBytes = 0
    private var lastRewrite: (bytes: Int, time: Duration)
    /// The lowest number of a data key that the file needs; nil while it has no records.
    private var oldestKey: UInt32?

    /// Begins to record the changes of a store, which must not apply any during this call.
    public init(of store: Store, nodeID: String, in folder: String, keys: DataKeys, clock: any TimeSource) {
        self.nodeID = nodeID
        recorder = TimelineRecorder(observing: store, clock: clock, waking: signal)
        file = TimelineFile(folder: folder, keys: keys)
        self.clock = clock
        lastRewrite = (0, clock.monotonic)
    }

    /// Loads the file, and then writes new records to it until the task is cancelled.
    public func run() async {
        await load()
        let loop = ControlLoop(
            to: "write the timeline", on: clock, wokenBy: signal,
            rest: .times(10, within: .milliseconds(20)...(.seconds(2))),
            retry: Backoff(from: .seconds(1), to: .seconds(60)))
        await loop.run {
            try await save()
            return fileBytes == 0 ? nil : lastRewrite.time + Limits.rewrite - clock.monotonic
        }
    }

    /// Writes the waiting records. Outside of `run`, it may only be called after that has returned.
    public func save() async throws {
        collect()
        let isDue = fileBytes > 0 && clock.monotonic - lastRewrite.time >= Limits.rewrite
        let replaces = needsRewrite || isDue || fileBytes > lastRewrite.bytes * 3 / 2 + Limits.growthBytes
        guard isLoaded, replaces || !unwritten.isEmpty else { return }
        let (records, key) = (replaces ? history.records : unwritten, file.keys.newest)
        unwritten = []
        needsRewrite = false
        // Before the write, so that `reseal` does not give up a key that is just being used.
        oldestKey = oldestKey ?? key.number
        do {
            let bytes = try await runOnThread(named: "timeline") { [file] in
                try file.write(records, with: key, replacing: replaces)
            }
            fileBytes = replaces ? bytes : fileBytes + bytes
        } catch {
            needsRewrite = true
            unwritten = []
            throw error
        }
        guard replaces else { return }
        lastRewrite = (fileBytes, clock.monotonic)
        oldestKey = key.number
    }

    /// Has the file sealed with the newest data key.
    ///
    /// - Returns: whether the file needs no other key any more.
    public func reseal() async throws -> Bool {
        try await clock.poll(every: Limits.poll, within: Limits.wait) { requestResealing() }
    }

    /// The same without waiting for the rewrite.
    func requestResealing() -> Bool {
        guard let oldestKey, oldestKey < file.keys.newest.number else { return isLoaded }
        needsRewrite = true
        signal.wake()
        return false
    }

    /// The records of all changes that the store has applied.
    ///
    /// - Throws: `HTTPError` 503 if the file is not loaded in time.
    func present() async throws -> TimelineHistory {
        guard try await clock.poll(every: Limits.poll, within: Limits.wait, until: { isLoaded }) else {
            throw HTTPError(.serviceUnavailable, "this manager is still reading its timeline. Try again")
        }
        collect()
        return history
    }

    /// Adds records of another manager.
    ///
    /// - Returns: whether any of them was new and is kept.
    @discardableResult
    func add(_ records: [TimelineRecord]) -> Bool {
        let added = history.add(records, at: clock.wall)
        guard !added.isEmpty else { return false }
        if !needsRewrite { unwritten += added }
        signal.wake()
        return true
    }

    private func collect() {
        add(recorder.take())
        history.expire(at: clock.wall)
    }

    /// Reads the file. `run` begins with it.
    func load() async {
        defer { isLoaded = true }
        do {
            let content = try await runOnThread(named: "timeline") { [file] in try file.load() }
            if history.add(content.records, at: clock.wall).count < content.records.count { needsRewrite = true }
            fileBytes = content.bytes
            oldestKey = content.oldestKey
            guard content.damagedLines > 0 else { return }
            log.info("skipping damaged lines of the timeline", ["lines": content.damagedLines])
        } catch {
            log.warning("cannot read the timeline, starting a new one", ["error": "\(error)"])
        }
        needsRewrite = true
    }
}
