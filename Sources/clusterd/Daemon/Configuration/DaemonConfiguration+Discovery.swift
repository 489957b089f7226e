import DNS
import Platform

extension DaemonConfiguration {
    private enum Limits {
        /// Seconds; longer ones are cut by resolvers (RFC 8767, section 4).
        static let timeToLive: UInt32 = 604_800
        static let upstreams = 8
    }

    /// How services are found, and checked.
    static let discoveryFlags: [Flag] = [
        Flag(
            name: "discovery-addr", value: "IP:PORT|off",
            help: "Address to serve the Consul HTTP API on. May be repeated (default 127.0.0.1:8500)"
        ) {
            guard $1 != "off" else {
                $0.givenDiscoveryAddresses = []
                return
            }
            let given = try address($1, "discovery-addr", defaultPort: 8500)
            $0.givenDiscoveryAddresses = ($0.givenDiscoveryAddresses ?? []).filter { $0 != given } + [given]
        },
        Flag(
            name: "dns-addr", value: "IP:PORT|off",
            help: "Address to serve DNS queries for services and nodes on, over UDP and TCP (default 127.0.0.1:8600)"
        ) {
            // Consul's users write -1 or none.
            $0.servesNames = !["off", "none"].contains($1)
            if $0.servesNames { $0.names.address = try address($1, "dns-addr", defaultPort: 8600) }
        },
        Flag(
            name: "dns-domain", value: "NAME",
            help: "Domain of services and nodes, as in web.service.consul (default consul)"
        ) {
            guard let name = try? DomainName($1), !name.labels.isEmpty else {
                throw ConfigurationError("--dns-domain must be a domain name such as consul, not '\($1)'")
            }
            $0.names.domain = $1.lowercased()
        },
        Flag(
            name: "datacenter", value: "NAME",
            help:
                "Name of the datacenter in DNS and in the Consul HTTP API; must be the same on all nodes (default dc1)"
        ) {
            let isLabel = (1...63).contains($1.utf8.count) && $1.utf8.allSatisfy(isLabelByte)
            guard isLabel else {
                throw ConfigurationError(
                    "--datacenter must be a name of 1 to 63 letters, digits, hyphens and underscores, not '\(Terminal.harmless($1).prefix(80))'"
                )
            }
            $0.names.datacenter = $1.lowercased()
        },
        Flag(
            name: "dns-ttl", value: "SECONDS",
            help: "How long clients may cache DNS responses about services and nodes (default 0)"
        ) {
            guard let seconds = UInt32($1), seconds <= Limits.timeToLive else {
                throw ConfigurationError(
                    "--dns-ttl must be a whole number of seconds from 0 to \(Limits.timeToLive), not '\($1)'")
            }
            ($0.names.serviceTimeToLive, $0.names.nodeTimeToLive) = (seconds, seconds)
        },
        Flag(
            name: "dns-only-passing", value: "on|off",
            help: "Also omit instances in the warning state from DNS responses (default off)"
        ) { $0.names.onlyPassing = try isOn($1, "dns-only-passing") },
        Flag(
            name: "dns-upstream", value: "IP[:PORT]|off",
            help:
                "Upstream DNS server for names outside of the domain. May be repeated. Use off to refuse such queries (default: the servers in /etc/resolv.conf)"
        ) {
            guard $1 != "off" else {
                $0.names.upstreams = .none
                return
            }
            var servers: [SocketAddress] = if case .servers(let given) = $0.names.upstreams { given } else { [] }
            servers.append(try address($1, "dns-upstream", defaultPort: 53))
            guard servers.count <= Limits.upstreams else {
                throw ConfigurationError("--dns-upstream may be used up to \(Limits.upstreams) times")
            }
            $0.names.upstreams = .servers(servers)
        },
        Flag(
            name: "enable-script-checks", value: "on|off",
            help:
                "Let health checks that are registered through the Consul HTTP API run programs on this host and in its containers. Anyone who can register a check becomes root here (default off)"
        ) { $0.allowsScriptChecks = try isOn($1, "enable-script-checks") },
    ]

    private static func isLabelByte(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"):
            true
        default: false
        }
    }

    static func isOn(_ text: String, _ flag: String) throws -> Bool {
        guard ["on", "off"].contains(text) else {
            throw ConfigurationError("--\(flag) must be on or off, not '\(text)'")
        }
        return text == "on"
    }
}
