internal import Platform

/// The names that Consul's agents give to an address whose kind they know.
private enum AddressNames {
    static func ofKind(_ address: String) -> [String] {
        if IPv4Address(address) != nil { return ["lan_ipv4", "wan_ipv4"] }
        return IPv6Address(address) == nil ? [] : ["lan_ipv6", "wan_ipv6"]
    }

    /// The name of the other kind of address that something with this one may have.
    static func other(than address: String) -> String { address.contains(byte: ":") ? "lan_ipv4" : "lan_ipv6" }
}

extension CatalogNode {
    /// A node with its address under all names that Consul's agents give to theirs: `lan`, `wan`, `lan_ipv4`, `wan_ipv4`.
    public init(id: String, name: String, ownAddress: String, meta: [String: String] = [:]) {
        self.init(id: id, name: name, address: ownAddress, meta: meta)
        for name in ["lan", "wan"] + AddressNames.ofKind(ownAddress) { taggedAddresses[name] = ownAddress }
    }
}

extension CatalogService {
    /// Adds the names that Consul's agents give to the address of a service, unless the client uses them.
    mutating func tagAddress() {
        for name in AddressNames.ofKind(address) where taggedAddresses[name] == nil {
            taggedAddresses[name] = ServiceAddress(address: address, port: port)
        }
    }

    /// The tagged addresses that clients see. Those of a task follow from its address, so that they take no memory.
    var shownAddresses: [String: ServiceAddress] {
        guard taskID != nil, !address.isEmpty else { return taggedAddresses }
        var service = self
        service.tagAddress()
        return service.taggedAddresses
    }
}

extension CatalogNode {
    /// Its IPv6 address if the other one is an IPv4 address, or the other way round; empty if it has one only.
    public var otherAddress: String { taggedAddresses[AddressNames.other(than: address)] ?? "" }
}

extension CatalogInstance {
    /// The same of the instance, or of its node where it has no address of its own.
    public var otherAddress: String {
        if service.address.isEmpty { return node.otherAddress }
        return service.taggedAddresses[AddressNames.other(than: service.address)]?.address ?? ""
    }
}
