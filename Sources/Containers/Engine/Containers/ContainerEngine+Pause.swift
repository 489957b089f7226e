import Platform

extension ContainerEngine {
    /// Freezes all processes of a container.
    public func pause(_ id: String) async throws {
        await startIsOver(id)
        switch try record(id).state {
        case .running: break
        case .paused: throw EngineError(.conflict, "Container \(id) is already paused")
        default: throw EngineError(.conflict, "Container \(id) is not running")
        }
        try await freeze(id)
        send(.paused, to: id)
    }

    /// Pauses a container unless it is paused already, has ended or ends meanwhile. Returns whether it did.
    package func pauseIfRunning(_ id: String) async throws -> Bool {
        do { try await pause(id) } catch {
            if table[id]?.state == .running { throw error }
            return false
        }
        return true
    }

    /// In a control group of version 1, the kernel may not catch up with processes that start others. runc then gives up after a
    /// fraction of a second and lets all go on; on a busy machine, the next attempt or the one after it succeeds. An attempt may take
    /// seconds there: ten are made in any case.
    private func freeze(_ id: String) async throws {
        let end = time.monotonic + .seconds(10)
        var attempts = 0
        while true {
            attempts += 1
            do { return try await runtimes.maker(of: id).pause(id) } catch {
                guard attempts < 10 || time.monotonic < end, table[id]?.state == .running else {
                    throw error
                }
                log.info("cannot pause a container yet", ["container": id, "error": "\(error)"])
            }
            try await time.pause(for: .milliseconds(100))
        }
    }

    /// Resumes the processes of a paused container.
    public func unpause(_ id: String) async throws {
        guard try record(id).state == .paused else { throw EngineError(.conflict, "Container \(id) is not paused") }
        let runtime = runtimes.maker(of: id)
        do { try await runtime.resume(id) } catch {
            // A `PauseGuard` of the former daemon may have done it.
            guard try await runtime.status(id)?.status == "running" else { throw error }
        }
        send(.resumed, to: id)
    }

    /// Has a container resumed if this daemon ends before the guard is dismissed.
    public func guardPause(of id: String) throws -> PauseGuard { try PauseGuard(id, runtimes.maker(of: id)) }
}
