import APIClient
import Model
import Platform

extension Node {
    /// The node as the object of an alert.
    var alertObject: Alert.Object { Alert.Object("node", id: id, name: displayName) }

    /// The problems that the node has reported about its host. They may be outdated while it is down.
    var reportedAlerts: [Alert] {
        let (conditions, other) = (conditions ?? [], problemWithoutConditions)
        let warnsOfDisk = hasFullDisk && !conditions.contains { $0.kind == .diskFull }
        return conditions.map(alert)
            + otherProblems.map { problem in
                let isDisk = warnsOfDisk && problem == other
                return Alert(
                    isDisk ? .diskFull : .nodeProblem, about: alertObject, key: isDisk ? nil : problem,
                    reason: "\(displayName): \(problem)")
            }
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
