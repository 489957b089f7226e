package import Model

extension Node {
    /// The node as the object of an alert.
    package var alertObject: Alert.Object { Alert.Object("node", id: id, name: displayName) }

    /// The problems that the node has reported about its host. They may be outdated while it is down.
    package var reportedAlerts: [Alert] {
        ([problem].compactMap(\.self) + (description.hostNetwork?.problems ?? [])).map { problem in
            let isDisk = hasFullDisk && problem == self.problem
            return Alert(
                isDisk ? .diskFull : .nodeProblem, about: alertObject, key: isDisk ? nil : problem,
                reason: "\(displayName): \(problem)")
        }
    }
}

extension [Node] {
    /// One alert for each node that is down while another node has its host name. A host that joins again is a new node.
    package var oldEntryAlerts: [Alert] {
        let live = Set(lazy.filter { $0.status.state != .down }.map(\.description.hostname))
        return filter { $0.status.state == .down && live.contains($0.description.hostname) }.map { node in
            let demotion = node.spec.role == .manager ? "'clusterctl node demote \(node.id)' and " : ""
            return Alert(
                .nodeProblem, about: node.alertObject,
                reason:
                    "\(node.description.hostname) is also listed as a node that is down. If the host has joined again, run "
                    + "\(demotion)'clusterctl node rm \(node.id)' to remove the old entry")
        }
    }
}
