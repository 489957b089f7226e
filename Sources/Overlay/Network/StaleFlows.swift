import Model
import Platform

/// Forgets tracked flows that lead to a backend which new flows are no longer led to.
///
/// The kernel chooses a backend for the first packet of a flow, and all later ones follow. A UDP client that keeps its
/// port would stay with a backend that left, and so would each repeated SYN to a host that lost power. Once the flow is
/// forgotten, its next packet chooses anew. Established connections are left alone: a draining replica serves them.
enum StaleFlows {
    typealias Flow = ConntrackSession.Flow<IPv4Address>

    /// A backend that is still there has answered a SYN within this time.
    static let answerTime: Duration = .milliseconds(250)

    /// The last packets of a task that has ended have passed within this time.
    static let closingTime: Duration = .seconds(1)

    /// Forgets the established connections in the calling thread's namespace that were led to an address in the subnet that is gone.
    ///
    /// A listener that is closed says nothing to connections that are not in its queue yet: those that it defers, and those for which
    /// the queue was full. Their clients would wait for minutes. Now their next packet reaches another backend, which resets them.
    static func forgetConnections(into subnet: IPv4Prefix, besides present: Set<IPv4Address>) throws {
        let session = try ConntrackSession()
        try session.remove(
            try session.connections().filter {
                $0.isEstablished && $0.originalDestination != $0.replySource && subnet.contains($0.replySource)
                    && !present.contains($0.replySource)
            })
    }

    /// Forgets what `isStale` picks of the UDP flows and, if asked to, of the half-open connections in the calling
    /// thread's namespace.
    static func forget(withHalfOpen: Bool, where isStale: (Flow) -> Bool) throws {
        let session = try ConntrackSession()
        try session.remove(
            try session.connections().filter {
                ($0.isDatagramFlow || withHalfOpen && !$0.isAnswered) && isStale($0)
            })
    }
}

extension HostRules.Port {
    /// The protocols of which a flow may be left that leads elsewhere than a new one: a port is new, is published no more, had no
    /// backend before, or has lost one. More backends are no reason to read the table of flows.
    static func stale(after former: [Self], now current: [Self]) -> Set<TransportProtocol> {
        let next = Dictionary(current.map { ($0.name, $0) }) { first, _ in first }
        let known = Set(former.map(\.name))
        let changed = former.filter { port in
            guard let next = next[port.name], next.targetPort == port.targetPort, next.addresses == port.addresses
            else {
                return true
            }
            return next.backends != port.backends
                && (port.backends.isEmpty || !Set(port.backends).isSubset(of: next.backends))
        }
        return Set((changed + current.filter { !known.contains($0.name) }).map(\.transport))
    }
}

extension Set<TransportProtocol> {
    static let all: Set = [.tcp, .udp, .sctp]
}

extension SandboxRules {
    /// True if a backend of here is not one there.
    func hasLostBackends(in next: SandboxRules) -> Bool {
        services.contains { !Set($0.value).isSubset(of: next.services[$0.key] ?? []) }
    }

    /// Whether a flow to a service's address leads to none of its backends.
    func isStale(_ flow: StaleFlows.Flow) -> Bool {
        services[flow.originalDestination].map { !$0.contains(flow.replySource) } ?? false
    }
}

/// Where a namespace's rules lead new flows to published ports. Pure.
struct PublishedRoutes: Sendable {
    private struct Target: Sendable {
        var backends: Set<IPv4Address>
        var port: UInt16
        var ranges: [IPv4Prefix]?
    }

    private let targets: [PortReservations.Key: Target]
    private let addresses: Set<IPv4Address>
    private let subnet: IPv4Prefix

    /// - Parameters:
    ///   - addresses: the namespace's own, beside 127.0.0.0/8: the ports are published on them.
    ///   - subnet: where all backends are, former ones too.
    init(_ ports: [HostRules.Port], on addresses: Set<IPv4Address>, backendsIn subnet: IPv4Prefix) {
        targets = Dictionary(
            ports.map { port in
                let target = Target(backends: Set(port.backends), port: port.targetPort, ranges: port.ranges)
                return (PortReservations.Key(transport: port.transport, port: port.port), target)
            }
        ) { first, _ in first }
        self.addresses = addresses
        self.subnet = subnet
    }

    /// Whether a flow to a port that is or was published leads elsewhere than a new one. One that began before the port
    /// was published leads to the namespace itself.
    func isStale(_ flow: StaleFlows.Flow) -> Bool {
        let destination = flow.originalDestination
        let isLed = destination != flow.replySource && subnet.contains(flow.replySource)
        guard isLed || addresses.contains(destination) || destination.isLoopback else { return false }
        guard let transport = TransportProtocol(number: flow.transport),
            let target = targets[.init(transport: transport, port: flow.originalPort)],
            target.ranges?.contains(where: { $0.contains(destination) }) != false
        else { return isLed }
        return flow.replyPort != target.port || !target.backends.contains(flow.replySource)
    }
}
