import Platform

/// A task's address on one network, without a prefix length.
public struct NetworkAddress: Codable, Sendable, Hashable {
    public let networkID: String
    public let address: String

    public init(networkID: String, address: String) {
        self.networkID = networkID
        self.address = address
    }
}

extension ClusterTask {
    /// Its first address on each network, without the ingress network and the proxy's.
    public var networkAddresses: [NetworkAddress] {
        (networksAttachments ?? []).compactMap { attachment in
            let name = attachment.network.spec.name
            guard name != Network.ingressName, name != Network.proxyName, let first = attachment.addresses.first else {
                return nil
            }
            return NetworkAddress(networkID: attachment.network.id, address: String(first.cut(byte: "/").before))
        }
    }
}
