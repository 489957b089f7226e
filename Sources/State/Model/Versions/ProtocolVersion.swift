/// The version of all that Martlet's programs exchange: replicated commands, messages between nodes, and the API.
///
/// It is checked when a node joins or registers, and when `clusterctl` connects. Other code asks only `Snapshot.isUpgrading`.
public enum ProtocolVersion {
    /// The protocol version of this build. Each release raises it by one.
    public static let current: Int = 17
    /// The protocol version of the last release. A cluster of that release upgrades node by node.
    public static let oldestAccepted: Int = 16
    /// The name of that release, for messages.
    public static let oldestAcceptedRelease: String = "0.6.0"

    /// Returns why a program is refused and what to do about it, or nil if its version is accepted.
    ///
    /// - Parameters:
    ///   - subject: the program or its node, such as "node host2".
    ///   - version: its protocol version; nil if it announces none.
    public static func refusal(of subject: String, version: Int?) -> String? {
        guard version ?? 0 < oldestAccepted else { return nil }
        return "\(subject) runs a version of Martlet older than \(oldestAcceptedRelease). Stop clusterd on all nodes, "
            + "upgrade them all, and start it again. Containers keep running meanwhile"
    }
}
