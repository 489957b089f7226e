import Model
import Platform

/// Keeps the identity tokens of tasks current. A task waits for its first token as it does for its secrets.
extension Worker {
    /// Requests tokens from the leader until the session ends. It begins with all of them, because the keys may have changed.
    func requestIdentityTokens(over connection: any DispatcherConnection) async throws {
        identityChanges = Signal()
        identities.renewAll()
        await ControlLoop(to: "request identity tokens", on: loop.time, wokenBy: identityChanges).run {
            let tasks = machines.filter { !$1.status.state.isTerminal && $1.task.spec.identityAudience != nil }
            let request = identities.nextRequest(for: tasks.keys.sorted(), at: loop.time.monotonic)
            if !request.taskIDs.isEmpty { try await connection.send(.identityRequest(taskIDs: request.taskIDs)) }
            return request.wait
        }
        throw CancellationError()
    }

    /// Requests new tokens for all tasks now.
    func renewIdentityTokens() {
        identities.renewAll()
        identityChanges.wake()
    }

    /// - Parameter tokens: by task ID.
    func take(identityTokens tokens: [String: String]) async {
        for (id, token) in tokens.sorted(by: { $0.key < $1.key }) where machines[id] != nil {
            files.identityTokens[id] = token
            if await writeIdentityToken(of: id) { identities.noteToken(of: id, at: loop.time.monotonic) }
        }
        resupply()
    }

    /// Gives a running container the newest token of its task. Returns false if that fails.
    @discardableResult
    func writeIdentityToken(of taskID: String) async -> Bool {
        guard let token = files.identityTokens[taskID] else { return true }
        do {
            try await engine.renewFile(Label.identity.name, of: Self.containerID(taskID), with: Array(token.utf8))
            return true
        } catch {
            log.warning("cannot renew an identity token", ["task": taskID, "error": "\(error)"])
            return false
        }
    }
}
