public import Platform

/// Gives out the addresses of one subnet, walking upwards from the last one given, so that an address rests as long as
/// possible before it is used again; a released one is quarantined besides.
///
/// A pure value: time comes in as a reading of a monotonic clock. The network, broadcast, gateway and reserved addresses are
/// never given out.
public struct AddressAllocator: Sendable, Equatable {
    /// How long a released address rests: longer than any DNS answer or connection attempt to its last owner lives.
    public static let defaultQuarantine = Duration.seconds(30)

    public let subnet: IPv4Prefix
    public let gateway: IPv4Address
    /// The part of the subnet that addresses are given from.
    public let range: IPv4Prefix
    /// Addresses in the subnet that have other users.
    public let reserved: Set<IPv4Address>
    public let quarantine: Duration
    public private(set) var inUse: Set<IPv4Address> = []
    /// Addresses that `allocate` passes over, whether they are in use or not.
    public private(set) var withheld: Set<IPv4Address> = []
    private var restingUntil: [IPv4Address: Duration] = [:]
    private var lastGiven: IPv4Address

    /// - Parameters:
    ///   - gateway: nil takes the subnet's first host address.
    ///   - range: nil takes the whole subnet.
    public init(
        subnet: IPv4Prefix, gateway: IPv4Address? = nil, range: IPv4Prefix? = nil, reserved: Set<IPv4Address> = [],
        quarantine: Duration = Self.defaultQuarantine
    ) {
        self.subnet = subnet
        let gateway = gateway ?? IPv4Address(value: subnet.first.value &+ 1)
        self.gateway = gateway
        self.range = range ?? subnet
        self.reserved = reserved.subtracting([gateway])
        self.quarantine = quarantine
        self.lastGiven = subnet.first
    }

    /// The first host address that is given out, and the one past the last.
    private var hosts: Range<UInt64> {
        let first = max(UInt64(subnet.first.value) + 1, UInt64(range.first.value))
        return first..<max(first, min(UInt64(subnet.last.value), UInt64(range.last.value) + 1))
    }

    /// How many addresses there are to give.
    public var capacity: Int {
        let hosts = hosts
        return hosts.count - reserved.union([gateway]).count { hosts.contains(UInt64($0.value)) }
    }

    /// The next free address after the one given last.
    public mutating func allocate(at now: Duration) throws(OverlayError) -> IPv4Address {
        restingUntil = restingUntil.filter { $0.value > now }
        let (first, last) = (hosts.lowerBound, hosts.upperBound)
        guard inUse.count + restingUntil.count < capacity, first < last else { throw exhausted() }
        var candidate = UInt64(lastGiven.value)
        for _ in first..<last {
            candidate += 1
            if candidate < first || candidate >= last { candidate = first }
            let address = IPv4Address(value: UInt32(candidate))
            if address != gateway && !reserved.contains(address) && !inUse.contains(address)
                && restingUntil[address] == nil && !withheld.contains(address)
            {
                inUse.insert(address)
                lastGiven = address
                return address
            }
        }
        throw exhausted()
    }

    /// The addresses that were released lately.
    public var resting: some Sequence<IPv4Address> { restingUntil.keys }

    /// Replaces the withheld addresses. Those that are no longer among them rest for the quarantine.
    public mutating func withhold(_ addresses: Set<IPv4Address>, at now: Duration) {
        for address in withheld.subtracting(addresses).subtracting(inUse) { restingUntil[address] = now + quarantine }
        withheld = addresses
    }

    /// Ends the rest of the address that has rested longest: for use where no other is free. Nil if none rests.
    public mutating func allocateRested() -> IPv4Address? {
        guard let oldest = restingUntil.min(by: { ($0.value, $0.key) < ($1.value, $1.key) })?.key else { return nil }
        restingUntil[oldest] = nil
        inUse.insert(oldest)
        lastGiven = oldest
        return oldest
    }

    /// Takes one address by name: what the store says a task has, or what a user asked for.
    public mutating func reserve(_ address: IPv4Address) throws(OverlayError) {
        guard isHost(address) else {
            throw OverlayError(.addressUnavailable, "address \(address) is not a host address of \(subnet)")
        }
        guard address != gateway else {
            throw OverlayError(.addressUnavailable, "address \(address) is the gateway of \(subnet)")
        }
        guard inUse.insert(address).inserted else {
            throw OverlayError(.addressUnavailable, "address \(address) of \(subnet) is in use")
        }
        restingUntil[address] = nil
        lastGiven = max(lastGiven, address)
    }

    /// Gives an address back: it rests for the quarantine, then is free. One not in use is ignored.
    public mutating func release(_ address: IPv4Address, at now: Duration) {
        guard inUse.remove(address) != nil else { return }
        restingUntil[address] = now + quarantine
    }

    private func isHost(_ address: IPv4Address) -> Bool {
        address > subnet.first && address < subnet.last
    }

    private func exhausted() -> OverlayError {
        let released = restingUntil.keys.count { !withheld.contains($0) }
        let resting = released == 0 ? "" : ", \(released) released and resting for \(quarantine)"
        let count = withheld.subtracting(inUse).count
        let kept =
            count == 0
            ? ""
            : ", \(count) kept for the proxies of nodes that are down, until these return or 'clusterctl node rm' removes them"
        return OverlayError(
            .addressesExhausted, "no free address in subnet \(subnet): \(inUse.count) in use\(resting)\(kept)")
    }
}
