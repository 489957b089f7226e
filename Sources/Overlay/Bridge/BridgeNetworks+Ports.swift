import Glibc
import Model
import Platform

/// Published ports of containers.
extension BridgeNetworks {
    /// Holds a port of the host for each request, beside those of all other sandboxes. No port of the host serves two requests.
    ///
    /// - Parameter isRunning: see `attach`.
    func reserve(_ requests: [BridgePortRequest], for id: String, isRunning: Bool = false) throws -> [BridgePort] {
        let others = sandboxes.filter { $0.key != id }.values
        var taken = Dictionary(grouping: others.flatMap { $0.keys() }, by: \.port)
        func isTaken(_ key: PortReservations.Key) -> Bool { taken[key.port]?.contains(where: key.overlaps) ?? false }
        var held = Set(taken.values.joined())
        var ports: [BridgePort] = []
        var flexible: [BridgePortRequest] = []
        for request in requests {
            guard let range = request.hostPorts, range.count == 1 else {
                flexible.append(request)
                continue
            }
            let port = BridgePort(
                request.transport, request.containerPort, on: request.hostAddress, range.lowerBound)
            let key = PortReservations.Key(port)
            if isTaken(key) { throw Self.refusal(key, "port is already allocated") }
            taken[key.port, default: []].append(key)
            held.insert(key)
            ports.append(port)
        }
        do {
            // Another program may have taken a port of a container while no daemon ran, be it a client that got it from the kernel. The
            // port still leads to the container, and is held once it is free.
            let own = Set(ports.map(PortReservations.Key.init))
            let new: Set<PortReservations.Key> = isRunning ? [] : own.subtracting(sandboxes[id]?.keys() ?? [])
            let failures = try reservations.reserve(held, in: configuration.host).filter { new.contains($0.key) }
            if let (key, error) = failures.min(by: { $0.key < $1.key }) { throw Self.refusal(key, error.reason) }
            for request in flexible {
                let port = try firstFree(for: request, beside: held, isTaken)
                held.insert(PortReservations.Key(port))
                ports.append(port)
            }
        } catch {
            _ = try? holdPorts(of: sandboxes.values)
            throw error
        }
        return ports
    }

    private func firstFree(
        for request: BridgePortRequest, beside held: Set<PortReservations.Key>,
        _ isTaken: (PortReservations.Key) -> Bool
    ) throws -> BridgePort {
        let range = request.hostPorts ?? Self.clientPorts
        let start = request.hostPorts == nil ? nextPort : range.lowerBound
        for offset in 0..<range.count {
            let number = UInt16((Int(start) - Int(range.lowerBound) + offset) % range.count + Int(range.lowerBound))
            let port = BridgePort(request.transport, request.containerPort, on: request.hostAddress, number)
            let key = PortReservations.Key(port)
            if isTaken(key) || held.contains(where: key.overlaps) { continue }
            let failures = try reservations.reserve(held.union([key]), in: configuration.host)
            if let failure = failures[key] {
                // No other port would do.
                if failure.errno != EADDRINUSE { throw Self.refusal(key, failure.reason) }
                continue
            }
            if request.hostPorts == nil {
                nextPort = number == range.upperBound ? range.lowerBound : number + 1
            }
            return port
        }
        throw OverlayError(
            .portTaken,
            "all ports from \(range.lowerBound) to \(range.upperBound) of \(request.hostAddress) are in use")
    }

    private static func refusal(_ key: PortReservations.Key, _ reason: String) -> OverlayError {
        OverlayError(.portTaken, "Bind for \(key.address):\(key.port) failed: \(reason)")
    }

    @discardableResult
    func holdPorts(of sandboxes: some Sequence<AttachedSandbox>) throws -> [PortReservations.Key: SystemError] {
        try reservations.reserve(Set(sandboxes.flatMap { $0.keys() }), in: configuration.host)
    }

    /// After the ports of a sandbox have changed.
    func publish(_ former: AttachedSandbox?, _ next: AttachedSandbox?) throws {
        try holdPorts(of: sandboxes.values)
        _ = try updateRules(isRepair: false)
        let all = (former?.ports ?? []) + (next?.ports ?? [])
        // A SYN that came between the reservation and the rules would be sent to the reserving socket again and again.
        let isPublishing = next?.ports.isEmpty == false
        if isPublishing || all.contains(where: { $0.transport == .udp }) {
            try forgetFlows(to: Set([former?.address, next?.address].compactMap { $0 }), withHalfOpen: isPublishing)
        }
    }

    /// A UDP client that keeps its port would go on to follow the former rules.
    func forgetFlows(to targets: Set<IPv4Address>, withHalfOpen: Bool = false) throws {
        guard let rules else { return }
        try configuration.host.run {
            let addresses = Set(try RouteSession().addresses().map(\.prefix.address))
            try StaleFlows.forget(withHalfOpen: withHalfOpen) { rules.isStale($0, on: addresses, besides: targets) }
            if rules.ipv6Networks.isEmpty { return }
            let ipv6Addresses = Set(try RouteSession().ipv6Addresses().map { $0.prefix.address })
            let tracked = try ConntrackSession()
            try tracked.remove(
                try tracked.ipv6Connections().filter { $0.isDatagramFlow && rules.isStale($0, on: ipv6Addresses) })
        }
    }
}

extension PortReservations.Key {
    init(_ port: BridgePort) {
        let transport: TransportProtocol =
            switch port.transport {
            case .tcp: .tcp
            case .udp: .udp
            case .sctp: .sctp
            }
        self.init(transport: transport, address: port.hostAddress, port: port.hostPort)
    }
}
