import DNS
import Overlay
import Platform

/// Names of containers, and their `/etc/hosts` and `/etc/resolv.conf`.
extension LocalNetworks {
    static func hostname(of record: ContainerRecord) -> String {
        record.specification.hostname ?? String(record.id.prefix(12))
    }

    /// Has the resolver answer a container, and others find it.
    func serveNames(to id: String, namespace: String, _ options: ContainerNetworkOptions) async throws {
        guard let launch = resolverLaunch, let place = members[id]?.place else { return }
        if supervision == nil {
            try await resolver.ensureRunning(launch)
            // Ends with the last container, in `detach`.
            supervision = supervision ?? Task { [resolver] in await resolver.supervise() }
        }
        let ports = try await resolver.addSandbox(
            SandboxRegistration(
                id: SandboxRegistration.id(ofContainer: id), namespacePath: namespace,
                networkIDs: [SandboxRegistration.linksID(ofContainer: id)] + place.endpoints.map(\.networkID),
                nameServers: options.nameServers.isEmpty ? nil : options.nameServers))
        try await bridges.setResolver(id, udpPort: ports.udp, tcpPort: ports.tcp)
        try await publishNames()
    }

    /// See `StandaloneNetworking`.
    public func rename(_ id: String, to name: String) async {
        guard let former = members[id]?.name, former != name else { return }
        members[id]?.name = name
        members[id]?.formerNames.append(former)
        do { if resolverLaunch != nil { try await publishNames() } } catch {
            log.warning("the resolver cannot be told of a new name", ["container": id, "error": "\(error)"])
        }
        do { try await overlay?.rename(id, to: name) } catch {
            log.warning(
                "networks of the cluster keep a container's former name until it joins them again",
                ["container": id, "name": former, "error": "\(error)"])
        }
    }

    /// Tells the resolver the names of all containers, unless it knows them.
    func publishNames() async throws {
        let current = Self.names(of: members, on: list().filter(\.hasNames)) + Self.linkedNames(of: members)
        if current == names { return }
        names = current
        nameRevision += 1
        let revision = nameRevision
        do { try await resolver.setContainerNames(NameState(revision: revision, networks: current)) } catch {
            // Others may have followed, and have overtaken these.
            guard revision == nameRevision else { return }
            names = []
            throw error
        }
    }

    /// A container has its name, its hostname, its short ID and its aliases.
    static func names(of members: [String: Member], on networks: [LocalNetwork]) -> [NetworkNames] {
        networks.compactMap { network in
            var addresses: [String: [HostAddress]] = [:]
            var pointers: [NamePointer] = []
            for (id, member) in members.sorted(by: { $0.key < $1.key }) {
                guard let endpoint = member.place.endpoints.first(where: { $0.networkID == network.id }) else {
                    continue
                }
                let places = endpoint.hostAddresses
                let own = [member.name, member.hostname, String(id.prefix(12))] + endpoint.aliases
                for name in Set(own.map { $0.lowercased() }) { addresses[name, default: []] += places }
                pointers += places.map { NamePointer(address: $0, name: member.name) }
            }
            guard !addresses.isEmpty else { return nil }
            return NetworkNames(
                id: network.id, name: network.name, subnets: [network.subnet].compactMap { $0 },
                entries: addresses.sorted { $0.key < $1.key }.map { NameEntry(name: $0.key, addresses: $0.value) },
                pointers: pointers)
        }
    }

    // MARK: Links

    /// Names that only one container knows: its links. To the resolver, they are names on a network of that container alone. They
    /// follow when an address changes, which lines of `/etc/hosts` would not.
    static func linkedNames(of members: [String: Member]) -> [NetworkNames] {
        members.sorted { $0.key < $1.key }.compactMap { id, member in
            var addresses: [String: [HostAddress]] = [:]
            for link in member.links.map(ContainerLink.init) {
                guard let (otherID, other) = link.target(in: members),
                    let address = address(of: other, seenFrom: member.place)
                else { continue }
                for name in [link.alias, other.name, other.hostname, String(otherID.prefix(12))] {
                    addresses[name.lowercased()] = [.ipv4(address)]
                }
            }
            guard !addresses.isEmpty else { return nil }
            return NetworkNames(
                id: SandboxRegistration.linksID(ofContainer: id), name: "",
                entries: addresses.sorted { $0.key < $1.key }.map { NameEntry(name: $0.key, addresses: $0.value) })
        }
    }

    private static func address(of other: Member, seenFrom place: ContainerPlace) -> IPv4Address? {
        let own = Set(place.endpoints.map(\.networkID))
        return other.place.endpoints.first { own.contains($0.networkID) }?.address.address
    }

    // MARK: Files

    func hosts(of record: ContainerRecord, _ place: ContainerPlace) -> String {
        HostsFile.text(
            Self.hostname(of: record), domain: record.specification.domainName,
            place.endpoints.flatMap(\.hostAddresses))
    }

    func resolverConfiguration(_ place: ContainerPlace, _ options: ContainerNetworkOptions) -> String {
        guard resolverLaunch != nil else { return Self.plainResolverConfiguration(options) }
        return ResolvConf.host().forContainer(
            searchDomains: options.searchDomains, options: options.resolverOptions,
            hasNames: place.endpoints.contains(where: \.hasNames))
    }

    /// For a container that asks name servers by itself.
    private static func plainResolverConfiguration(_ options: ContainerNetworkOptions) -> String {
        ResolvConf.host().text(
            nameServers: options.nameServers, searchDomains: options.searchDomains, options: options.resolverOptions)
    }

    /// The modes `host` and `none`.
    static func plainNetwork(_ mode: String, _ options: ContainerNetworkOptions) -> ContainerNetwork {
        let isIsolated = mode == "none"
        return ContainerNetwork(
            namespacePath: nil,
            hosts: isIsolated ? HostsFile.localhost : HostsFile.ofHost(),
            resolverConfiguration: plainResolverConfiguration(options), isIsolated: isIsolated ? true : nil)
    }
}

extension ContainerPlace.Endpoint {
    fileprivate var hostAddresses: [HostAddress] {
        [.ipv4(address.address)] + (ipv6.map { [.ipv6($0.address)] } ?? [])
    }
}
