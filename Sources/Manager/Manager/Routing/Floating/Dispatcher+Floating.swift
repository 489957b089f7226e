internal import Model
internal import Platform
internal import Store

/// Keeps the proxy's floating address on one node.
extension Dispatcher {
    /// The time between two checks for a silent holder.
    private static let floatingCheck: Duration = .milliseconds(250)

    /// Runs until the task is cancelled.
    func placeFloatingAddress() async {
        await ControlLoop(to: "place the floating address", on: clock, wokenBy: floatingChanges).run {
            guard let plan else { return nil }
            let snapshot = store.snapshot
            let settings = snapshot.proxySettings
            let address = settings.floatingAddress.flatMap { AddressRange($0) }
            guard address != nil || floating.isInUse else { return nil }
            let candidates = plan.proxies.nodeIDs.sorted().compactMap { id -> FloatingHandover.Candidate? in
                guard sessions[id] != nil, let node = snapshot.get(Node.self, id),
                    node.reaches(dispatchLevel: DispatchLevel.floatingAddress)
                else { return nil }
                return .init(
                    nodeID: id, isAvailable: !node.isDrained && !node.status.isStopped,
                    isServing: proxies[id]?.report?.isRunning, hasProblem: proxies[id]?.report?.problem != nil)
            }
            let due = floating.plan(address, command: settings.floatingCommand, among: candidates, at: clock.monotonic)
            for id in due { sessions[id]?.signal.wake() }
            return floating.isInUse ? Self.floatingCheck : nil
        }
    }

    func note(_ report: FloatingReport, on session: AgentSession) {
        var report = report
        report.problem = report.problem.map { String($0.prefix(ProxySession.problemCharacters)) }
        floating.note(report, from: session.nodeID, at: clock.monotonic)
        floatingChanges.wake()
    }
}
