package import ControlAPI
package import Model
import Planning

/// The identity tokens of tasks, and the keys that sign them.
package struct IdentityFeature: LeaderFeature {
    package let loops: [Loop]

    package init(_ term: LeaderTerm?) {
        loops = term.map { [IdentityKeyLoop(api: $0.api, dispatcher: $0.dispatcher).run] } ?? []
    }

    package func register(in leader: inout LeaderRoutes) { IdentityRoutes.register(in: &leader) }

    package func check(_ spec: ServiceSpec) throws {
        guard let audience = spec.labels?[TaskIdentity.label], !TaskIdentity.isAudience(audience) else { return }
        throw Refusal(
            .invalid,
            "the label \(TaskIdentity.label) must be one audience without spaces or commas, such as vault or "
                + "sts.amazonaws.com, not '\(audience.prefix(60))'")
    }
}
