import Model
package import Platform

extension Node {
    /// Whether the node has been down for so long that its tasks count as orphaned, as in Swarm. Should it come back, it is told to stop
    /// them.
    ///
    /// Nobody writes of a node that stays down, so that its last change was when it went. A later one, as of a label, only delays this.
    package func isLost(at now: Timestamp) -> Bool { status.state == .down && now - updatedAt >= Defaults.lostNode }
}
