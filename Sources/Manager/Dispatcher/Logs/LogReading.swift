package import DockerAPI
import Model
package import Platform
package import Store
import Synchronization

/// One reader's log: asks the agents for the lines of its tasks. While it follows, it asks for those of later tasks too, and
/// asks again where an agent was away. What cannot be had is said in the log itself, on stderr, where the reader looks.
///
/// Agents send as fast as the reader takes the lines.
package final class LogReading: Sendable {
    package enum Limits {
        /// Between two looks at which tasks there are.
        static let pause: Duration = .milliseconds(50)
        /// When agents that were away are looked for again.
        static let retry: Duration = .seconds(1)
    }

    /// Lines that an agent sent at once.
    struct Piece: Sendable {
        var entries: [LogEntry]
        let subscription: String?
        /// Bytes that count against the subscription's window; nil for the manager's own notes.
        let size: Int?
    }

    /// How a subscription ended.
    enum End: Sendable, Equatable {
        case complete
        case failed(String)
        case lost
    }

    /// The request to one agent.
    private struct Part {
        let nodeID: String
        let taskIDs: [String]
        /// Lines that the agent sends once more, by task: the first ones of an instant.
        var repeated: [String: Place] = [:]
        /// Bytes that the reader took since the agent was last told.
        var taken = 0
    }

    /// How far a task's log was read: up to so many lines of an instant. Lines that are written at once have one timestamp.
    private struct Place {
        let instant: Timestamp
        var count = 1
    }

    private struct State {
        /// Until its only reader has it.
        var stream: LogLines.Stream?
        var parts: [String: Part] = [:]
        /// Tasks of which no more is to come.
        var ended: Set<String> = []
        /// Tasks whose absence was said.
        var missed: Set<String> = []
        /// Where to go on, by task.
        var last: [String: Place] = [:]
        /// When tasks were first asked for.
        var begun: [String: Timestamp] = [:]
        var order = LogOrder()

        /// Notes lines that came, and returns those that the reader does not have yet.
        mutating func note(_ entries: [LogEntry], from id: String) -> [LogEntry] {
            var new: [LogEntry] = []
            var rest = entries[...]
            while let taskID = rest.first?.taskID {
                // Nearly always all of them are of one task.
                let run = rest.prefix { $0.taskID == taskID }
                rest = rest[run.endIndex...]
                let fresh = note(run, of: taskID, from: id)
                if fresh.count == entries.count { return entries }
                new += fresh
            }
            return new
        }

        private mutating func note(
            _ entries: ArraySlice<LogEntry>, of taskID: String, from id: String
        ) -> ArraySlice<LogEntry> {
            guard let part = parts[id], part.taskIDs.contains(taskID) else { return entries }
            // An agent that is asked once more begins with the lines of the last instant.
            let repeated = part.repeated[taskID]
            let known = entries.prefix(repeated?.count ?? 0).prefix { $0.timestamp == repeated?.instant }
            if !known.isEmpty { parts[id]?.repeated[taskID]?.count -= known.count }
            let fresh = entries[known.endIndex...]
            guard let instant = fresh.last?.timestamp else { return fresh }
            var place = Place(instant: instant, count: 0)
            for entry in fresh.reversed() {
                guard entry.timestamp == instant else { break }
                place.count += 1
            }
            if let former = last[taskID], former.instant == instant, place.count == fresh.count {
                place.count += former.count
            }
            last[taskID] = place
            return fresh
        }
    }

    private let subject: LogSubject
    private let options: LogOptions
    private let store: Store
    private let broker: LogBroker
    private let now: @Sendable () -> Timestamp
    private let mayGoOn: @Sendable (Snapshot) -> Bool
    private let continuation: LogLines.Stream.Continuation
    private let signal = Signal()
    /// Wakes who tells agents to send more.
    private let taken = Signal()
    private let state: Mutex<State>

    package init(
        of subject: LogSubject, _ options: LogOptions, store: Store, broker: LogBroker,
        now: @escaping @Sendable () -> Timestamp,
        mayGoOn: @escaping @Sendable (Snapshot) -> Bool = { _ in true }
    ) {
        self.subject = subject
        self.options = options
        self.store = store
        self.broker = broker
        self.now = now
        self.mayGoOn = mayGoOn
        let (stream, continuation) = LogLines.Stream.makeStream()
        self.continuation = continuation
        state = Mutex(State(stream: stream))
    }

    /// The lines as they come, for one reader. Programmer error to ask twice.
    package func lines() -> LogLines {
        let stream = state.withLock { state in
            defer { state.stream = nil }
            return state.stream
        }
        guard let stream else { preconditionFailure("a log has one reader") }
        return LogLines(stream) { [self] piece in take(piece) }
    }

    /// Reads until the end, or until its task is cancelled, which it is when the reader goes.
    ///
    /// - Parameter dispatcher: the leader's at the moment of asking; nil if this manager leads no more.
    package func run(_ dispatcher: @escaping @Sendable () -> Dispatcher?) async {
        let (_, feed) = store.watch(limit: 1)
        defer { feed.cancel() }
        let follows = options.follow
        await withTaskGroup(of: Void.self) { group in
            if follows {
                group.addTask { [signal] in while await feed.nextBatch() != nil { signal.wake() } }
                group.addTask { [signal] in
                    while !Task.isCancelled {
                        try? await Task.sleep(for: Limits.retry)
                        signal.wake()
                    }
                }
            }
            group.addTask { await self.ask(dispatcher) }
            group.addTask { await self.askForMore(dispatcher) }
            await group.next()
            group.cancelAll()
        }
        continuation.finish()
        await cancelParts(dispatcher())
    }

    /// Ends `run` when nobody reads.
    package func onTermination(_ body: @escaping @Sendable () -> Void) { continuation.onTermination = { _ in body() } }

    // MARK: Messages of agents

    func deliver(_ whole: Piece) {
        var piece = whole
        state.withLock { state in
            if let id = piece.subscription { piece.entries = state.note(whole.entries, from: id) }
            // Within the lock, because the agents deliver side by side.
            let due = whole.entries.isEmpty ? state.order.close(piece.subscription ?? "") : state.order.add(piece)
            for piece in due { continuation.yield(piece) }
        }
    }

    /// The order of lines does not wait for this subscription any more.
    private func stopWaiting(for id: String) {
        state.withLock { state in
            for piece in state.order.close(id) { continuation.yield(piece) }
        }
    }

    /// The reader has it: its agent may send as much again.
    private func take(_ piece: Piece) {
        let isMuch = state.withLock { state in
            guard let id = piece.subscription, let size = piece.size else { return false }
            state.parts[id]?.taken += size
            return (state.parts[id]?.taken ?? 0) >= Self.share
        }
        if isMuch { taken.wake() }
    }

    /// An agent is told once the reader took half of the window.
    private static let share = DispatchLimits.logWindow / 2

    private func askForMore(_ dispatcher: @Sendable () -> Dispatcher?) async {
        for await _ in taken.wakes {
            let due = state.withLock { state in
                let due = state.parts.filter { $0.value.taken >= Self.share }
                for id in due.keys { state.parts[id]?.taken = 0 }
                return due
            }
            for (id, part) in due {
                // A connection that fails ends the part.
                try? await dispatcher()?.connection(of: part.nodeID)?.send(
                    .logMore(subscription: id, bytes: part.taken))
            }
        }
    }

    func end(of id: String, _ end: End) {
        guard let part = state.withLock({ $0.parts[id] }) else { return }
        stopWaiting(for: id)
        // Before the part is over: the log ends with its last one, and nothing can be said in it any more.
        switch end {
        case .complete: break
        case .failed(let reason): say("the log of this task is incomplete: \(reason)", part.taskIDs, part.nodeID)
        case .lost: miss(part.taskIDs, part.nodeID)
        }
        state.withLock { state in
            state.parts[id] = nil
            if end != .lost { state.ended.formUnion(part.taskIDs) }
        }
        signal.wake()
    }

    // MARK: Asking them

    private func ask(_ dispatcher: @Sendable () -> Dispatcher?) async {
        signal.wake()
        for await _ in signal.wakes {
            guard let dispatcher = dispatcher() else { return continuation.finish(throwing: LogError.leaderChanged) }
            guard mayGoOn(store.snapshot) else { return continuation.finish(throwing: LogError.notAllowed) }
            if await round(dispatcher) { return }
            try? await Task.sleep(for: Limits.pause)
            if Task.isCancelled { return }
        }
    }

    /// Asks for what is not asked for yet; true when no more is to come.
    private func round(_ dispatcher: Dispatcher) async -> Bool {
        let tasks = tasks()
        let busy = state.withLock { state in
            state.ended.formIntersection(tasks.map(\.id))
            return state.ended.union(state.parts.values.flatMap(\.taskIDs))
        }
        var byNode: [String: [ClusterTask]] = [:]
        // Before that the agent does not know the task, and would say that there is no log.
        for task in tasks where task.status.state >= .accepted && !busy.contains(task.id) {
            if let nodeID = task.nodeID { byNode[nodeID, default: []].append(task) }
        }
        // The past lines of the first tasks are sorted. None is passed on until all of their nodes are asked.
        let sorts = state.withLock { $0.begun.isEmpty } && byNode.values.joined().count > 1
        if sorts { state.withLock { $0.order.open("") } }
        for nodeID in byNode.keys.sorted() { await ask(nodeID, for: byNode[nodeID] ?? [], sorts: sorts, dispatcher) }
        stopWaiting(for: "")
        return isOver(tasks)
    }

    private func tasks() -> [ClusterTask] {
        let snapshot = store.snapshot
        if let id = subject.taskID { return snapshot.get(ClusterTask.self, id).map { [$0] } ?? [] }
        return snapshot.tasks(ofService: subject.serviceID)
    }

    private func isOver(_ tasks: [ClusterTask]) -> Bool {
        let (isIdle, ended) = state.withLock { ($0.parts.isEmpty, $0.ended) }
        guard isIdle else { return false }
        guard options.follow else { return true }
        if subject.taskID != nil { return tasks.allSatisfy { ended.contains($0.id) } }
        return store.snapshot.get(Service.self, subject.serviceID) == nil
    }

    private func ask(_ nodeID: String, for tasks: [ClusterTask], sorts: Bool, _ dispatcher: Dispatcher) async {
        guard let connection = await dispatcher.connection(of: nodeID) else { return away(tasks, nodeID) }
        // What was read up to some line goes on behind it; the rest is read as it was asked for.
        let now = now()
        let (last, begun) = state.withLock { state in
            defer { for task in tasks where state.begun[task.id] == nil { state.begun[task.id] = now } }
            return (state.last, state.begun)
        }
        var requests: [(ids: [String], options: LogOptions)] = []
        var fresh: [String] = []
        for id in tasks.map(\.id) {
            var rest = options
            rest.tail = nil
            if let place = last[id] {
                rest.since = place.instant
            } else if options.tail == 0, let instant = begun[id] {
                // Lines that were written while the agent was away are new to the reader.
                rest.since = max(options.since ?? instant, instant)
            } else {
                fresh.append(id)
                continue
            }
            requests.append(([id], rest))
        }
        if !fresh.isEmpty { requests.append((fresh, options)) }
        for (ids, options) in requests {
            let id = Identifier.random()
            var subscription = LogSubscription(id: id, taskIDs: ids, options: options, window: DispatchLimits.logWindow)
            if sorts { subscription.isSorted = true }
            state.withLock { state in
                state.parts[id] = Part(nodeID: nodeID, taskIDs: ids, repeated: last.filter { ids.contains($0.key) })
                state.missed.subtract(ids)
                if sorts { state.order.open(id) }
            }
            broker.add(id, from: nodeID, to: self)
            do {
                try await connection.send(
                    .logSubscribe(subscription))
            } catch {
                broker.remove(id)
                stopWaiting(for: id)
                state.withLock { $0.parts[id] = nil }
                away(tasks.filter { ids.contains($0.id) }, nodeID)
            }
        }
    }

    /// Their agent is not here: the reader is told, and who does not follow does not wait for it.
    private func away(_ tasks: [ClusterTask], _ nodeID: String) {
        let ids = tasks.map(\.id)
        miss(ids, nodeID)
        if !options.follow { state.withLock { $0.ended.formUnion(ids) } }
    }

    private func miss(_ taskIDs: [String], _ nodeID: String) {
        let news = state.withLock { state in taskIDs.filter { state.missed.insert($0).inserted } }
        say("the log of this task is incomplete: node \(nodeID) is not available", news, nodeID)
    }

    /// A line of the managers' own among those of the tasks.
    private func say(_ text: String, _ taskIDs: [String], _ nodeID: String) {
        let entries = taskIDs.map { taskID in
            LogEntry(timestamp: now(), stream: .stderr, taskID: taskID, nodeID: nodeID, bytes: Array("\(text)\n".utf8))
        }
        guard !entries.isEmpty else { return }
        continuation.yield(Piece(entries: entries, subscription: nil, size: nil))
    }

    private func cancelParts(_ dispatcher: Dispatcher?) async {
        let parts = state.withLock { state in
            defer { state.parts = [:] }
            return state.parts
        }
        for id in parts.keys { broker.remove(id) }
        guard let dispatcher, !parts.isEmpty else { return }
        // On its own, because the reading's task is cancelled by now and what an agent is told must not be.
        Task {
            for (id, part) in parts {
                try? await dispatcher.connection(of: part.nodeID)?.send(.logCancel(subscription: id))
            }
        }
    }
}
