import Model
import Platform

/// Published ports.
extension ServiceConversion {
    /// A cluster publishes a port on all addresses of its nodes, or a fixed port on single IPv4 addresses. Any other port that is meant for
    /// one address is not published. The port of a database is meant for 127.0.0.1 unless the file names an address.
    ///
    /// - Parameter replicas: the number of tasks that may need a port each.
    mutating func ports(replicas: UInt64) throws(ComposeError) -> [PortConfig]? {
        var ports: [PortConfig] = []
        for entry in settings.take("ports")?.list ?? [] {
            var taker = SettingTaker(entry, "\(settings.path).ports", at: entry.place)
            for port in try self.ports(&taker, replicas) {
                // A port may be listed once for each of its addresses.
                let isRepeated = ports.contains(port) && portAddresses.contains { $0.port == port }
                if !isRepeated { ports.append(port) }
            }
        }
        return ports.isEmpty ? nil : ports
    }

    private mutating func ports(
        _ taker: inout SettingTaker, _ replicas: UInt64
    ) throws(ComposeError) -> [PortConfig] {
        guard let target = try taker.portRange("target") else {
            throw ComposeError("\(taker.path): a port needs a target", at: taker.place)
        }
        let published = try taker.portRange("published", allowsAny: true)
        let address = taker.text("host_ip") ?? ""
        let isEverywhere = ["", "0.0.0.0", "::"].contains(address)
        let host = isEverywhere || (published?.numbers.lowerBound ?? 0) == 0 ? nil : IPv4Address(address)
        let isLocal = host == .loopback
        guard isEverywhere || isLocal || host?.isLoopback == false && published?.count == target.count else {
            note(
                "port \(target.text) is not published, because a cluster cannot publish it on \(address) alone. "
                    + "That needs an IPv4 address and a fixed port. Other services reach it by name", "ports",
                at: taker.place)
            return []
        }
        let transport = try taker.choice("protocol", of: ["tcp", "udp", "sctp"]).flatMap(TransportProtocol.init)
        let mode = try taker.choice("mode", of: ["ingress", "host"]).flatMap(PortConfig.PublishMode.init)
        var port = PortConfig(
            name: taker.text("name"), transport: transport ?? .tcp, targetPort: target.numbers.lowerBound,
            publishMode: mode ?? .ingress)
        if isEverywhere, !address.isEmpty {
            openPorts.formUnion(DatabasePorts.programs.keys.filter(target.numbers.contains))
        }
        if let published, target.count == 1, published.count > 1 {
            if mode == .host, replicas > 1 {
                note(
                    "all tasks publish the same port of \(published.text), so that each needs a node of its own",
                    "ports", at: taker.place)
            }
            portRanges.append(StackPortRange(port: port, published: published.numbers, isLocal: isLocal))
            return []
        }
        guard published == nil || published?.count == target.count, target.count <= PortRange.longest else {
            throw ComposeError(
                "\(taker.path): target and published must have the same number of ports, at most \(PortRange.longest)",
                at: taker.place)
        }
        var ports: [PortConfig] = []
        for (offset, number) in target.numbers.enumerated() {
            port.targetPort = number
            port.publishedPort = published.map { $0.numbers.lowerBound + UInt32(offset) }
            if let host { portAddresses.append((port, host)) }
            if address.isEmpty, DatabasePorts.programs[number] != nil {
                restrictedPorts.append(port)
                guard port.publishedPort ?? 0 > 0 else { continue }
                portAddresses.append((port, .loopback))
            }
            ports.append(port)
        }
        return ports
    }
}
