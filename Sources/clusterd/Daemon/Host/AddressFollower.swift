import Model
import Platform

/// Where other nodes reach this one.
struct NodePlace: Sendable, Equatable {
    /// The cluster port.
    var advertise: SocketAddress
    /// Where the tunnels end.
    var dataPath: IPv4Address
    /// On which interface each of these addresses was seen last.
    var interfaces: [String: String] = [:]
    /// The interfaces that are gone, by the address that stands in for theirs until they come back.
    var absentInterfaces: [String: String] = [:]
    /// The daemon's address flags at that time; nil if they were not noted.
    var flags: String?
}

/// Says where the node is now that an address of its host has changed. Pure: the host's addresses and the time in, a place out.
///
/// What the daemon's flags say counts once they change, and stays. Other addresses are kept for as long as the host has them. Once
/// one is gone, the present one of the same interface takes its place: a DHCP server gave another, or the machine was restored
/// elsewhere. Where the interface is gone too, as that of a VPN may be for a while, there is more time for it to come back.
/// A public address never stands in for a private one then, because overlay packets would cross the internet in clear text.
struct AddressFollower: Sendable {
    enum Limits {
        /// An interface may lose its address for a moment when it is renewed.
        static let renewal: Duration = .seconds(2)
        static let absence: Duration = .seconds(30)
    }

    private let advertise: SocketAddress?
    private let dataPath: IPv4Address?
    /// Since when addresses are missing.
    private var missing: [IPv4Address: Duration] = [:]
    /// See `NodePlace.absentInterfaces`.
    private var absent: [String: String] = [:]
    private var isFirstLook = true

    /// - Parameters:
    ///   - advertise: as a flag says; nil without it.
    ///   - dataPath: the same.
    init(advertise: SocketAddress?, dataPath: IPv4Address?) {
        self.advertise = advertise
        self.dataPath = dataPath
    }

    /// Whether an address is missing, so that the place may change with time alone.
    private(set) var isWaiting = false

    /// The flags as a text that tells whether they have changed.
    var flags: String { "\(advertise.map { "\($0)" } ?? "-") \(dataPath.map { "\($0)" } ?? "-")" }

    /// - Parameters:
    ///   - place: where the node was.
    ///   - managers: where the others are.
    ///   - now: by a monotonic clock.
    mutating func look(
        at host: HostAddresses, from place: NodePlace, managers: [SocketAddress], at now: Duration
    ) -> NodePlace {
        defer { isFirstLook = false }
        isWaiting = false
        guard case .ipv4(let former, let port) = place.advertise, !SiteAddress.contains(former) else { return place }
        var next = place
        absent = place.absentInterfaces
        next.flags = flags
        // Whoever let the node join may have said something else than the flags.
        let areNews = place.flags.map { $0 != flags } ?? !host.has(former)
        // One that the host never had is translated to it by another machine, and stays.
        let isTranslated =
            (former != place.dataPath || place.flags != nil) && place.interfaces["\(former)"] == nil
            && !host.has(former)
        let isFixed = advertise != nil && (areNews || place.advertise == advertise)
        if isFixed, let advertise {
            next.advertise = advertise
        } else if !isTranslated, let other = successor(of: former, host, place, managers, now) {
            next.advertise = .ipv4(other, port)
        }
        if let dataPath, areNews || place.dataPath == dataPath {
            next.dataPath = dataPath
        } else if former == place.dataPath, let address = next.advertise.ipv4Host, isFixed || host.has(address) {
            // It is the advertised address unless something else is said.
            next.dataPath = host.has(address) ? address : place.dataPath
        } else if let other = successor(of: place.dataPath, host, place, managers, now) {
            next.dataPath = other
        }
        next.interfaces = [:]
        for address in [next.advertise.ipv4Host, next.dataPath].compactMap({ $0 }) {
            next.interfaces["\(address)"] = host.interface(of: address) ?? place.interfaces["\(address)"]
        }
        next.absentInterfaces = absent.filter { next.interfaces[$0.key] != nil }
        return next
    }

    /// The address that takes the place of one that the host has no more; nil while it has it, or may get it back.
    private mutating func successor(
        of address: IPv4Address, _ host: HostAddresses, _ place: NodePlace, _ managers: [SocketAddress], _ now: Duration
    ) -> IPv4Address? {
        if let home = absent["\(address)"], let other = host.interfaces.first(where: { $0.name == home })?.address {
            return other
        }
        guard !host.has(address) else {
            missing[address] = nil
            return nil
        }
        let since = missing[address] ?? now
        missing[address] = since
        isWaiting = true
        if let interface = place.interfaces["\(address)"],
            let other = host.interfaces.first(where: { $0.name == interface })?.address
        {
            return isFirstLook || now - since >= Limits.renewal ? other : nil
        }
        guard now - since >= Limits.absence, let other = host.main(towards: managers),
            address.isPublic || !other.isPublic
        else { return nil }
        absent["\(other)"] = place.interfaces["\(address)"]
        return other
    }
}

extension NodePlace {
    /// Why other nodes do not reach this one; nil if nothing speaks against it.
    func problem(on host: HostAddresses) -> String? {
        // A public address that the host never had is the outer one of a one-to-one NAT.
        let isTranslated = dataPath.isPublic && interfaces["\(dataPath)"] == nil
        guard !host.has(dataPath), !isTranslated, !SiteAddress.contains(dataPath) else { return nil }
        return
            "this host does not have the address \(dataPath), so its containers cannot reach those on other nodes. "
            + (interfaces["\(dataPath)"].map { "Bring \($0) up again, or set " } ?? "Set ")
            + "--data-path-addr or --advertise-addr of clusterd to an address that it has"
    }
}

extension SocketAddress {
    /// The IPv4 address without its port; nil for others.
    var ipv4Host: IPv4Address? {
        if case .ipv4(let address, _) = self { address } else { nil }
    }
}
