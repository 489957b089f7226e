import DNS
import Platform

/// Addresses that the configuration names and no interface of this host has yet, as DHCP or a VPN gives them later.
enum LateAddresses {
    /// The time between two checks while an address is missing.
    private static let interval: Duration = .seconds(2)
    private static let log = Logger("clusterd")

    /// Logs which addresses are missing, and when the last one has come, until the task is cancelled.
    static func report(_ configuration: DaemonConfiguration, time: any TimeSource) async {
        var known: [String] = []
        await ControlLoop(to: "check the host's addresses", on: time).run {
            let missing = missing(in: configuration, among: NodeAddresses.interfaceAddresses().map(\.address))
            defer { known = missing }
            if missing.isEmpty, !known.isEmpty { log.info("the host has all of its addresses now") }
            if !missing.isEmpty, missing != known {
                log.warning(
                    "no interface has this address yet, so nobody reaches clusterd there",
                    ["address": missing.joined(separator: ", ")])
            }
            return missing.isEmpty ? nil : interval
        }
    }

    /// `192.0.2.1 (listen-addr)` for each that none of the interfaces has.
    static func missing(in configuration: DaemonConfiguration, among present: [IPv4Address]) -> [String] {
        let named: [(String, SocketAddress?)] =
            [("listen-addr", configuration.listenAddress)] + configuration.hosts.map { ("host", $0) }
            + configuration.discoveryAddresses.map { ("discovery-addr", $0) } + [
                ("metrics-addr", configuration.metricsAddress),
                ("dns-addr", configuration.servesNames ? configuration.names.address : nil),
            ]
        return named.compactMap { flag, address in
            guard case .ipv4(let address, _)? = address, address != .any, !address.isLoopback,
                !present.contains(address)
            else { return nil }
            return "\(address) (\(flag))"
        }
    }
}
