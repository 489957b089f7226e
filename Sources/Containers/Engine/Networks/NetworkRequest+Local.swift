import DockerAPI
import Model
import Platform

/// The rules for networks of one node.
extension NetworkRequest {
    /// The network that is asked for.
    func localNetwork(at now: Timestamp) throws(EngineError) -> LocalNetwork {
        try checkName()
        let driver = driver ?? ""
        // Those that every engine of Docker's has.
        if ["host", "ipvlan", "macvlan", "null"].contains(driver) {
            throw EngineError(.unsupported, "the network driver '\(driver)' is not supported yet")
        }
        guard driver.isEmpty || driver == "bridge" else {
            throw EngineError(
                .notFound, "could not find plugin \(driver.prefix(80)) in v1 plugin registry: plugin not found")
        }
        try HostConfiguration.refuse(configOnly ?? false, "ConfigOnly")
        try HostConfiguration.refuse(enableIPv4 == false, "a network without IPv4")
        if ingress == true {
            throw EngineError(.invalid, "ingress network can only be created with the overlay driver")
        }
        if let driver = ipam?.driver, !driver.isEmpty, driver != "default" {
            throw EngineError(.unsupported, "the IPAM driver '\(driver.prefix(80))' is not supported")
        }
        if let name = ipam?.options?.filter({ !["", "default"].contains($0.value) }).keys.min() {
            throw EngineError(.unsupported, "IPAM.Options.\(name.prefix(80)) is not supported yet. Leave it out")
        }
        try LocalNetwork.check(options ?? [:])
        var network = LocalNetwork(
            id: Identifier.randomHex(bytes: 32), name: name, createdAt: now, driver: .bridge,
            isInternal: isInternal ?? false, isAttachable: attachable ?? false, options: options ?? [:],
            labels: labels ?? [:])
        let pools = (ipam?.config ?? []).filter { pool in
            [pool.subnet, pool.gateway, pool.ipRange].contains { $0?.isEmpty == false }
                || pool.auxiliaryAddresses?.isEmpty == false
        }
        let ipv6Pools = pools.filter { $0.subnet?.utf8.contains(UInt8(ascii: ":")) ?? false }
        guard ipv6Pools.count <= 1, pools.count - ipv6Pools.count <= 1 else {
            throw EngineError(.unsupported, "more than one subnet of a kind is not supported yet")
        }
        if let pool = pools.first(where: { !($0.subnet?.utf8.contains(UInt8(ascii: ":")) ?? false) }) {
            try add(pool, to: &network)
        }
        if let pool = ipv6Pools.first {
            try addIPv6(pool, to: &network)
        } else if enableIPv6 ?? false {
            network.ipv6Subnet = LocalNetwork.ownIPv6Subnet(of: network.id)
            network.ipv6Gateway = network.ipv6Subnet?.address.advanced(by: 1)
        }
        return network
    }

    /// `[a-zA-Z0-9][a-zA-Z0-9_.-]*`
    private func checkName() throws(EngineError) {
        guard !name.isEmpty else { throw EngineError(.invalid, "network name can not be blank") }
        guard ObjectName.isValid(name, minimumLength: 1) else {
            throw EngineError(
                .invalid, "invalid network name: '\(name.prefix(80))': only [a-zA-Z0-9][a-zA-Z0-9_.-]* are allowed")
        }
    }

    private func add(_ pool: IPAMConfiguration.Pool, to network: inout LocalNetwork) throws(EngineError) {
        guard let text = pool.subnet, !text.isEmpty else {
            throw EngineError(.invalid, "a gateway or address range needs a subnet")
        }
        guard let subnet = IPv4Prefix(text), (8...30).contains(subnet.length) else {
            throw EngineError(
                .invalid,
                "invalid subnet \(text.prefix(60)): it must be an IPv4 network with a prefix length of 8 to 30")
        }
        guard subnet.address == subnet.first else {
            throw EngineError(.invalid, "invalid subnet \(text): it should be \(subnet.network)")
        }
        network.subnet = subnet
        network.hasChosenSubnet = true
        network.gateway = subnet[offset: 1]
        if let text = pool.gateway, !text.isEmpty {
            network.gateway = try Self.address(text, in: subnet, "gateway")
        }
        if let text = pool.ipRange, !text.isEmpty {
            guard let range = IPv4Prefix(text), subnet.contains(range.network) else {
                throw EngineError(.invalid, "invalid ip-range \(text.prefix(60)): it must lie in the subnet \(subnet)")
            }
            network.range = range.network
        }
        for (name, text) in pool.auxiliaryAddresses ?? [:] {
            network.reserved[name] = try Self.address(text, in: subnet, "auxiliary address")
        }
    }

    private func addIPv6(_ pool: IPAMConfiguration.Pool, to network: inout LocalNetwork) throws(EngineError) {
        let text = pool.subnet ?? ""
        guard let subnet = IPv6Prefix(text), (8...126).contains(subnet.length), subnet == subnet.network else {
            throw EngineError(
                .invalid,
                "invalid subnet \(text.prefix(60)): it must be an IPv6 network with a prefix length of 8 to 126")
        }
        func address(_ text: String, _ what: String) throws(EngineError) -> IPv6Address {
            guard let address = IPv6Address(text), subnet.contains(address), address != subnet.address else {
                throw EngineError(.invalid, "no matching subnet for \(what) \(text.prefix(60))")
            }
            return address
        }
        network.ipv6Subnet = subnet
        network.ipv6Gateway = subnet.address.advanced(by: 1)
        if let text = pool.gateway, !text.isEmpty { network.ipv6Gateway = try address(text, "gateway") }
        if let text = pool.ipRange, !text.isEmpty {
            guard let range = IPv6Prefix(text), range.length >= subnet.length, subnet.contains(range.address) else {
                throw EngineError(.invalid, "invalid ip-range \(text.prefix(60)): it must lie in the subnet \(subnet)")
            }
            network.ipv6Range = range.network
        }
        var reserved: [String: IPv6Address] = [:]
        for (name, text) in pool.auxiliaryAddresses ?? [:] { reserved[name] = try address(text, "auxiliary address") }
        network.ipv6Reserved = reserved.isEmpty ? nil : reserved
    }

    private static func address(
        _ text: String, in subnet: IPv4Prefix, _ what: String
    ) throws(EngineError) -> IPv4Address {
        guard let address = IPv4Address(text), subnet.contains(address), address != subnet.first, address != subnet.last
        else {
            throw EngineError(.invalid, "no matching subnet for \(what) \(text.prefix(60))")
        }
        return address
    }
}
