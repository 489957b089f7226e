package import Channels
package import FoundationEssentials
package import Model
package import Platform

/// Messages of a joining node on a join channel, which is encrypted, to a manager that has proved to be one. One JSON
/// object a frame.
package enum JoinerMessage: Codable, Sendable {
    case request(JoinRequest)
    /// In place of `request`, from a worker with a rejoin token.
    case rejoin(RejoinRequest)
    /// The answer is stored and, for a manager, its Raft member listens: it may be counted as a voter from now on.
    case ready
    /// The node cannot take up its role, and forgets it; with the reason.
    case gaveUp(String)
}

/// Answers of the manager.
package enum JoinHostMessage: Codable, Sendable {
    case admitted(JoinAnswer)
    /// Only the leader admits: ask there.
    case redirect(ManagerEndpoint)
    /// `isFinal` says that every manager would refuse it.
    case refused(String, isFinal: Bool? = nil)
    /// The node is a full member.
    case complete
}

package struct JoinRequest: Codable, Sendable {
    /// As the operator gave it; what it is good for is the manager's to say.
    package var token: String
    /// PKCS#10 (DER), signed by the key that the node keeps to itself.
    package var certificateRequest: Data
    package var description: NodeDescription
    /// `IP:PORT`
    package var advertiseAddress: String
    package var dataPathAddress: String
    package var availability: NodeAvailability
    /// The IPv4 addresses of its host; nil from a release that is too old to join.
    package var hostAddresses: [IPv4Address]?
    /// The ID of the manager that was asked, if it shares a private network with the node. That manager sets it.
    package var neighbour: String?

    package init(
        token: String, certificateRequest: Data, description: NodeDescription, advertiseAddress: String,
        dataPathAddress: String, availability: NodeAvailability
    ) {
        self.token = token
        self.certificateRequest = certificateRequest
        self.description = description
        self.advertiseAddress = advertiseAddress
        self.dataPathAddress = dataPathAddress
        self.availability = availability
    }
}

/// A worker's request for a new certificate under its node ID, which the token names.
package struct RejoinRequest: Codable, Sendable {
    var token: String
    /// PKCS#10 (DER), signed by a new key.
    var certificateRequest: Data
}

package struct JoinAnswer: Codable, Sendable {
    /// PEM; it says who the node is: its id, its role, its cluster.
    package var certificate: String
    /// PEM; the one that the token names.
    package var rootCertificate: String
    /// PEM; all that are to be trusted, that one among them.
    package var roots: String
    package var dataPathPort: UInt16
    package var managers: [ManagerEndpoint]
    /// Nil while no node needs a tunnel. It has the addresses that the node is to announce.
    package var sites: SiteMap?

    /// The node's credentials, after checking that the certificate is for its key and of the token's root.
    package func credentials(
        key: PrivateKey, token: JoinToken, _ authentication: StrangerAuthentication
    ) throws(CertificateError) -> NodeCredentials {
        guard let root = try authentication.roots(pem: [UInt8](rootCertificate.utf8)).first,
            Digest.base36(root.digest) == token.clusterDigest
        else { throw .untrusted("the join token is for another root certificate") }
        let trusted: [Certificate] = try authentication.roots(pem: [UInt8](roots.utf8))
        let credentials = try NodeCredentials(
            key: key, certificate: Certificate(pem: [UInt8](certificate.utf8)), roots: trusted)
        guard credentials.issuer == root else {
            throw .untrusted("the root certificate of the join token did not issue it")
        }
        return credentials
    }
}

extension JoinRequest {
    /// Whether the node shares a private network with the manager whose connection from it has this origin: no router has translated that.
    func isFromNeighbour(at origin: SocketAddress?) -> Bool {
        guard case .ipv4(let host, _)? = origin?.unmapped, let own = SocketAddress.parse(advertiseAddress)?.ipv4Host
        else { return false }
        return !host.isPublic && !own.isPublic && (host == own || hostAddresses?.contains(host) == true)
    }
}
