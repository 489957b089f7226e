import Model
import Planning
import Platform
import Store
import Synchronization

/// Keeps the proxy's floating address on one node, by the decisions of `FloatingHandover`.
final class FloatingPlacement: Sendable {
    /// The time between two checks for a silent holder.
    private static let check: Duration = .milliseconds(250)

    private struct State {
        var handover: FloatingHandover
        /// The sessions of the connected agents, by node ID.
        var sessions: [String: AgentSession] = [:]
    }

    /// Wakes `run`.
    let changes = Signal()
    private let store: Store
    private let clock: any TimeSource
    private let state: Mutex<State>

    init(store: Store, clock: any TimeSource) {
        (self.store, self.clock) = (store, clock)
        state = Mutex(State(handover: FloatingHandover(termBegin: clock.monotonic)))
    }

    var handover: FloatingHandover { state.withLock { $0.handover } }

    func connect(_ session: AgentSession) { state.withLock { $0.sessions[session.nodeID] = session } }

    func disconnect(_ nodeID: String) {
        state.withLock { state in
            state.sessions[nodeID] = nil
            state.handover.disconnect(nodeID)
        }
    }

    func note(_ given: FloatingReport, from nodeID: String) {
        var report = given
        report.problem = report.problem.map { String($0.prefix(ProxySession.problemCharacters)) }
        state.withLock { $0.handover.note(report, from: nodeID, at: clock.monotonic) }
        changes.wake()
    }

    /// The order that the node lacks. It counts as sent.
    func takeOrder(for nodeID: String) -> FloatingOrder? { state.withLock { $0.handover.takeOrder(for: nodeID) } }

    /// Runs until the task is cancelled.
    func run(among proxies: ProxySessions) async {
        await ControlLoop(to: "place the floating address", on: clock, wokenBy: changes).run {
            guard let plan = proxies.plan else { return nil }
            let snapshot = store.snapshot
            let settings = snapshot.proxySettings
            let address = settings.floatingAddress.flatMap { AddressRange($0) }
            guard address != nil || handover.isInUse else { return nil }
            let able = plan.nodeIDs.sorted().compactMap { id -> FloatingHandover.Candidate? in
                guard let node = snapshot.get(Node.self, id) else { return nil }
                let report = proxies.report(of: id)
                return .init(
                    nodeID: id, isAvailable: !node.isDrained && !node.status.isStopped, isServing: report?.isRunning,
                    hasProblem: report?.problem != nil)
            }
            let due = state.withLock { state in
                let connected = able.filter { state.sessions[$0.nodeID] != nil }
                return state.handover
                    .plan(address, command: settings.floatingCommand, among: connected, at: clock.monotonic)
                    .compactMap { state.sessions[$0] }
            }
            for session in due { session.signal.wake() }
            return handover.isInUse ? Self.check : nil
        }
    }
}
