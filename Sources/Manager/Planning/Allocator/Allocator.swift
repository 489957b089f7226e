package import Model
import Overlay
import Platform
import Store

/// Gives networks their number and subnet, services their virtual addresses and ports, tasks and nodes their addresses.
///
/// Everything it gave stands in the objects, and so does what was given up lately (`Network.restingAddresses`).
package struct Allocator {
    /// VXLAN network identifiers below are left to others.
    static let firstVNI: UInt32 = 4097
    /// The highest of the 24 bits belongs to the probes between nodes.
    static let vniLimit = NodeNetwork.probeVNI
    /// Ports given to services that ask for any.
    static let automaticPorts: ClosedRange<UInt32> = 30000...32767
    /// When an allocation that failed for want of something is tried again even though nothing else happened.
    package static let retryDelay: Duration = .seconds(5)

    private var book = AddressBook()
    /// Which nodes there are.
    private var nodes = Projection<Node, Bool> { _ in true }
    private var proxies = ProxyNodes()
    /// The stamp of the networks if each had its number and subnet at the last look.
    private var settledNetworks: UInt64?
    /// By network: the edition of its nodes and its version when each of them had its address there.
    private var settledNodes: [String: [UInt64]] = [:]
    /// The node addresses that are in the address book, by network ID. They differ from the network's if a draft was not committed.
    private var bookedNodes: [String: [String: String]] = [:]

    // MARK: Networks and nodes

    package init() {}

    package mutating func planNetworks(_ draft: inout Draft) {
        let stamp = draft.snapshot.stamp(of: Network.self)
        guard stamp != settledNetworks else { return }
        let networks = draft.snapshot.all(Network.self)
        let incomplete = networks.filter { $0.vni == nil || $0.subnet == nil }
        settledNetworks = incomplete.isEmpty ? stamp : nil
        var numbers = Set(networks.compactMap(\.vni))
        for network in incomplete {
            var network = network
            if network.vni == nil, let number = book.newVNI(besides: numbers) {
                network.vni = number
                numbers.insert(number)
            }
            if network.subnet == nil, let subnet = draft.snapshot.freeSubnet() {
                let gateway = IPv4Address(value: subnet.first.value &+ 1)
                let others = (network.ipam.config ?? []).filter(\.isIPv6)
                let pool = IPAMConfiguration.Pool(subnet: "\(subnet)", gateway: "\(gateway)")
                network.ipam.config = [pool] + others
            }
            draft.put(network)
        }
        book.sync(networks: draft.snapshot.all(Network.self), at: draft.monotonic)
    }

    /// Every node's own address on the ingress network, and that of each proxy on the networks with routes.
    package mutating func planNodes(_ draft: inout Draft) {
        let routed = Set(draft.snapshot.routedNetworks)
        let networks = draft.snapshot.all(Network.self) {
            $0.ingress || $0.nodeAddresses != nil || $0.withheld != nil || routed.contains($0.id)
        }
        let ids = Set(networks.map(\.id))
        (settledNodes, bookedNodes) = (
            settledNodes.filter { ids.contains($0.key) }, bookedNodes.filter { ids.contains($0.key) }
        )
        if networks.contains(where: { !$0.ingress }) { proxies.follow(draft.snapshot) }
        for network in networks {
            if network.ingress {
                nodes.follow(draft.snapshot)
                give(addressesOn: network, to: nodes.entries.lazy.map(\.id), edition: nodes.edition, &draft)
                continue
            }
            let network = withholdingAddresses(on: network, &draft)
            let isRouted = routed.contains(network.id)
            give(
                addressesOn: network, to: isRouted ? proxies.ids : [], edition: isRouted ? proxies.edition : .max,
                &draft)
            if let given = draft.snapshot.get(Network.self, network.id) {
                book.sync(proxiesOn: given, at: draft.monotonic)
            }
        }
    }

    private func withholdingAddresses(on given: Network, _ draft: inout Draft) -> Network {
        var network = given
        let snapshot = draft.snapshot
        network.withholdAddresses(
            for: proxies.absent,
            isAway: { snapshot.read(Node.self, $0) { $0.status.state != .ready && !$0.status.hasLeft } == true },
            known: {
                // A node is down some time after it has lost the leader. What was released meanwhile still rests.
                book.resting(on: given.id)
                    + snapshot.routedTasks(onNetwork: given.id).flatMap { $0.networksAttachments ?? [] }
                    .filter { $0.network.id == given.id }.flatMap(\.prefixes).map(\.address)
            })
        guard network.withheld != given.withheld else { return given }
        draft.put(network)
        return draft.snapshot.get(Network.self, given.id) ?? network
    }

    /// - Parameter edition: changes when the nodes do.
    private mutating func give(
        addressesOn given: Network, to nodeIDs: some Collection<String>, edition: UInt64, _ draft: inout Draft
    ) {
        var network = given
        let stamps = [edition, network.version.index]
        guard let subnet = network.subnet, stamps != settledNodes[network.id] else { return }
        let held = network.nodeAddresses ?? [:]
        var addresses = held
        let newcomers: [String] = nodeIDs.filter { held[$0] == nil }
        let hasDepartures = held.count + newcomers.count > nodeIDs.count
        let departed = hasDepartures ? Set(held.keys).subtracting(nodeIDs).sorted() : []
        let gone = departed.compactMap { addresses.removeValue(forKey: $0) }
        // Those of nodes that went before this leader looked are given up now, as far as anybody knows.
        if bookedNodes[network.id] != held {
            book.sync(nodeAddresses: held, networkID: network.id, at: draft.monotonic)
        }
        if addresses.count < held.count {
            book.sync(nodeAddresses: addresses, networkID: network.id, at: draft.monotonic)
        }
        for id in newcomers {
            guard let address = try? book.allocate(network.id, for: .node(id, on: network.id), at: draft.monotonic)
            else { break }
            addresses[id] = "\(address)/\(subnet.length)"
        }
        if !gone.isEmpty { network.rest(gone, at: draft.now) }
        bookedNodes[network.id] = addresses
        settledNodes[network.id] = newcomers.isEmpty && gone.isEmpty ? stamps : nil
        network.nodeAddresses = addresses.isEmpty && !network.ingress ? nil : addresses
        draft.put(network)
    }

    // MARK: Services

    /// Takes up what the services and their tasks hold, before anything is given out.
    package mutating func takeStock(of serviceIDs: [String], _ draft: Draft) {
        for id in serviceIDs {
            book.sync(service: draft.snapshot.get(Service.self, id), id: id, at: draft.monotonic)
            let tasks = draft.tasks(of: id) { $0.networksAttachments != nil }
            book.sync(tasks: tasks, ofService: id, at: draft.monotonic, wall: draft.now)
        }
    }

    package mutating func plan(_ serviceID: String, ports: inout PublishedPorts, _ draft: inout Draft) {
        guard var service = draft.snapshot.get(Service.self, serviceID) else { return }
        service.endpoint.spec = service.spec.endpointSpec
        service.endpoint.ports = ports.assign(service)
        let before = service.endpoint.virtualIPs ?? []
        service.endpoint.virtualIPs = virtualAddresses(service, &draft)
        let after = service.endpoint.virtualIPs ?? []
        draft.rest(before.filter { !after.contains($0) }.map { ($0.networkID, $0.address) })
        draft.put(service)
        // What was given up is released now, not when the service is looked at the next time.
        book.sync(service: service, id: serviceID, at: draft.monotonic)
    }

    private mutating func virtualAddresses(_ service: Service, _ draft: inout Draft) -> [ServiceEndpoint.VirtualIP]? {
        guard service.spec.isVirtual else { return nil }
        let held = service.endpoint.virtualIPs ?? []
        var addresses: [ServiceEndpoint.VirtualIP] = []
        for config in service.spec.attachedNetworks
        where !NetworkAttachmentConfig.predefined.contains(config.target) {
            guard let network = draft.snapshot.get(Network.self, config.target), let subnet = network.subnet else {
                draft.wake(service.id, at: draft.now + Self.retryDelay)
                continue
            }
            if let kept = held.first(where: { $0.networkID == network.id }) {
                addresses.append(kept)
            } else if let address = try? book.allocate(network.id, for: .service(service.id), at: draft.monotonic) {
                addresses.append(.init(networkID: network.id, address: "\(address)/\(subnet.length)"))
            } else {
                draft.wake(service.id, at: draft.now + Self.retryDelay)
            }
        }
        return addresses.isEmpty ? nil : addresses
    }

    // MARK: Tasks

    /// Takes tasks from `new` to `pending`, or says on them why that is not possible.
    ///
    /// - Parameter serviceIDs: whose tasks are looked at; nil: everybody's.
    package mutating func planTasks(_ draft: inout Draft, of serviceIDs: [String]? = nil) {
        let new =
            serviceIDs?.flatMap { id in draft.tasks(of: id) { $0.status.state == .new } }
            ?? draft.snapshot.newTasks
        for task in new where task.desiredState <= .running {
            var task = task
            guard let service = draft.snapshot.get(Service.self, task.serviceID) else {
                if task.spec.attachment != nil { planAttachment(&task, &draft) }
                continue
            }
            do throws(AllocationProblem) {
                try allocate(&task, service, &draft)
                task.status.state = .pending
                task.status.timestamp = draft.now
                task.status.message = "pending task scheduling"
                task.status.error = nil
            } catch {
                task.status.error = error.reason
                draft.wake(service.id, at: draft.now + Self.retryDelay)
            }
            draft.put(task)
        }
    }

    /// Gives a container that no service has its addresses. Its node is known, and waits for them.
    private mutating func planAttachment(_ task: inout ClusterTask, _ draft: inout Draft) {
        var attachments = task.networksAttachments ?? []
        do throws(AllocationProblem) {
            for config in task.spec.networks ?? [] {
                try attach(&task, config.target, aliases: config.aliases, &attachments, &draft)
            }
            task.networksAttachments = attachments
            task.status = TaskStatus(timestamp: draft.now, state: .assigned, message: "container has its addresses")
        } catch {
            task.status.error = error.reason
            draft.wake(task.serviceID, at: draft.now + Self.retryDelay)
        }
        draft.put(task)
    }

    struct AllocationProblem: Error {
        let reason: String
    }

    private mutating func allocate(
        _ task: inout ClusterTask, _ service: Service, _ draft: inout Draft
    ) throws(AllocationProblem) {
        let wantsPorts = !(service.spec.endpointSpec?.ports ?? []).isEmpty
        if wantsPorts, service.endpoint.ports == nil {
            throw AllocationProblem(
                reason: "published ports of service \(task.serviceName) are in use by another service")
        }
        task.ports = service.endpoint.ports
        var attachments = task.networksAttachments ?? []
        for config in task.spec.networks ?? [] {
            try attach(&task, config.target, aliases: config.aliases, &attachments, &draft)
        }
        if let networkID = task.routing?.networkID, task.mainTask == nil {
            try attach(&task, networkID, aliases: nil, &attachments, &draft)
        }
        if service.publishesThroughIngress {
            guard let ingress = draft.snapshot.all(Network.self, where: \.ingress).first else {
                throw AllocationProblem(reason: "no ingress network")
            }
            try attach(&task, ingress.id, aliases: nil, &attachments, &draft)
        }
        task.networksAttachments = attachments.isEmpty ? nil : attachments
    }

    private mutating func attach(
        _ task: inout ClusterTask, _ networkID: String, aliases: [String]?, _ attachments: inout [NetworkAttachment],
        _ draft: inout Draft
    ) throws(AllocationProblem) {
        guard !attachments.contains(where: { $0.network.id == networkID }) else { return }
        if NetworkAttachmentConfig.predefined.contains(networkID) {
            // Its addresses are those of the node, or it has none.
            return attachments.append(NetworkAttachment(network: .init(id: networkID, name: networkID), addresses: []))
        }
        guard let network = draft.snapshot.get(Network.self, networkID) else {
            throw AllocationProblem(reason: "network \(networkID) not found")
        }
        guard let subnet = network.subnet, network.vni != nil else {
            throw AllocationProblem(
                reason:
                    "network \(network.networkName) has no subnet: networks and hosts use all of the cluster's address pools"
            )
        }
        let address: IPv4Address
        let owner = AddressBook.Owner.task(task.id, ofService: task.serviceID)
        do {
            if let wanted = task.spec.attachment?.addresses?[networkID].flatMap({ IPv4Address($0) }) {
                try book.reserve(wanted, on: networkID, for: owner)
                address = wanted
            } else {
                address = try book.allocate(networkID, for: owner, at: draft.monotonic)
            }
        } catch {
            // What it got so far stays on the task: it is held, and the rest is tried again.
            task.networksAttachments = attachments.isEmpty ? nil : attachments
            throw AllocationProblem(reason: "network \(network.networkName): \(error.message)")
        }
        var addresses = ["\(address)/\(subnet.length)"]
        if let other = network.ipv6Subnet { addresses.append("\(SubnetPair(subnet, other).prefix(like: address))") }
        attachments.append(
            NetworkAttachment(
                network: .init(id: network.id, name: network.networkName), addresses: addresses, aliases: aliases))
    }
}

extension Service {
    package var publishesThroughIngress: Bool {
        (spec.endpointSpec?.ports ?? []).contains { ($0.publishMode ?? .ingress) == .ingress }
    }
}
