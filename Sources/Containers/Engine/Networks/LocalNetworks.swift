import DNS
import DockerAPI
import HTTP
import Overlay
import Platform

/// The networks of this node for containers that its users make: what there is, who is on it, and under which names.
///
/// `BridgeNetworks` makes the kernel hold it, the resolver process answers by name.
public actor LocalNetworks: StandaloneNetworking {
    /// A running container on the networks.
    struct Member: Sendable {
        var name: String
        /// Since it was started. Links lead to it by these as well.
        var formerNames: [String] = []
        var hostname: String
        var place: ContainerPlace
        /// `CONTAINER[:ALIAS]`: containers that it finds by names of its own.
        var links: [String] = []

        init(_ record: ContainerRecord, place: ContainerPlace) {
            name = record.name
            hostname = LocalNetworks.hostname(of: record)
            self.place = place
            links = record.specification.standalone?.network?.allLinks ?? []
        }
    }

    let log = Logger("networks")
    private let store: LocalNetworkStore
    let bridges: BridgeNetworks
    let resolver: ResolverClient
    /// How the resolver is started; nil: containers ask the host's name servers by themselves, and have no names.
    let resolverLaunch: ResolverClient.Launch?
    private nonisolated let loop: EventLoop
    /// By id.
    private(set) var networks: [String: LocalNetwork]
    /// By id of the running containers.
    var members: [String: Member] = [:]
    /// By id of the network.
    var lastAddresses: [String: IPv4Address] = [:]
    var nameRevision: UInt64 = 0
    /// The names that the resolver was told last.
    var names: [NetworkNames] = []
    /// Keeps the resolver running while there are containers.
    var supervision: Task<Void, Never>?
    var events: EngineEvents?
    /// The networks of the cluster; nil if the node is in none.
    var overlay: (any OverlayNetworking)?
    /// Subnets are chosen one after the other.
    private let choices = Gate(width: 1)

    public nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

    init(
        path: String, bridges: BridgeNetworks, resolver: ResolverClient, launch: ResolverClient.Launch?,
        loop: EventLoop
    ) throws {
        store = LocalNetworkStore(path: path)
        self.bridges = bridges
        self.resolver = resolver
        resolverLaunch = launch
        self.loop = loop
        let known = try store.load()
        let list = known ?? LocalNetwork.predefined(at: loop.time.wall)
        networks = Dictionary(list.map { ($0.id, $0) }) { first, _ in first }
        if known == nil { try store.save(list) }
    }

    /// Tells of networks from now on.
    func report(to events: EngineEvents) { self.events = events }

    func tell(_ action: String, _ network: LocalNetwork, container: String? = nil) {
        var attributes = ["name": network.name, "type": network.driver.rawValue]
        attributes["container"] = container
        events?.post("network", action, id: network.id, attributes: attributes)
    }

    // MARK: Networks

    /// All, in the order of their names.
    func list() -> [LocalNetwork] { networks.values.sorted { ($0.name, $0.id) < ($1.name, $1.id) } }

    /// The network that a word means.
    func find(_ word: String) throws(EngineError) -> LocalNetwork {
        try NetworkWords.find(word, among: list(), by: \.words)
    }

    /// The network of that name or whole id.
    func exact(_ name: String) -> LocalNetwork? {
        networks[name] ?? networks.values.first { $0.name == name }
    }

    /// The running containers on a network, by id.
    func members(of network: LocalNetwork) -> [String: Member] {
        members.filter { $0.value.place.endpoints.contains { $0.networkID == network.id } }
    }

    // MARK: Changes

    /// Makes a network, and its bridge.
    func create(_ wanted: LocalNetwork) async throws -> LocalNetwork {
        await choices.enter()
        defer { choices.leave() }
        if networks.values.contains(where: { $0.name == wanted.name }) {
            throw HTTPError(.conflict, "network with name \(wanted.name) already exists")
        }
        if let subnet = wanted.subnet,
            let other = networks.values.first(where: { $0.subnet?.overlaps(subnet) == true })
        {
            throw HTTPError(
                .forbidden,
                "invalid pool request: Pool overlaps with other one on this address space (\(subnet) and \(other.name))"
            )
        }
        if let subnet = wanted.ipv6Subnet,
            let other = networks.values.first(where: { $0.ipv6Subnet?.overlaps(subnet) == true })
        {
            throw HTTPError(
                .forbidden,
                "invalid pool request: Pool overlaps with other one on this address space (\(subnet) and \(other.name))"
            )
        }
        var network = wanted
        if network.subnet == nil { try await chooseSubnet(&network) }
        networks[network.id] = network
        do {
            try save()
            if let bridge = network.bridge { try await bridges.add(bridge) }
        } catch {
            networks[network.id] = nil
            try? save()
            // The bridge may be there, and only its rules not.
            try? await bridges.remove(network.id)
            throw Self.describe(error)
        }
        tell("create", network)
        return network
    }

    /// Removes a network that no running container is on.
    func remove(_ name: String) async throws {
        let network = try find(name)
        guard !network.isPredefined else {
            throw HTTPError(.forbidden, "\(network.name) is a pre-defined network and cannot be removed")
        }
        guard members(of: network).isEmpty else {
            throw HTTPError(
                .forbidden,
                "error while removing network: network \(network.name) id \(network.id) has active endpoints")
        }
        networks[network.id] = nil
        do {
            try save()
            try await bridges.remove(network.id)
        } catch {
            networks[network.id] = network
            try? save()
            throw Self.describe(error)
        }
        lastAddresses[network.id] = nil
        tell("destroy", network)
    }

    /// The network with its subnet and its bridge, which the default network gets with its first container.
    func prepared(_ id: String) async throws -> LocalNetwork {
        guard var network = networks[id] else { throw EngineError(.notFound, "network \(id) not found") }
        guard network.driver == .bridge else { return network }
        if network.subnet == nil {
            await choices.enter()
            defer { choices.leave() }
            // Another container may have come first.
            network = networks[id] ?? network
            if network.subnet == nil {
                try await chooseSubnet(&network)
                networks[id] = network
                try save()
                // Before another subnet is chosen: from now on it is one of the host's.
                if let bridge = network.bridge { try await bridges.add(bridge) }
            }
        }
        do { if let bridge = network.bridge { try await bridges.add(bridge) } } catch { throw Self.describe(error) }
        return network
    }

    private func chooseSubnet(_ network: inout LocalNetwork) async throws {
        do {
            let subnet = try await bridges.freeSubnet(avoiding: networks.values.compactMap(\.subnet))
            network.subnet = subnet
            network.gateway = network.gateway ?? subnet[offset: 1]
        } catch {
            throw Self.describe(error)
        }
    }

    private func save() throws { try store.save(list()) }

    /// The kernel's refusals as answers.
    static func describe(_ error: any Error) -> any Error {
        guard let error = error as? OverlayError else { return error }
        switch error.code {
        case .interfaceTaken, .subnetsExhausted: return EngineError(.invalid, error.description)
        default: return EngineError(.runtime, error.description)
        }
    }
}
