package import Model
import Platform

extension Node {
    /// The node as the object of an alert.
    package var alertObject: Alert.Object { Alert.Object("node", id: id, name: displayName) }

    /// The problems that the node has reported about its host. They may be outdated while it is down.
    package var reportedAlerts: [Alert] {
        let (conditions, other) = (conditions ?? [], problemWithoutConditions)
        let warnsOfDisk = hasFullDisk && !conditions.contains { $0.kind == .diskFull }
        return conditions.map(alert)
            + ([other].compactMap(\.self) + (description.hostNetwork?.problems ?? [])).map { problem in
                let isDisk = warnsOfDisk && problem == other
                return Alert(
                    isDisk ? .diskFull : .nodeProblem, about: alertObject, key: isDisk ? nil : problem,
                    reason: "\(displayName): \(problem)")
            }
    }

    /// `problem` without the messages of the conditions, which it repeats at its end for earlier versions.
    private var problemWithoutConditions: String? {
        guard let problem, let first = conditions?.first?.message else { return problem }
        return problem.after(bytes: first) != nil ? nil : String(problem.cut(bytes: "; \(first)").before)
    }

    /// A full disk and memory pressure share their IDs with the alerts about high usage, so one fault is one alert.
    private func alert(about condition: NodeCondition) -> Alert {
        let (reason, key) = ("\(displayName): \(condition.message)", condition.kind.rawValue)
        return switch condition.kind {
        case .diskFull: Alert(.diskFull, about: alertObject, reason: reason)
        case .memoryPressure: Alert(.memoryFull, about: alertObject, reason: reason)
        case .noInodes: Alert(.diskFull, about: alertObject, key: key, reason: reason)
        default: Alert(.nodeProblem, .critical, about: alertObject, key: key, reason: reason)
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
