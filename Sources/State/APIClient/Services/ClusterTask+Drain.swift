package import Model

extension [ClusterTask] {
    /// The tasks that have not ended on their node.
    package var unfinished: [ClusterTask] { filter { !$0.status.state.isTerminal && $0.status.state >= .assigned } }

    /// The tasks that a drain leaves running, because their volumes are on the node.
    package var boundToVolumes: [ClusterTask] { filter { $0.boundVolumes != nil && $0.desiredState <= .running } }

    /// The tasks that a drain ends: all but the bound ones and the members of their groups.
    package var leavingOnDrain: [ClusterTask] {
        let bound = Set(boundToVolumes.map(\.id))
        return filter { !bound.contains($0.id) && !bound.contains($0.mainTask?.id ?? "") }
    }
}
