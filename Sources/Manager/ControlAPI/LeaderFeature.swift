package import Dispatcher
package import Model
package import Planning
package import Platform
package import Store

/// A capability of the leader that the core does not know: its handlers of the API, its checks of what is written, and its loops.
///
/// A feature is made for each term, and once without a term. Every node has that one, because it needs the rights of all handlers.
package protocol LeaderFeature: Sendable {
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
    package func check(_ spec: ServiceSpec) throws {}
    package func check(_ spec: NodeSpec) throws {}
    package func check(_ service: Service, after former: Service?, in view: AccessView) throws {}
    package func noteRemoval(of service: Service, in transaction: inout Transaction) throws {}
}

/// The parts of a manager that the loops of one term of leadership work with.
package struct LeaderTerm: Sendable {
    package let api: ClusterAPI
    package let dispatcher: Dispatcher
    package let members: any MemberGroup

    package init(api: ClusterAPI, dispatcher: Dispatcher, members: any MemberGroup) {
        (self.api, self.dispatcher, self.members) = (api, dispatcher, members)
    }

    package var store: Store { api.store }
    package var proposer: any Proposer { api.proposer }
    package var clock: any TimeSource { api.clock }
    /// Nil where no node can be asked.
    package var nodeClient: ClusterAPI.NodeClient? { api.nodeClient }
}
