/// Users, their sessions, and their logins by password or through a provider.
struct UserFeature: LeaderFeature {
    let desk: LoginDesk

    var loops: [Loop] { [] }

    func register(in leader: inout LeaderRoutes) {
        SessionRoutes.register(in: &leader)
        UserRoutes.register(in: &leader)
        ProviderRoutes.register(in: &leader)
        LoginRoutes.register(in: &leader)
    }
}

extension ClusterAPI {
    var logins: LoginDesk { feature(UserFeature.self).desk }
}
