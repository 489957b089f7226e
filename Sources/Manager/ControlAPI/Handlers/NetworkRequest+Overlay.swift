import DockerAPI
import HTTP
package import Model
package import Planning
package import Platform
import Store

/// The rules for overlay networks.
extension NetworkRequest {
    var isEncrypted: Bool { Network.isEncrypted(options ?? [:]) }

    /// Whether its containers get IPv6 addresses as well.
    var hasIPv6: Bool { enableIPv6 == true || (ipam?.config ?? []).contains { $0.isIPv6 } }

    /// Checks all that does not need the state.
    ///
    /// - Throws: `HTTPError` or `Refusal` that names the setting.
    func check() throws {
        try ServiceValidation.checkName(name)
        let driver = driver ?? "overlay"
        guard driver == "overlay" || driver.isEmpty else {
            throw ServiceValidation.unsupported("the network driver '\(driver.prefix(80))' (only overlay)")
        }
        if ["host", "none", "bridge"].contains(name) {
            throw HTTPError(.forbidden, "operation is not permitted on predefined \(name) network")
        }
        if let scope, !scope.isEmpty, scope != "swarm" {
            throw HTTPError(.badRequest, "the scope of an overlay network must be swarm, not \(scope.prefix(80))")
        }
        if ingress == true, attachable == true {
            throw ServiceValidation.invalid("ingress network cannot be attachable")
        }
        if enableIPv4 == false { throw ServiceValidation.unsupported("a network without IPv4 (EnableIPv4)") }
        if configOnly == true { throw ServiceValidation.unsupported("ConfigOnly") }

        if ingress == true, hasIPv6 { throw ServiceValidation.unsupported("IPv6 on the ingress network") }
        let smallestMTU: UInt32 = hasIPv6 ? 1280 : 68
        if let mtu = options?["com.docker.network.driver.mtu"],
            UInt32(mtu).map({ (smallestMTU...65535).contains($0) }) != true
        {
            throw HTTPError(
                .badRequest,
                "invalid value for com.docker.network.driver.mtu: \(mtu.prefix(80)). It must be \(smallestMTU) to 65535"
            )
        }
    }

    /// The network to create in a cluster that has those of the view.
    ///
    /// - Throws: `HTTPError` or `Refusal` that names what is in the way.
    package func network(id: String, at now: Timestamp, in view: AccessView) throws -> Network {
        let snapshot = view.snapshot
        if ingress == true, let present = snapshot.all(Network.self, where: \.ingress).first {
            throw HTTPError(.conflict, "ingress network (\(present.networkName)) is already present")
        }
        if let taken = snapshot.named(Network.self, name).first {
            throw HTTPError(.conflict, "network with name \(taken.networkName) already exists")
        }
        var network = Network(
            id: id, createdAt: now, name: name, ipam: try addressing(in: view), isInternal: isInternal ?? false,
            // Without a driver, Docker creates a network that containers can join.
            attachable: attachable ?? (driver == nil && ingress != true), ingress: ingress ?? false,
            options: options ?? [:],
            labels: labels ?? [:])
        network.enableIPv6 = hasIPv6
        return network
    }

    // MARK: Addresses

    /// Checks the subnets: at most one of each kind, and without overlaps. The one for IPv4 comes first, or later from the allocator.
    private func addressing(in view: AccessView) throws -> IPAMConfiguration {
        let snapshot = view.snapshot
        var ipam = ipam ?? IPAMConfiguration()
        if let driver = ipam.driver, !driver.isEmpty, driver != "default" {
            throw ServiceValidation.unsupported("the IPAM driver '\(driver.prefix(80))'")
        }
        ipam.driver = "default"
        let pools = (ipam.config ?? []).filter { $0 != .init(subnet: "", gateway: "") && $0 != .init(subnet: nil) }
        let ipv6Pools = pools.filter(\.isIPv6)
        guard ipv6Pools.count <= 1, pools.count - ipv6Pools.count <= 1 else {
            throw ServiceValidation.unsupported("more than one subnet of a kind per network")
        }
        let pool = try pools.first { !$0.isIPv6 }.map { try Self.checked($0, in: view) }
        if pool != nil || ingress != true {
            if pool == nil, snapshot.freeSubnet() == nil { throw HTTPError(.conflict, Self.exhaustion(snapshot)) }
            let ipv6Pool = hasIPv6 ? try Self.ipv6Pool(ipv6Pools.first, beside: pool, in: view) : nil
            let config = [pool, ipv6Pool].compactMap { $0 }
            ipam.config = config.isEmpty ? nil : config
            return ipam
        }
        guard let subnet = snapshot.freeIngressSubnet() else {
            throw HTTPError(.conflict, "hosts and networks use all of 10.0.0.0/8 and 172.16.0.0/12. Use --subnet")
        }
        ipam.config = [.init(subnet: "\(subnet)", gateway: subnet[offset: 1].map { "\($0)" })]
        return ipam
    }

