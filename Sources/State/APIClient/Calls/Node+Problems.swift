package import Model
import Platform

extension Node {
    /// The problems that the node has reported about its host, each with the node's name.
    package var reportedProblems: [String] {
        ((conditions ?? []).map(\.message) + otherProblems).map { "\(displayName): \($0)" }
    }

    /// The reported problems that are not conditions.
    package var otherProblems: [String] {
        [problemWithoutConditions].compactMap(\.self) + (description.hostNetwork?.problems ?? [])
    }

    /// `problem` without the messages of the conditions, which it repeats at its end.
    package var problemWithoutConditions: String? {
        guard let problem, let first = conditions?.first?.message else { return problem }
        return problem.after(bytes: first) != nil ? nil : String(problem.cut(bytes: "; \(first)").before)
    }
}

extension [Node] {
    /// A warning for each node that is down while another node has its host name, by node ID. A host that joins again is a new node.
    package var oldEntryWarnings: [String: String] {
        let live = Set(lazy.filter { $0.status.state != .down }.map(\.description.hostname))
        var warnings: [String: String] = [:]
        for node in self where node.status.state == .down && live.contains(node.description.hostname) {
            let demotion = node.spec.role == .manager ? "'clusterctl node demote \(node.id)' and " : ""
            warnings[node.id] =
                "\(node.description.hostname) is also listed as a node that is down. If the host has joined again, run "
                + "\(demotion)'clusterctl node rm \(node.id)' to remove the old entry"
        }
        return warnings
    }
}
