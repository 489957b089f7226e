import Model
import Store

extension ClusterTask {
    /// The task as users see it: it is not ready while a sidecar that it needs fails its readiness check, because it gets no traffic then.
    func withReadinessOfSidecars(in snapshot: Snapshot) -> ClusterTask {
        guard let needed = neededMembers, let nodeID, isServing else { return self }
        let sidecars = snapshot.taskSet(onNode: nodeID).filter {
            $0.mainTask?.id == id && needed.contains($0.serviceID) && $0.desiredState <= .running
                && !$0.status.state.isTerminal
        }
        let served = Set(sidecars.filter(\.isServing).map(\.serviceID))
        guard
            let unready = sidecars.first(where: { $0.status.failedReadiness != nil && !served.contains($0.serviceID) })
        else { return self }
        var task = self
        task.status.failedReadiness = "the sidecar \(unready.serviceName) is not ready"
        return task
    }
}
