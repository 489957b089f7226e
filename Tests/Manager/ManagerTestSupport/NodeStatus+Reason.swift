import Model
import Planning

extension NodeStatus {
    /// A status with a reason and its message, as the dispatcher writes it.
    init(state: NodeState, because reason: NodeReason, address: String? = nil) {
        self.init(state: state, address: address)
        note(reason)
    }
}
