package import ControlAPI

/// The identity tokens of tasks, and the keys that sign them.
package struct IdentityFeature: LeaderFeature {
    package let loops: [Loop]

    package init(_ term: LeaderTerm?) {
        loops = term.map { [IdentityKeyLoop(api: $0.api, dispatcher: $0.dispatcher).run] } ?? []
    }

    package func register(in leader: inout LeaderRoutes) { IdentityRoutes.register(in: &leader) }
}
