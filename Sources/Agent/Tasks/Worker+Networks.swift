import Model
import Platform

/// The cluster's networks on this node: recorded, then given to the kernel and the resolver.
extension Worker {
    /// - Parameter changes: what made it of the state before; nil if it came as a whole.
    func apply(_ state: NetworkState, after changes: NetworkStateChanges? = nil) async {
        networkState = state
        appliedNetworks = nil
        record { try store.save(state, after: changes) }
        do {
            // On its own: the connection that brought the state may end meanwhile, and the node has the state all the same.
            try await Task { try await applyWithoutFailedTasks() }.value
            appliedNetworks = state.revision
        } catch {
            log.error("cannot apply the network state", ["error": String(describing: error)])
            applyLater(state.revision)
        }
    }

    /// Stops the traffic to a task of this node that has ended, is unhealthy, or fails a check. The managers do the same, unless the node
    /// is cut off. A task that the node has restarted, or that passes its check, gets it again.
    func withdrawIfFailed(_ taskID: String) {
        guard let machine = machines[taskID], !isWithdrawalPending else { return }
        let hasFailed =
            (machine.hasStoppedServing || machine.restarts.count > 0)
            && networkState.networks.contains { $0.endpoints.contains { $0.isReady && $0.taskID == taskID } }
        guard hasFailed || machine.task.spec.hasTrafficChecks && machine.status.state >= .running else { return }
        isWithdrawalPending = true
        // Ends when the state is applied. Tasks that fail before it begins share it.
        Task {
            isWithdrawalPending = false
            do { try await applyWithoutFailedTasks() } catch {
                appliedNetworks = nil
                applyLater(networkState.revision)
            }
        }
    }

    private func applyWithoutFailedTasks() async throws {
        var state = networkState
        for (network, content) in networkState.networks.enumerated() {
            for (place, endpoint) in content.endpoints.enumerated() where endpoint.nodeID == nodeID && endpoint.isInUse
            {
                guard let machine = machines[endpoint.taskID] else { continue }
                let hasResigned = endpoint.role == .leader && machine.status.leaderClaim == nil
                guard hasResigned || machine.hasStoppedServing else { continue }
                state.networks[network].endpoints[place].isReady = false
                if endpoint.role == .leader { state.expectLeader(of: endpoint.serviceID) }
                if hasResigned || endpoint.role == .follower {
                    state.networks[network].endpoints[place].role = .candidate
                } else if endpoint.role == nil, machine.status.failedReadiness != nil {
                    state.networks[network].endpoints[place].role = .unready
                }
            }
        }
        for (place, port) in state.publishedPorts.enumerated()
        where port.hostTaskID.flatMap({ machines[$0]?.status.failedReadiness }) != nil {
            state.publishedPorts[place].hostTaskID = PublishedPort.noTask
        }
        try await networking.apply(state)
    }

    /// The managers say nothing more until something changes.
    private func applyLater(_ revision: UInt64) {
        _ = loop.schedule(after: Self.rest) { [weak self] in
            // The loop's block cannot wait for the kernel and the resolver.
            Task { await self?.applyAgain(revision) }
        }
    }

    private func applyAgain(_ revision: UInt64) async {
        guard networkState.revision == revision, appliedNetworks == nil else { return }
        do {
            try await applyWithoutFailedTasks()
            if networkState.revision == revision { appliedNetworks = revision }
        } catch { applyLater(revision) }
    }
}

extension NetworkState {
    /// Makes new connections to a service wait, as the managers do once they know that it has lost its leader.
    fileprivate mutating func expectLeader(of serviceID: String) {
        for network in networks.indices {
            guard let place = networks[network].services.firstIndex(where: { $0.id == serviceID }) else { continue }
            networks[network].services[place].expectsTask = true
        }
        for (place, port) in publishedPorts.enumerated() where port.serviceID == serviceID && port.hostTaskID == nil {
            publishedPorts[place].expectsTask = true
        }
    }
}

extension Endpoint {
    /// Whether a name of its service leads to it, or did so for connections that are still open.
    fileprivate var isInUse: Bool { isReady || role == .leader || role == .follower }
}
