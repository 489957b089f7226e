import DNS
import Overlay
import Platform

/// Containers come and go.
extension LocalNetworks {
    /// Connects a container that is about to start, or changes the networks of one that runs.
    public func attach(_ record: ContainerRecord) async throws -> ContainerNetwork {
        do { return try await attach(record, takingBeginnings: overlay == nil) } catch {
            let words = record.specification.standalone?.networkOptions.endpoints.keys.map(\.self) ?? []
            guard words.contains(where: { (try? find($0)) != nil && mayBeOfCluster($0) }) else { throw error }
            // The cluster has no network of that name: it is the beginning of an ID.
            return try await attach(record, takingBeginnings: true)
        }
    }

    /// - Parameter takesBeginnings: whether short words may be beginnings of the IDs of this node's networks.
    private func attach(
        _ record: ContainerRecord, takingBeginnings takesBeginnings: Bool
    ) async throws -> ContainerNetwork {
        let standalone = record.specification.standalone ?? StandaloneOptions()
        let options = standalone.networkOptions
        guard standalone.isOnNetworks else { return Self.plainNetwork(standalone.networkMode, options) }

        var wishes: [(network: LocalNetwork, options: EndpointOptions)] = []
        var others: [String] = []
        for (name, endpoint) in options.endpoints.sorted(by: { $0.key < $1.key }) {
            guard let known = try? find(name), takesBeginnings || !mayBeOfCluster(name) else {
                others.append(name)
                continue
            }
            let network = try await prepared(known.id)
            guard network.driver == .bridge else {
                throw EngineError(
                    .invalid, "container cannot be connected to network \(network.name) beside other networks")
            }
            if !wishes.contains(where: { $0.network.id == network.id }) { wishes.append((network, endpoint)) }
        }
        let former = members[record.id]
        let formerPlace = former?.place
        // Where the host reaches it, as long as no network of this node leads out.
        let hostLeg = former == nil ? nil : record.specification.network.hostLeg
        var place = ContainerPlace()
        do {
            // Takes the addresses before anything else is awaited.
            place = try plan(record, wishes, formerPlace)
            let own = place.endpoints
            let kept = formerPlace?.endpoints.filter { networks[$0.networkID] == nil } ?? []
            place.endpoints += kept
            var member = Member(record, place: place)
            member.formerNames = former?.formerNames ?? []
            members[record.id] = member
            var outcome = try await bridges.attach(
                sandbox(of: record.id, place, options, formerPlace, hostLeg?.address))
            var result = ContainerNetwork(namespacePath: outcome.path, hosts: "", resolverConfiguration: "")
            if !others.isEmpty || !kept.isEmpty {
                let cluster = try await connect(record, to: others, in: outcome.path, place)
                place.endpoints = own + Self.endpoints(cluster, options, formerPlace)
                result.hostLeg = cluster.hostLeg
                if cluster.hostLeg != hostLeg {
                    outcome = try await bridges.attach(
                        sandbox(of: record.id, place, options, formerPlace, cluster.hostLeg?.address))
                }
            }
            place.ports = outcome.ports.map(ContainerPlace.Port.init)
            members[record.id]?.place = place
            try await serveNames(to: record.id, namespace: outcome.path, options)
            for endpoint in place.endpoints where formerPlace?.endpoints.contains(endpoint) != true {
                if let network = networks[endpoint.networkID] { tell("connect", network, container: record.id) }
            }
            result.resolverConfiguration = resolverConfiguration(place, options)
            result.hosts = hosts(of: record, place)
            result.place = place
            return result
        } catch {
            if let formerPlace,
                let known = try? sandbox(of: record.id, formerPlace, options, formerPlace, hostLeg?.address)
            {
                // An interface that stayed on the new network would have an address that the next container gets.
                _ = try? await bridges.attach(known, isRunning: true)
            }
            members[record.id] = former
            if former == nil { try? await detach(record.id) }
            throw describe(error, record, place)
        }
    }

