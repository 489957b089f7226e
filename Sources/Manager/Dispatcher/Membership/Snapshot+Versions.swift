import Model
package import Store

extension Snapshot {
    /// Returns why a node of this `ProtocolVersion` may not join or become a manager, or nil if it may.
    ///
    /// The last release is accepted only during an upgrade. After it, the state and the assignments may have what that release
    /// cannot read, and no planner asks for the version of a node.
    package func refusal(ofNewMember subject: String, version: Int?) -> String? {
        if let refusal = ProtocolVersion.refusal(of: subject, version: version) { return refusal }
        guard version ?? 0 < ProtocolVersion.current, !isUpgrading else { return nil }
        return
            "\(subject) runs Martlet \(ProtocolVersion.oldestAcceptedRelease), and the cluster runs a newer version. "
            + "Upgrade clusterd there first"
    }
}
