/// A problem that `clusterctl doctor` has found, and what to do about it.
package struct Finding: Codable, Sendable, Equatable {
    /// How much a finding matters.
    package enum Severity: String, Codable, Sendable {
        /// Something does not work.
        case error
        /// Something will stop working, or a feature is missing.
        case warning
    }

    /// The groups of checks, in the order in which they are shown.
    package enum Check: String, Codable, Sendable, CaseIterable {
        case nodes, ports, mtu, firewall, network, names, clocks, disks, programs
    }

    package var severity: Severity
    package var check: Check
    /// The name of the node on which the user has to act.
    package var node: String
    package var problem: String
    package var advice: String

    package init(_ severity: Severity, _ check: Check, on node: String, _ problem: String, advice: String) {
        (self.severity, self.check, self.node, self.problem, self.advice) = (severity, check, node, problem, advice)
    }

    /// The finding in two lines.
    package var text: String { "\(node): \(problem).\n    \(advice)" }

    enum CodingKeys: String, CodingKey {
        case severity = "Severity"
        case check = "Check"
        case node = "Node"
        case problem = "Problem"
        case advice = "Advice"
    }
}
