import Agent
import Channels
import Dispatcher
import HTTP
import Manager
import Model
import Overlay
import Platform
import Store

/// How a node gets its part in a cluster: it founds, joins or restores one, or resumes what it was.
extension Membership {
    /// A new cluster with this node as its first manager.
    static func found(_ request: SwarmInitRequest, in environment: MembershipEnvironment) async throws -> Membership {
        let addresses = try NodeAddresses(
            configuration: environment.configuration, advertise: request.advertiseAddress,
            dataPath: request.dataPathAddress, dataPathPort: request.dataPathPort, towards: nil)
        try HostNetwork.check(environment.configuration.gatewaySubnets)
        let clusterID = Identifier.random()
        let authority = try request.authority(for: clusterID)
        let identity = try NodeIdentity(
            founding: addresses, clusterID: clusterID, by: authority,
            validity: try request.certificateValidity())
        return try await begin(identity, in: environment) {
        } found: {
            try await $0.initialize(request, by: authority)
        }
    }

    /// The first manager of a cluster; the identity is written down last, so that a failure or a crash on the way leaves a node
    /// that is in none. The next start removes what is left then.
    private static func begin(
        _ identity: NodeIdentity, in environment: MembershipEnvironment, prepare: () async throws -> Void,
        found: @escaping @Sendable (ManagerRole) async throws -> Void
    ) async throws -> Membership {
        let membership = try Membership(identity, environment, isNew: true)
        let folder = environment.managerFolder(of: identity)
        do {
            try Files.createDurableDirectories(folder.path, mode: 0o700)
            try folder.disclaim()
            try await membership.openFirstSites()
            try await prepare()
            try await membership.takeUp(found)
            try environment.identityFile.save(await membership.identity)
            try folder.claim()
        } catch {
            await membership.stop()
            environment.discovery.leaveCluster()
            await environment.agent.endTasks(within: AgentRole.Limits.leave)
            try? environment.identityFile.remove()
            try? await membership.sites.remove()
            try? ManagerFolder.removeAll(of: identity, in: environment.configuration.dataDirectory)
            throw error
        }
        return membership
    }

    /// A cluster that exists, by token.
    static func join(_ request: SwarmJoinRequest, in environment: MembershipEnvironment) async throws -> Membership {
        let joining = try await Joining(request, environment.configuration, loop: environment.loops.cluster)
        return try await joining.run { identity in
            let membership = try Membership(identity, environment, isNew: true)
            do {
                if identity.role == .manager { try environment.managerFolder(of: identity).noteBeginning() }
                // Before anything counts on this node: after a crash here it resumes as the member that it then is.
                try environment.identityFile.save(await membership.identity)
                try await membership.openFirstSites()
                try await membership.takeUp()
            } catch {
                // Nothing counts on it yet, so it may take all back.
                try? await membership.leave(force: true)
                throw error
            }
            return membership
        }
    }

    /// A cluster that is gone, from a backup of its state, with this node as its only manager.
    static func restore(
        _ backup: Backup, for recovery: ClusterRecovery?, advertise: String?, dataPath: String?,
        in environment: MembershipEnvironment
    ) async throws -> Membership {
        guard let cluster = backup.snapshot.all(Cluster.self).first else {
            throw HTTPError(.badRequest, "the backup does not contain a cluster")
        }
        let addresses = try NodeAddresses(
            configuration: environment.configuration, advertise: advertise, dataPath: dataPath,
            dataPathPort: cluster.dataPathPort, towards: nil)
        try HostNetwork.check(environment.configuration.gatewaySubnets)
        let now = environment.time.wall
        let newRoot = try CertificatePolicy.replacement(in: backup.snapshot, now: now)
        let authority = try newRoot ?? CertificatePolicy.authority(in: backup.snapshot, now: now)
        // Where the backup was made while the root was being changed, workers come with certificates of either.
        var roots = [authority.root]
        if newRoot == nil {
            roots = try Certificate.all(pem: [UInt8](CertificatePolicy.roots(in: backup.snapshot).utf8))
        }
        let identity = try NodeIdentity(
            founding: addresses, clusterID: cluster.id, by: authority,
            validity: CertificatePolicy.validity(in: backup.snapshot), trusting: roots)
        return try await begin(identity, in: environment) {
            try await ManagerRole.layDown(backup, for: identity, environment, root: newRoot, recovery: recovery)
        } found: {
            try await $0.waitToLead()
        }
    }

    /// The cluster that the node was in when it stopped.
    static func resume(_ stored: NodeIdentity, in environment: MembershipEnvironment) async throws -> Membership {
        let environment = environment.listening(on: stored.listenAddress.flatMap { SocketAddress.parse($0) })
        // A crash may have come right after the identity was written down.
        if stored.role == .manager { try environment.managerFolder(of: stored).claim() }
        let membership = try Membership(stored, environment)
        // Before anything uses the former address: the host may have another one than when it stopped.
        do { try await membership.followAddress() } catch {
            // A full disk, say. It is noted once there is space.
            membership.log.warning("cannot note the address of this node", ["error": "\(error)"])
        }
        await membership.lookForOriginal(at: stored.advertiseAddress)
        let identity = await membership.identity
        var isForced = false
        if environment.configuration.forcesNewCluster, await membership.original == nil {
            // Other managers may answer through the tunnels, and must then not be forced out.
            try await membership.openSites()
            isForced = try await ManagerRole.forceNewCluster(of: identity, environment)
        } else {
            try ManagerRole.allowForcing(identity, environment)
        }
        do { try await membership.takeUp(replacingEndedRoot: isForced) } catch {
            // After an unlock it is tried again, and must not find the state and the port in use.
            await membership.stop()
            if isForced { try? ManagerRole.allowForcing(identity, environment) }
            throw error
        }
        return membership
    }
}