    /// Disconnects a container that has ended or is removed.
    public func detach(_ id: String) async throws {
        let former = members.removeValue(forKey: id)
        let mayBeOfCluster = former.map { $0.place.endpoints.contains { networks[$0.networkID] == nil } } ?? true
        if mayBeOfCluster { await overlay?.disconnect(id) }
        // The resolver's sockets hold the namespace: they go first.
        if former != nil, resolverLaunch != nil {
            do {
                try await resolver.removeSandbox(id: SandboxRegistration.id(ofContainer: id))
                try await publishNames()
            } catch {
                // Its published ports are not to stay taken for that.
                log.warning("the resolver cannot be told of a container's end", ["container": id, "error": "\(error)"])
            }
        }
        try await bridges.detach(id)
        for endpoint in former?.place.endpoints ?? [] {
            if let network = networks[endpoint.networkID] { tell("disconnect", network, container: id) }
        }
        if members.isEmpty {
            supervision?.cancel()
            supervision = nil
        }
    }

    /// Takes up what an earlier daemon left.
    public func adopt(_ running: [ContainerRecord]) async throws {
        for record in running {
            guard record.specification.standalone != nil, let place = record.specification.network.place else {
                continue
            }
            members[record.id] = Member(record, place: place)
        }
        for (id, error) in try await bridges.add(list().compactMap(\.bridge), keepingRules: true) {
            log.error("cannot restore a network", ["network": networks[id]?.name ?? id, "reason": "\(error)"])
        }
        for record in running {
            guard let place = members[record.id]?.place else { continue }
            let options = record.specification.standalone?.network ?? ContainerNetworkOptions()
            do {
                let address = record.specification.network.hostLeg?.address
                let outcome = try await bridges.attach(
                    try sandbox(of: record.id, place, options, place, address), isRunning: true)
                try await serveNames(to: record.id, namespace: outcome.path, options)
            } catch {
                log.error(
                    "cannot restore the network of a container", ["container": record.name, "reason": "\(error)"])
            }
        }
        try await bridges.sweep(keeping: Set(members.keys))
        if resolverLaunch != nil, !members.isEmpty {
            for sandbox in try await resolver.sandboxes() {
                guard let id = sandbox.registration.containerID, members[id] == nil else { continue }
                try await resolver.removeSandbox(id: sandbox.registration.id)
            }
        }
    }

    // MARK: Places

    /// Chooses addresses, interfaces and the way out on the networks of this node. What the container has already stays.
    private func plan(
        _ record: ContainerRecord, _ wishes: [(network: LocalNetwork, options: EndpointOptions)],
        _ former: ContainerPlace?
    ) throws -> ContainerPlace {
        // It may have been removed while another one was prepared.
        if let gone = wishes.first(where: { networks[$0.network.id] == nil }) {
            throw NetworkWords.missing(gone.network.name)
        }
        var place = ContainerPlace()
        place.exposedPorts = former?.exposedPorts ?? []
        let exposed = record.specification.standalone?.network?.exposedPorts ?? []
        if former == nil { place.exposedPorts = try Set(exposed.flatMap { try ContainerPort.list($0) }).sorted() }
        // The way out first: it is eth0.
        let ordered = wishes.sorted { left, right in
            (left.network.isInternal ? 1 : 0, -left.options.priority, left.network.name)
                < (right.network.isInternal ? 1 : 0, -right.options.priority, right.network.name)
        }
        place.exit = ordered.first.flatMap { $0.network.isInternal ? nil : $0.network.id }
        var interfaces = Set((former?.endpoints ?? []).map(\.interface))
        let chosen = ordered.compactMap(\.options.interface?.name)
        for (network, options) in ordered {
            if var known = former?.endpoints.first(where: { $0.networkID == network.id }) {
                known.aliases = options.aliases
                place.endpoints.append(known)
                continue
            }
            var number = 0
            while interfaces.contains("eth\(number)") || chosen.contains("eth\(number)") { number += 1 }
            let interface = options.interface?.name ?? "eth\(number)"
            guard interfaces.insert(interface).inserted else {
                throw EngineError(.conflict, "the container already has an interface \(interface)")
            }
            let address = try address(on: network, options)
            let ipv6 = try ipv6Address(on: network, options, like: address)
            place.endpoints.append(
                .init(
                    id: Identifier.randomHex(bytes: 32), networkID: network.id, networkName: network.name,
                    interface: interface,
                    address: IPv4Prefix(address: address, length: network.subnet?.length ?? 32), ipv6: ipv6,
                    mac: options.mac ?? MACAddress(derivedFrom: address),
                    gateway: network.isInternal ? nil : network.gateway,
                    ipv6Gateway: network.isInternal ? nil : network.ipv6Gateway, aliases: options.aliases,
                    hasNames: network.hasNames, options: options.interface))
        }
        return place
    }

