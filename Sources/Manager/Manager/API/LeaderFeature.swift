internal import Model
internal import Platform
internal import Store

/// A capability of the leader that the core does not know: its handlers of the API, its checks of what is written, and its loops.
///
/// A feature is made for each term, and once without a term. Every node has that one, because it needs the rights of all handlers.
protocol LeaderFeature: Sendable {
    /// Runs until its task is cancelled, at the end of the term.
    typealias Loop = @Sendable () async -> Void

    /// Adds its handlers. They find the feature of the present term by `ClusterAPI.feature`.
    func register(in leader: inout LeaderRoutes)

    /// Checks its labels in the specification of a service.
    func check(_ spec: ServiceSpec) throws

    /// Checks its labels in the specification of a node.
    func check(_ spec: NodeSpec) throws

    /// Checks a write of a service against the state and the caller's rights. That includes rollbacks.
    ///
    /// - Parameter former: nil for a new service.
    func check(_ service: Service, after former: Service?, in view: AccessView) throws

    /// Adds its own writes to the removal of a service by a user.
    func noteRemoval(of service: Service, in transaction: inout Transaction) throws

    /// Empty without a term.
    var loops: [Loop] { get }
}

extension LeaderFeature {
    func check(_ spec: ServiceSpec) throws {}
    func check(_ spec: NodeSpec) throws {}
    func check(_ service: Service, after former: Service?, in view: AccessView) throws {}
    func noteRemoval(of service: Service, in transaction: inout Transaction) throws {}
}

/// The parts of a manager that the loops of one term of leadership work with.
struct Term: Sendable {
    let api: ClusterAPI
    let dispatcher: Dispatcher
    let members: any MemberGroup

    var store: Store { api.store }
    var proposer: any Proposer { api.proposer }
    var clock: any TimeSource { api.clock }
    /// Nil where no node can be asked.
    var nodeClient: ClusterAPI.NodeClient? { api.nodeClient }
}
