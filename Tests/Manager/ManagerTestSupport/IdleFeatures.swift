import Platform
import Store

@testable import ControlAPI
@testable import Manager
@testable import Planning

/// The features of a manager that has no term: all handlers and checks, and no loops.
let idleFeatures = Manager.features(in: nil, Manager.Equipment())

extension ServiceRules {
    init(view: AccessView, takesRoutes: Bool = false) {
        self.init(view: view, features: idleFeatures, takesRoutes: takesRoutes)
    }
}

extension ClusterAPI {
    init(
        store: Store, proposer: any Proposer, operations: any ClusterOperations,
        now: @escaping @Sendable () -> Timestamp
    ) {
        self.init(store: store, proposer: proposer, operations: operations, features: { idleFeatures }, now: now)
    }

    /// Puts a feature in the place of the idle one.
    mutating func use(_ feature: some LeaderFeature) {
        let others = idleFeatures.filter { type(of: $0) != type(of: feature) }
        features = { others + [feature] }
    }
}
