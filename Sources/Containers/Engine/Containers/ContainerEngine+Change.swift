import Platform

extension ContainerEngine {
    /// Stops a container if it runs, and starts it.
    ///
    /// - Parameter signal: instead of its own stop signal.
    public func restart(_ id: String, grace: Duration? = nil, signal: Int32? = nil) async throws {
        // A start that is under way must not count as the start of this restart.
        while table[id]?.life.isStarting == true { await startIsOver(id) }
        send(.userRestartBegan(.init(grace: grace, signal: signal)), to: id)
        defer { send(.userRestartEnded, to: id) }
        try await stop(id, grace: grace, signal: signal, by: .restart)
        guard table[id]?.life.isRestartCancelled != true else {
            throw EngineError(.conflict, "the restart of container \(id) was cancelled by a later stop or kill")
        }
        do { try await start(id) } catch let error as EngineError where error.code == .conflict {
            // Another client may have started it meanwhile.
            guard table[id]?.isAlive == true else { throw error }
        }
        tell("restart", id)
    }

    /// Gives a container another name.
    public func rename(_ id: String, to name: String) async throws {
        let former = try record(id)
        let name = name.hasPrefix("/") ? String(name.dropFirst()) : name
        try ContainerName.check(name)
        guard name != former.name else {
            throw EngineError(
                .invalid, "Renaming a container with the same name as its current name: rename from \(name) to \(name)")
        }
        try refuseTaken(name)
        try update(id) { $0.name = name }
        tell("rename", id, ["oldName": "/" + former.name])
        await networking.rename(id, to: name)
    }

    func refuseTaken(_ name: String) throws {
        guard let other = table.all.first(where: { $0.name == name }) else { return }
        throw EngineError(
            .conflict,
            "Conflict. The container name \"/\(name)\" is already in use by container \"\(other.id)\". "
                + "You have to remove (or rename) that container to be able to reuse that name.")
    }
}
