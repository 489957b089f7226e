package import Model

/// A fault that a check of the host has found. `doctor` shows it as a finding, and the node reports it as a condition.
package struct HostFault: Sendable, Equatable {
    package let kind: NodeCondition.Kind
    let problem: String
    let advice: String

    package var condition: NodeCondition { NodeCondition(kind, message: "\(problem). \(advice)") }

    /// What helps against a full disk.
    package static let freeSpace = "Free some space; 'clusterctl system df' on that node shows what uses it"
    static let checkDisk = "Look for errors of the disk with 'journalctl -k' on that node"
}
