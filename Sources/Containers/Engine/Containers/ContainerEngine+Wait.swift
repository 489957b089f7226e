import Platform

extension ContainerEngine {
    /// Waits for a container's end; returns at once if it has ended.
    public func wait(_ id: String) async throws -> ContainerExit {
        guard table[id] != nil, let exit = await waitForExit(id, atMost: nil) else { throw Self.missing(id) }
        return exit
    }

    /// Waits for a container's end, but no longer than the limit; nil if it still runs then.
    func waitForExit(_ id: String, atMost limit: Duration?) async -> ContainerExit? {
        await firstValue(of: id, atMost: limit) { [time] record in
            guard let record else {
                return ContainerExit(code: 137, wasOutOfMemory: false, at: time.wall, error: "removed")
            }
            return record.exit
        }
    }

    /// Waits until a start that is under way has succeeded or failed.
    func startIsOver(_ id: String) async { await wait(for: id) { !$0.life.isStarting } }

    /// Waits until a container that has ended has given back its networks and mounts.
    package func released(_ id: String) async { await wait(for: id) { !$0.life.isReleasing } }

    /// Waits until the condition has held, or the container is removed. It may no longer hold when the caller goes on.
    func wait(for id: String, until condition: @escaping (ContainerRecord) -> Bool) async {
        guard let record = table[id], !condition(record) else { return }
        _ = await firstValue(of: id, atMost: nil) { $0.map(condition) == false ? nil : true }
    }

    /// The first value that `read` finds in a container's record, now or after a change; nil after the limit.
    ///
    /// - Parameter read: gets nil for a container that is removed, and must then return a value.
    private func firstValue<Value: Sendable>(
        of id: String, atMost limit: Duration?, _ read: @escaping (ContainerRecord?) -> Value?
    ) async -> Value? {
        var timer: EventLoop.Timer?
        defer { timer?.cancel() }
        return await withCheckedContinuation { continuation in
            let ticket = table.observe(id) { record in
                guard let value = read(record) else { return false }
                continuation.resume(returning: value)
                return true
            }
            guard let ticket, let limit else { return }
            timer = loop.schedule(after: limit) { [weak self] in
                if self?.assumeIsolated({ $0.table.dismiss(ticket, of: id) }) == true {
                    continuation.resume(returning: nil)
                }
            }
        }
    }

    /// An event that a client waits for, by its name in the Engine API.
    enum WaitCondition: String, Sendable {
        /// At once for a container that does not run.
        case notRunning = "not-running"
        case nextExit = "next-exit"
        case removed
    }

    /// Waits for a container's end as asked for, and answers its exit code: 0 if it never ran, and that of a failure if it could not be
    /// started. What happens after this call is not missed, also when the answer is awaited later.
    func end(of id: String, _ condition: WaitCondition) throws -> @Sendable (ContainerEngine) async -> Int32 {
        let record = try record(id)
        if condition == .notRunning, !record.isAlive, record.state != .starting { return { _ in record.exitCode } }
        let following = events.listen().following
        return { engine in
            if condition == .notRunning, record.state == .starting {
                await engine.startIsOver(id)
                // A failed start posts no event.
                if let now = try? await engine.record(id), now.startError != nil { return now.exitCode }
            }
            var last = record.exitCode
            for await event in following where event.type == "container" && event.id == id {
                if event.action == "die", let code = event.attributes["exitCode"].flatMap({ Int32($0) }) {
                    last = code
                    if condition != .removed { return last }
                } else if event.action == "destroy" {
                    return last
                }
            }
            // Cut off for being too slow, or cancelled.
            return (try? await engine.record(id).exitCode) ?? last
        }
    }
}
