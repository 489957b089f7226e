import HTTP
import Platform

/// The `--listen-addr` of `init` and `join`. The daemon's own setting takes precedence, so that an operator can change the address.
extension MembershipEnvironment {
    /// Clients send this address when their user has chosen none.
    private static let standard = SocketAddress.ipv4(.any, 2377)

    /// The environment for a node that becomes a member.
    ///
    /// - Throws: `HTTPError` 400 if the node cannot listen there.
    func listening(asRequested text: String?) throws -> MembershipEnvironment {
        guard let text, !text.isEmpty else { return self }
        let (address, own) = (
            try NodeAddresses.address(text, port: 2377, what: "listen address"), configuration.listenAddress
        )
        if [Self.standard, own, .ipv4(.any, own.port ?? 0)].contains(address) { return self }
        guard own == Self.standard else {
            throw HTTPError(
                .badRequest, "clusterd is set to listen on \(own). Change its listen-addr, or leave the option out")
        }
        let local = [.any] + NodeAddresses.interfaceAddresses().map(\.address)
        guard case .ipv4(let host, let port) = address, port != 0, local.contains(host) else {
            throw HTTPError(
                .badRequest, "the listen address must be 0.0.0.0 or an IPv4 address of this host, not \(address)")
        }
        return listening(on: address)
    }

    func listening(on address: SocketAddress?) -> MembershipEnvironment {
        guard let address, let port = address.port, configuration.listenAddress == Self.standard else { return self }
        var result = self
        (result.chosenListenAddress, result.configuration.listenAddress) = (address, address)
        if case .ipv4(let host, 2377) = configuration.advertiseAddress {
            result.configuration.advertiseAddress = .ipv4(host, port)
        }
        return result
    }
}
