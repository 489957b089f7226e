public import Model
internal import Platform

/// The addresses of an instance on the cluster's networks, and the port on which it listens there.
public struct InstanceNetworks: Codable, Sendable, Hashable {
    /// `CatalogCoding` sends it as a tagged address of this name.
    static let tag = "martlet-networks"

    /// Its address is a list of `NETWORK=ADDRESS`, separated by commas. One string takes the least memory.
    let packed: ServiceAddress

    /// Nil if there are no addresses.
    public init?(_ addresses: [NetworkAddress], port: Int) {
        guard !addresses.isEmpty else { return nil }
        let text = addresses.map { $0.networkID + "=" + $0.address }.joined(separator: ",")
        packed = ServiceAddress(address: text, port: port)
    }

    init(packed: ServiceAddress) { self.packed = packed }

    /// The address on the first of these networks that the instance is on.
    func address(on networks: [NetworkAddress]) -> ServiceAddress? {
        let entries = packed.address.split(byte: ",").map { $0.cut(byte: "=") }
        for network in networks {
            guard let address = entries.first(where: { $0.before == network.networkID })?.after else { continue }
            return ServiceAddress(address: String(address), port: packed.port)
        }
        return nil
    }
}
