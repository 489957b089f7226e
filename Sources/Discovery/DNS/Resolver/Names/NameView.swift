import Platform

/// The names that one sandbox sees. Names are compared without regard to case.
public struct NameView: Sendable {
    let networks: [NameTable.Network]

    /// The result of looking up a name.
    enum Resolution: Equatable {
        /// The name is one of ours; either list may be empty.
        case addresses(NameTable.Addresses)
        case pointer(DomainName)
        /// Within what is ours, and there is no such name.
        case absent
        /// The name is not one of ours.
        case foreign
    }

    private static let localhost = DomainName(known: "localhost")

    func resolve(_ name: DomainName) -> Resolution {
        for network in networks {
            if let addresses = network.names[name] { return .addresses(addresses) }
        }
        let labels = name.labelCount
        guard labels > 1 else {
            return name == NameView.localhost ? NameView.loopback : .foreign
        }
        for network in networks {
            if let suffix = network.suffix, let inner = name.removing(suffix: suffix),
                let addresses = network.names[inner]
            {
                return .addresses(addresses)
            }
        }
        if name.isWithin(NameView.localhost) { return NameView.loopback }
        return HostAddress(reverse: name).map(pointer) ?? .foreign
    }

    private func pointer(_ address: HostAddress) -> Resolution {
        for network in networks {
            if let name = network.pointers[address] { return .pointer(name) }
        }
        switch address {
        case .ipv4(let address):
            if address == .loopback { return .pointer(NameView.localhost) }
            let isOurs = address.isLoopback || networks.contains { $0.subnets.contains { $0.contains(address) } }
            return isOurs ? .absent : .foreign
        case .ipv6(let address):
            return address == .loopback ? .pointer(NameView.localhost) : .foreign
        }
    }

    private static let loopback = Resolution.addresses(.init(ipv4: [.loopback], ipv6: [.loopback]))
}
