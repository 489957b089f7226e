package import ControlAPI

/// Users, their sessions, and their logins by password or through a provider.
package struct UserFeature: LeaderFeature {
    package let desk: LoginDesk

    package init(desk: LoginDesk) { self.desk = desk }

    package var loops: [Loop] { [] }

    package func register(in leader: inout LeaderRoutes) {
        SessionRoutes.register(in: &leader)
        UserRoutes.register(in: &leader)
        ProviderRoutes.register(in: &leader)
        LoginRoutes.register(in: &leader)
    }
}

extension ClusterAPI {
    var logins: LoginDesk { feature(UserFeature.self).desk }
}
