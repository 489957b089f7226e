import Channels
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
            first: try asJoiner(request.availability ?? .active))
    }

    /// On the only member of a group.
    func waitToLead() async throws {
        let deadline = ContinuousClock.now + Limits.founding
        while !isLeading {
            guard ContinuousClock.now < deadline else {
                throw HTTPError(.internalServerError, "the first manager of the new cluster did not become its leader")
            }
            try await Task.sleep(for: .milliseconds(10))
        }
    }

    /// This node, as one that comes into the cluster.
    func asJoiner(_ availability: NodeAvailability) throws -> Joiner {
        Joiner(
            nodeID: identity.nodeID, role: .manager,
            description: HostFacts.current.nodeDescription(name: environment.configuration.name),
            availability: availability, address: identity.advertiseAddress,
            dataPathAddress: identity.dataPathAddress,
            certificate: NodeCertificate(try identity.openCredentials().value))
    }
}