    private static func checked(_ pool: IPAMConfiguration.Pool, in view: AccessView) throws -> IPAMConfiguration.Pool {
        guard let text = pool.subnet, !text.isEmpty else {
            throw HTTPError(.badRequest, "a gateway, an address range and auxiliary addresses need a subnet")
        }
        guard let subnet = IPv4Prefix(text), subnet.address == subnet.first, (8...29).contains(subnet.length) else {
            throw HTTPError(
                .badRequest,
                "invalid subnet \(text.prefix(60)): it must be an IPv4 network with a prefix length of 8 to 29, such as "
                    + "10.5.0.0/24")
        }
        var result = pool
        if pool.gateway?.isEmpty != false { result.gateway = subnet[offset: 1].map { "\($0)" } }
        try check(result.gateway ?? "", in: subnet, "gateway")
        result.ipRange = try pool.ipRange.flatMap { $0.isEmpty ? nil : $0 }.map { text in
            guard let range = IPv4Prefix(text), range.length >= subnet.length, subnet.contains(range.first) else {
                throw HTTPError(.badRequest, "invalid ip-range \(text.prefix(60)): it must lie in the subnet \(subnet)")
            }
            return "\(range.network)"
        }
        for (_, address) in pool.auxiliaryAddresses ?? [:] { try check(address, in: subnet, "auxiliary address") }
        for other in view.snapshot.all(Network.self) {
            if let taken = other.subnet, taken.overlaps(subnet) { throw overlap(with: "\(taken)", of: other, in: view) }
        }
        return result
    }

    private static func check(_ text: String, in subnet: IPv4Prefix, _ what: String) throws {
        guard let address = IPv4Address(text), subnet.contains(address), address != subnet.first, address != subnet.last
        else { throw HTTPError(.badRequest, "no matching subnet for \(what) \(text.prefix(60))") }
    }

    /// The refusal of a subnet that is taken. It names the other network only to a caller who may read it.
    static func overlap(with subnet: String, of other: Network, in view: AccessView) -> HTTPError {
        let name = view.shows(other) ? "network \(other.networkName)" : "another network"
        return HTTPError(.forbidden, "Pool overlaps with other one on this address space: \(subnet) of \(name)")
    }

    /// The error for exhausted address pools. It names the network of a host if that uses them up.
    private static func exhaustion(_ snapshot: Snapshot) -> String {
        let pools = snapshot.addressPool.prefixes
        let hosts = snapshot.presentNodes.flatMap { node in
            (node.description.hostNetwork?.subnets ?? []).filter { own in pools.contains { own.overlaps($0) } }
                .map { (subnet: $0, host: node.description.hostname) }
        }.sorted { ($0.subnet.length, $0.host, $0.subnet) < ($1.subnet.length, $1.host, $1.subnet) }
        let examples = hosts.prefix(3).map { "\($0.host) reaches \($0.subnet) in its own network" }
        return "no free subnet in the address pool \(pools.map { "\($0)" }.joined(separator: ", ")): "
            + (examples.isEmpty ? "networks use all of it" : examples.joined(separator: ", "))
            + ". Choose a subnet with --subnet, or with ipam.config in a Compose file, or add a range with "
            + "'clusterctl network pool'"
    }
}
