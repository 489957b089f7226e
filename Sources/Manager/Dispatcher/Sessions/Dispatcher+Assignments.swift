import Channels
import Model
import Platform
import Store

/// Assignments of nodes: computed from the state after every change, and sent if something is new.
extension Dispatcher {
    func note(_ events: [ChangeEvent]) {
        for event in events { concerned.add(event) }
        requestAssignments(forJoin: events.allSatisfy(\.isJoin))
    }

    func assign() async {
        await ControlLoop(to: "assign tasks", on: clock, wokenBy: signal, rest: Limits.assignmentRest).run {
            let former = plan
            let current = AssignmentPlan(store.snapshot, after: former)
            plan = current
            proxies.follow(current.proxies, asOf: current.revision)
            if current.sites.edition != former?.sites.edition { images.follow(current.sites.map) }
            let woken = concerned
            concerned = .none
            lookAtLeavingTasks()
            wakeSessions(of: woken, current, since: former)
            floating.changes.wake()
            return nil
        }
    }

    /// Wakes the sessions of these nodes, and of those whose networks changed. One that waits for the end of a pause looks then, unless
    /// the news is urgent: while a large service starts, something changes all the time.
    private func wakeSessions(of nodes: ConcernedNodes, _ plan: AssignmentPlan, since former: AssignmentPlan?) {
        guard let former else { return wake(.all) }
        // A task is told to stop when every node has considered that, also those that are not on its networks.
        if !plan.leaving.isSubset(of: former.leaving) { return wake(.all) }
        var due = nodes.union(ProxySessions.nodes(concernedBy: plan.proxies, since: former.proxies))
        if plan.hasUrgentNews(since: former) {
            due = due.union(plan.nodesWithOtherNetworks(than: former, onlyUrgent: true))
        }
        // A session that is woken twice would compute its assignment twice.
        wake(due.union(plan.nodesWithOtherNetworks(than: former))) {
            due.contains($0.nodeID) || deliveries[$0.id]?.isWaiting != true
        }
    }

    private func wake(_ nodes: ConcernedNodes, where isDue: (AgentSession) -> Bool = { _ in true }) {
        switch nodes {
        case .all: for session in sessions.values where isDue(session) { session.signal.wake() }
        case .some(let ids):
            for session in ids.compactMap({ sessions[$0] }) where isDue(session) { session.signal.wake() }
        }
    }

    /// The tasks that are to stop, and whose nodes are not told so yet.
    private var held: Set<String> {
        let routed = proxies.heldTasks
        return routed.isEmpty ? drain.held : drain.held.union(routed)
    }

    /// Tells nodes of tasks that are to stop once the others have heard that these take no more traffic.
    func lookAtLeavingTasks() {
        guard let plan else { return }
        let before = held
        // A task that took no traffic leaves without a change that others have to hear of.
        let networkWait = drain.update(plan.leaving, revision: plan.networks.urgent, at: clock.monotonic) { revision in
            sessions.values.allSatisfy {
                plan.hasLeft($0.nodeID) || deliveries[$0.id]?.hasApplied(revision) ?? true
            } && !isAwaitingNodes
        }
        let wait = [networkWait, proxies.updateHeldTasks(plan.proxies)].compactMap(\.self).min()
        if held != before { wake(.all) }
        drainTimer?.cancel()
        guard let wait else { return }
        // Replaced by the next look; the end of the term cancels it.
        drainTimer = Task { [clock] in
            guard (try? await clock.sleep(for: wait)) != nil else { return }
            self.lookAtLeavingTasks()
        }
    }

    /// Each session is served for itself, so that an agent that takes nothing holds up nobody else. Returns when the connection
    /// takes nothing more: its agent comes back.
    func deliver(to session: AgentSession) async {
        for await _ in session.signal.wakes {
            do {
                if plan != nil, deliveries[session.id] != nil,
                    try await !volumes.sendOrders(to: session)
                {
                    resume(session, after: VolumeSessions.interval)
                }
                guard let plan else { continue }
                guard plan.knows(session.nodeID) else {
                    // The plan may be older than the node. The next round wakes this session again.
                    if store.snapshot.has(Node.self, session.nodeID) { continue }
                    return try await session.connection.send(.refused(reason: Self.removed(session.nodeID)))
                }
                if plan.hasLeft(session.nodeID) { continue }
                let step = deliveries[session.id]?.next(
                    plan, for: session.nodeID, holding: held, at: clock.monotonic)
                var messages = deliveries[session.id]?.sites(in: plan) ?? []
                switch step {
                case .rest, nil: break
                case .wait(let pause): resume(session, after: pause)
                case .send(let assignments): messages += assignments
                }
                // After the networks, so that the proxy reaches its new targets.
                if step != nil { messages += proxies.messages(for: session.nodeID, plan.proxies) }
                if let order = floating.takeOrder(for: session.nodeID) { messages.append(.floatingAddress(order)) }
                for message in messages { try await session.connection.send(message) }
                // It may be the last node that others wait for, with nothing to acknowledge.
                if drain.isSpreading { lookAtLeavingTasks() }
            } catch ChannelError.frameTooLong(let length) {
                return log.error(
                    "a node's assignments do not fit in one message: move some of its tasks",
                    ["node": session.nodeID, "bytes": length])
            } catch {
                return log.debug("the connection to an agent failed", ["node": session.nodeID, "error": "\(error)"])
            }
        }
    }

    private func resume(_ session: AgentSession, after pause: Duration) {
        // At most one for each session; one that outlives its session does nothing.
        Task { [clock] in
            try? await clock.sleep(for: pause)
            deliveries[session.id]?.resume()
            session.signal.wake()
        }
    }
}
