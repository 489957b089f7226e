import Model
import Platform
import Proxy

/// What an agent tells the leader about its tasks, its paths and its node.
extension DispatcherSession {
    /// Sends what changes as it changes; after a message that held much, waits for the more that is likely to come.
    func report(_ connection: any DispatcherConnection, _ reporter: VolumeReporter?) async throws {
        let changes = Signal()
        await worker.report(to: changes)
        changes.wake()
        for await _ in changes.wakes {
            let count = try await sendStatuses(connection, reporter)
            guard count > 0 else { continue }
            if count == DispatchLimits.statusesPerMessage { changes.wake() }
            try await time.pause(for: min(DispatchLimits.statusInterval, DispatchLimits.statusPause * count))
        }
        throw CancellationError()
    }

    /// Sends the statuses that have changed, and returns their number.
    private func sendStatuses(_ connection: any DispatcherConnection, _ reporter: VolumeReporter?) async throws -> Int {
        isReporting = true
        defer { isReporting = false }
        let statuses = await worker.takeChangedStatuses(atMost: DispatchLimits.statusesPerMessage)
        guard !statuses.isEmpty else { return 0 }
        do {
            // The managers bind a task to its anonymous volumes before they let it start.
            if await worker.mayHaveNewVolumes(statuses) { try await reporter?.send() }
            try await connection.send(.taskStatuses(statuses))
        } catch {
            await worker.putBack(statuses)
            throw error
        }
        return statuses.count
    }

    /// Reports to the leader, and each later one, which nodes answer none of this node's probes, and which only the small ones.
    public func report(silentNodes: [String], losingLargePackets: [String]) {
        let silent = Array(silentNodes.prefix(DispatchLimits.silentNodes))
        let losing = Array(losingLargePackets.prefix(DispatchLimits.silentNodes))
        guard silent != self.silentNodes || losing != nodesLosingLargePackets else { return }
        self.silentNodes = silent
        nodesLosingLargePackets = losing
        pathChanges.wake()
    }

    func reportPaths(_ connection: any DispatcherConnection) async throws {
        let changes = Signal()
        pathChanges = changes
        if !silentNodes.isEmpty || !nodesLosingLargePackets.isEmpty { changes.wake() }
        for await _ in changes.wakes {
            try await connection.send(.silentNodes(silentNodes))
            try await connection.send(.nodesLosingLargePackets(nodesLosingLargePackets))
        }
        throw CancellationError()
    }

    /// Probes the hosts that the leader asks about, and reports those that answer.
    func answerProbeRequests(_ connection: any DispatcherConnection, _ requests: Signal) async throws {
        for await _ in requests.wakes {
            guard let request = probeRequest.take() else { continue }
            let answering = await probeNodes(request.nodes)
            if answering.isEmpty { continue }
            try await connection.send(.probed(answering: answering, nanoseconds: request.nanoseconds))
        }
        throw CancellationError()
    }

    /// Says what the node is whenever that has changed.
    func registerAgain(_ connection: any DispatcherConnection, _ changes: Signal) async throws {
        for await _ in changes.wakes {
            try await connection.send(.register(await describe()))
        }
        throw CancellationError()
    }

    /// The node's description of itself, without its tasks.
    func describe() async -> Registration {
        var message = await registration()
        if worker.images != nil { message.abilities?.append(.imageSharing) }
        if proxy != nil, NodeProxy.isInstalled { message.abilities?.append(.haproxy) }
        message.abilities? += volumes?.work?.abilities ?? []
        ending?.add(to: &message)
        return message
    }
}
