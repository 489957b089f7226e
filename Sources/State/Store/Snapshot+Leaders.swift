public import Model

extension Snapshot {
    /// The leader of a service with a leader check; nil while it has none. It may be stopping or not ready.
    public func leader(ofService id: String) -> ClusterTask? {
        ClusterTask.leader(among: taskSet(ofService: id).filter(\.claimsLeadership)) { read(Node.self, $0, \.status) }
    }
}

extension Transaction {
    /// Makes a task's new claim the newest of its service, and challenges all earlier claims.
    ///
    /// A previous leader on a silent node cannot respond to that. It therefore does not lead again when the new leader fails.
    public mutating func recordClaim(of task: inout ClusterTask) {
        let id = task.id
        let others = snapshot.taskSet(ofService: task.serviceID).filter { $0.leadership != nil && $0.id != id }
        var leadership = task.leadership ?? TaskLeadership()
        leadership.term = (others.compactMap(\.leadership?.term).max() ?? 0) + 1
        task.leadership = leadership
        for var other in others where other.claimsLeadership {
            other.leadership?.challenge += 1
            putLast(other)
        }
    }
}
