import Model
import Overlay
package import Platform

/// Which addresses and published ports are in use and by whom, as far as the objects say, and which were given back lately. It belongs
/// to one leader; the next one builds its own from the objects.
struct AddressBook {
    /// The holder of an address: a task, a service (its VIP) or a node.
    enum Owner: Hashable {
        case task(String, ofService: String)
        case service(String)
        case node(String, on: String)
    }

    private struct Holding: Equatable {
        let networkID: String
        let address: IPv4Address
    }

    private var networks: [String: AddressAllocator] = [:]
    private var holdings: [Owner: [Holding]] = [:]
    /// The networks on which proxies reach tasks. There an address always rests to the end.
    private var routed: Set<String> = []
    private var tasksByService: [String: Set<String>] = [:]
    private var nextVNI: UInt32 = Allocator.firstVNI
    private let log = Logger("allocator")

    init() {}

    /// Forgets networks that are gone and takes up new ones, with what rests there.
    mutating func sync(networks objects: [Network], at now: Duration) {
        let ids = Set(objects.map(\.id))
        if networks.keys.contains(where: { !ids.contains($0) }) {
            networks = networks.filter { ids.contains($0.key) }
            routed.formIntersection(ids)
            holdings = holdings.filter { if case .node(_, let id) = $0.key { ids.contains(id) } else { true } }
        }
        for network in objects where networks[network.id] == nil {
            guard let allocator = network.addressAllocator else { continue }
            networks[network.id] = allocator
            // Anew, because the leader before may have had another time of day. The order stays.
            let resting = (network.restingAddresses ?? [:]).sorted { ($0.value, $0.key) < ($1.value, $1.key) }
            for (place, entry) in resting.enumerated() {
                if let address = IPv4Address(entry.key) {
                    rest(address, of: network.id, from: now + .nanoseconds(place))
                }
            }
        }
    }

    /// Takes up which addresses of a network are kept for proxies.
    mutating func sync(proxiesOn network: Network, at now: Duration) {
        networks[network.id]?.withhold(network.withheldAddresses, at: now)
        if network.nodeAddresses == nil, network.withheld == nil {
            routed.remove(network.id)
        } else {
            routed.insert(network.id)
        }
    }

    func resting(on networkID: String) -> [IPv4Address] { networks[networkID].map { Array($0.resting) } ?? [] }

    /// The lowest number above all that were ever used here, so that a deleted network's is not at once another's.
    mutating func newVNI(besides inUse: Set<UInt32>) -> UInt32? {
        nextVNI = max(nextVNI, (inUse.max() ?? 0) &+ 1)
        if nextVNI < Allocator.vniLimit {
            defer { nextVNI += 1 }
            return nextVNI
        }
        return (Allocator.firstVNI..<Allocator.vniLimit).first { !inUse.contains($0) }
    }

    /// Gives the owner a free address of the network. If none is free, it gets one that still rests, unless a proxy may know that.
    mutating func allocate(_ networkID: String, for owner: Owner, at now: Duration) throws(OverlayError) -> IPv4Address
    {
        guard networks[networkID] != nil else {
            throw OverlayError(.addressesExhausted, "network \(networkID) has no subnet yet")
        }
        let address: IPv4Address
        do throws(OverlayError) {
            guard let free = try networks[networkID]?.allocate(at: now) else {
                throw OverlayError(.addressesExhausted, "network \(networkID) has no subnet yet")
            }
            address = free
        } catch {
            guard !routed.contains(networkID), let rested = networks[networkID]?.allocateRested() else { throw error }
            address = rested
        }
        hold(address, on: networkID, owner)
        return address
    }

    /// An address that the owner's user chose.
    mutating func reserve(_ address: IPv4Address, on networkID: String, for owner: Owner) throws(OverlayError) {
        guard networks[networkID] != nil else {
            throw OverlayError(.addressUnavailable, "network \(networkID) has no subnet yet")
        }
        guard networks[networkID]?.withheld.contains(address) != true else {
            throw OverlayError(.addressUnavailable, "address \(address) is kept for the proxy of a node that is down")
        }
        try networks[networkID]?.reserve(address)
        hold(address, on: networkID, owner)
    }

