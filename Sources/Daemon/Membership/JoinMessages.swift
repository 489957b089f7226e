package import FoundationEssentials
package import Model

/// Messages of a joining node on a join channel, which is encrypted, to a manager that has proved to be one. One JSON
/// object a frame.
package enum JoinerMessage: Codable, Sendable {
    case request(JoinRequest)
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
    /// `isFinal` says that every manager would refuse it. Earlier releases leave that out.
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

package struct JoinAnswer: Codable, Sendable {
    /// PEM; it says who the node is: its id, its role, its cluster.
    package var certificate: String
    /// PEM; the one that the token names.
    package var rootCertificate: String
    /// PEM; all that are to be trusted, that one among them. Nil from managers of an earlier version: that one alone.
    package var roots: String?
    package var dataPathPort: UInt16
    package var managers: [ManagerEndpoint]
}