    private func address(on network: LocalNetwork, _ options: EndpointOptions) throws(EngineError) -> IPv4Address {
        if !options.aliases.isEmpty, !network.hasNames {
            throw EngineError(
                .invalid, "network-scoped alias is supported only for containers in user defined networks")
        }
        let taken = Set(
            members.values.flatMap(\.place.endpoints).filter { $0.networkID == network.id }.map(\.address.address))
        if let wanted = options.address {
            guard !network.isPredefined else {
                throw EngineError(.invalid, "user specified IP address is supported on user defined networks only")
            }
            guard network.hasChosenSubnet else {
                throw EngineError(
                    .invalid,
                    "user specified IP address is supported only when connecting to networks with user configured subnets"
                )
            }
            guard network.mayGive(wanted) else {
                throw EngineError(
                    .invalid,
                    "Invalid address \(wanted): It does not belong to any of this network's subnets, or is reserved")
            }
            guard !taken.contains(wanted) else { throw EngineError(.conflict, "Address already in use: \(wanted)") }
            return wanted
        }
        guard let address = network.freeAddress(after: lastAddresses[network.id], besides: taken) else {
            throw EngineError(
                .conflict,
                "no available IPv4 addresses on this network's address pools: \(network.name) (\(network.id))")
        }
        lastAddresses[network.id] = address
        return address
    }

    private func ipv6Address(
        on network: LocalNetwork, _ options: EndpointOptions, like address: IPv4Address
    ) throws(EngineError) -> IPv6Prefix? {
        guard let subnet = network.ipv6Subnet else {
            guard let wanted = options.ipv6Address else { return nil }
            throw EngineError(.invalid, "Invalid address \(wanted): network \(network.name) has no IPv6 subnet")
        }
        let taken = Set(
            members.values.flatMap(\.place.endpoints).filter { $0.networkID == network.id }.compactMap(\.ipv6?.address))
        if let wanted = options.ipv6Address {
            guard network.mayGive(wanted) else {
                throw EngineError(
                    .invalid,
                    "Invalid address \(wanted): It does not belong to any of this network's subnets, or is reserved")
            }
            guard !taken.contains(wanted) else { throw EngineError(.conflict, "Address already in use: \(wanted)") }
        }
        guard let address = options.ipv6Address ?? network.ipv6Address(like: address, besides: taken) else {
            throw EngineError(
                .conflict,
                "no available IPv6 addresses on this network's address pools: \(network.name) (\(network.id))")
        }
        return IPv6Prefix(address: address, length: subnet.length)
    }

    private func sandbox(
        of id: String, _ place: ContainerPlace, _ options: ContainerNetworkOptions, _ former: ContainerPlace?,
        _ hostAddress: IPv4Address?
    ) throws(EngineError) -> BridgeSandbox {
        // Ports that were published stay the same.
        let requests: [BridgePortRequest]
        if let former, !former.ports.isEmpty {
            requests = former.portRequests
        } else {
            let address = place.exit.flatMap { networks[$0] }?.hostBinding ?? .any
            requests = try options.portRequests(exposed: place.exposedPorts, defaultAddress: address)
        }
        return BridgeSandbox(
            id: id,
            endpoints: place.endpoints.filter { networks[$0.networkID] != nil }.map {
                BridgeEndpoint(
                    networkID: $0.networkID, interface: $0.interface, address: $0.address, ipv6: $0.ipv6, mac: $0.mac,
                    options: $0.options)
            }, exit: place.exit, ports: requests, address: hostAddress)
    }

    /// A port that is taken, in Docker's words.
    private func describe(_ error: any Error, _ record: ContainerRecord, _ place: ContainerPlace) -> any Error {
        guard let taken = error as? OverlayError, taken.code == .portTaken else { return Self.describe(error) }
        let endpoint = place.endpoints.first { $0.networkID == place.exit }?.id ?? ""
        return EngineError(
            .runtime,
            "driver failed programming external connectivity on endpoint \(record.name) (\(endpoint)): \(taken.message)"
        )
    }
}
