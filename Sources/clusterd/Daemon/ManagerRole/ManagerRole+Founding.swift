import Agent
import Channels
import Dispatcher
import HTTP
import Manager
import Model
import Platform

/// The first manager of a cluster.
extension ManagerRole {
    /// Makes the cluster, on the node that founds it.
    func initialize(_ request: SwarmInitRequest, by authority: CertificateAuthority) async throws {
        try await waitToLead()
        try await manager.found(
            request, clusterID: identity.clusterID, authority: authority, dataPathPort: identity.dataPathPort,
            first: try Joiner(
                founder: identity, environment.configuration, availability: request.availability ?? .active))
    }

    /// On the only member of a group.
    func waitToLead() async throws {
        guard try await time.poll(every: Limits.foundingPoll, within: Limits.founding, until: { isLeading }) else {
            throw HTTPError(.internalServerError, "the first manager of the new cluster did not become its leader")
        }
    }
}

extension Joiner {
    /// This node as the first manager of a new or restored cluster.
    init(founder identity: NodeIdentity, _ configuration: DaemonConfiguration, availability: NodeAvailability) throws {
        self.init(
            nodeID: identity.nodeID, role: .manager, description: HostFacts.current.nodeDescription(configuration),
            availability: availability, address: identity.advertiseAddress, dataPathAddress: identity.dataPathAddress,
            certificate: NodeCertificate(try identity.openCredentials().value))
    }
}
