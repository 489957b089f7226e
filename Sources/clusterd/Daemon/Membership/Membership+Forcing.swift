import HTTP
import Model
import Platform
import Raft

/// `init --force-new-cluster`, which does in the running daemon what its flag of that name does at a start.
extension Membership {
    /// Refuses the request while nothing has been stopped yet.
    func checkForcing(_ request: SwarmInitRequest) async throws {
        guard let manager else {
            throw HTTPError(
                .serviceUnavailable, "--force-new-cluster only works on a manager, but this node is a worker")
        }
        let own = try identity.location().advertise
        if let text = request.advertiseAddress, !text.isEmpty,
            try NodeAddresses.address(text, port: own.port ?? 0, what: "advertise address") != own
        {
            throw HTTPError(
                .badRequest,
                "this node advertises \(own). Leave --advertise-addr out, or restart clusterd with it first")
        }
        guard
            try environment.listening(asRequested: request.listenAddress).chosenListenAddress
                == environment.chosenListenAddress
        else {
            throw HTTPError(
                .badRequest,
                "a member cannot change its listen address. Leave --listen-addr out, or restart clusterd with it first")
        }
        do {
            try await ManagerRole.refuseWithQuorum(
                manager.raft.status.configuration, identity, environment, advice: "Nothing was changed")
        } catch { throw HTTPError(.conflict, "\(error)") }
        // A full disk would otherwise be noticed after the manager has stopped.
        let folder = environment.managerFolder(of: identity).path
        try await runOnThread(named: "force") { try FormerManagers.load(from: folder).save(in: folder) }
    }

    /// Resumes a manager without the other ones.
    static func resumeAlone(_ identity: NodeIdentity, in environment: MembershipEnvironment) async throws -> Membership
    {
        var forcing = environment
        forcing.configuration.forcesNewCluster = true
        try ManagerRole.allowForcing(identity, environment)
        // A flag that was left in the daemon's settings must stay spent.
        defer {
            if !environment.configuration.forcesNewCluster { try? ManagerRole.allowForcing(identity, environment) }
        }
        return try await resume(identity, in: forcing)
    }
}