    private mutating func hold(_ address: IPv4Address, on networkID: String, _ owner: Owner) {
        holdings[owner, default: []].append(Holding(networkID: networkID, address: address))
        // Should the task never come to be, the next look at its service finds that it holds nothing.
        if case .task(let id, let serviceID) = owner { tasksByService[serviceID, default: []].insert(id) }
    }

    /// Takes what the tasks of a service hold now to be the truth; what they held before is released.
    ///
    /// - Parameter wall: the time of day at `now`, to tell how long the addresses of ended tasks have rested.
    mutating func sync(tasks: [ClusterTask], ofService id: String, at now: Duration, wall: Timestamp) {
        var present: Set<String> = []
        let known = tasksByService[id] ?? []
        for task in tasks {
            guard let attachments = task.networksAttachments, !attachments.isEmpty else { continue }
            guard !task.status.state.isTerminal else {
                if !known.contains(task.id) { rest(task, attachments, now, wall) }
                continue
            }
            present.insert(task.id)
            set(
                .task(task.id, ofService: id),
                attachments.flatMap { at in at.prefixes.map { (at.network.id, $0.address) } }, now)
        }
        // Releases rest for the same time from the same instant: their order does not show.
        for gone in known.subtracting(present) { set(.task(gone, ofService: id), [], now) }
        tasksByService[id] = present.isEmpty ? nil : present
    }

    /// The task ended before this leader looked: its addresses rest from then on. Managers wrote that down, whose times of day differ less
    /// than those of nodes.
    private mutating func rest(
        _ task: ClusterTask, _ attachments: [NetworkAttachment], _ now: Duration, _ wall: Timestamp
    ) {
        let age = max(.zero, wall - task.updatedAt)
        guard age < AddressAllocator.defaultQuarantine else { return }
        for attachment in attachments {
            for prefix in attachment.prefixes { rest(prefix.address, of: attachment.network.id, from: now - age) }
        }
    }

    private mutating func rest(_ address: IPv4Address, of networkID: String, from begin: Duration) {
        // One that is in use is somebody else's by now.
        guard (try? networks[networkID]?.reserve(address)) != nil else { return }
        networks[networkID]?.release(address, at: begin)
    }

    /// Nil: the service is gone.
    mutating func sync(service: Service?, id: String, at now: Duration) {
        let virtual = service?.endpoint.virtualIPs ?? []
        set(
            .service(id), virtual.compactMap { vip in IPv4Prefix(vip.address).map { (vip.networkID, $0.address) } }, now
        )
    }

    mutating func sync(nodeAddresses: [String: String], networkID: String, at now: Duration) {
        for (nodeID, text) in nodeAddresses.sorted(by: { $0.key < $1.key }) {
            if let prefix = IPv4Prefix(text) { set(.node(nodeID, on: networkID), [(networkID, prefix.address)], now) }
        }
        let gone = holdings.keys.compactMap { owner in
            if case .node(let nodeID, networkID) = owner, nodeAddresses[nodeID] == nil { nodeID } else { nil }
        }
        for nodeID in gone.sorted() { set(.node(nodeID, on: networkID), [], now) }
    }

    private mutating func set(_ owner: Owner, _ addresses: [(String, IPv4Address)], _ now: Duration) {
        let wanted = addresses.map { Holding(networkID: $0.0, address: $0.1) }
        let held = holdings[owner] ?? []
        guard wanted != held else { return }
        for holding in held where !wanted.contains(holding) {
            networks[holding.networkID]?.release(holding.address, at: now)
        }
        for holding in wanted where !held.contains(holding) {
            guard networks[holding.networkID] != nil else { continue }
            do { try networks[holding.networkID]?.reserve(holding.address) } catch {
                log.error(
                    "cannot reserve an address that is in use", ["owner": "\(owner)", "error": "\(error)"])
            }
        }
        holdings[owner] = wanted.isEmpty ? nil : wanted
    }
}

extension NetworkAttachment {
    package var prefixes: [IPv4Prefix] { addresses.compactMap { IPv4Prefix($0) } }
}
