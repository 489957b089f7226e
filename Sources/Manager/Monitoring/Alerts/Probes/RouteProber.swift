import Dispatcher
import Model
import Platform
import Proxy
import Store

/// Has nodes send requests through each other's proxies, for one term of the leader. `ProbeSchedule` decides which.
actor RouteProber {
    /// Has a node send a probe.
    typealias Send = @Sendable (RouteProbe, _ sender: Node) async throws -> RouteProbe.Answer

    private enum Limits {
        static let rest: Duration = .milliseconds(500)
        /// The time that a node gets beyond the probe's own limit.
        static let call: Duration = .seconds(5)
        /// How long a proxy that only its own node reaches is probed from there alone.
        static let detour: Duration = .seconds(3_600)
    }

    private let store: Store
    private let clock: any TimeSource
    private let proxies: @Sendable () async throws -> ProxyStatus?
    private let send: Send
    private var schedule = ProbeSchedule()
    /// When each proxy was last found closed to other nodes, by node ID.
    private var closedAt: [String: Duration] = [:]

    init(
        store: Store, clock: any TimeSource, proxies: @escaping @Sendable () async throws -> ProxyStatus?,
        send: @escaping Send
    ) {
        self.store = store
        self.clock = clock
        self.proxies = proxies
        self.send = send
    }

    var results: ProbeResults { schedule.results }

    /// Runs until the term ends.
    func run() async {
        let loop = ControlLoop(to: "probe routes", on: clock, rest: .fixed(Limits.rest))
        await loop.run(watching: [Service.self, AlertSettings.self, ProxyConfiguration.self], in: store) {
            try await round()
        }
    }

    /// - Returns: the time until the next round; nil if no service has routes.
    func round() async throws -> Duration? {
        guard let status = try await proxies() else { return .zero }
        let now = clock.monotonic
        closedAt = closedAt.filter { now - $0.value < Limits.detour }
        let (checks, wait) = schedule.next(status, store.snapshot, wall: clock.wall, now: now)
        await withTaskGroup(of: Void.self) { group in
            for check in checks { group.addTask { await self.perform(check, status.traffic) } }
        }
        return wait
    }

    private func perform(_ check: ProbeSchedule.Check, _ traffic: TrafficBoard) async {
        var answers: [RouteProbe.Answer] = []
        for way in check.ways where answers.last?.isFailure != false {
            guard let answer = try? await ask(way, check, traffic) else { break }
            answers.append(answer)
        }
        schedule.note(answers, of: check, at: clock.monotonic)
    }

    /// A firewall or the PROXY protocol may close a proxy to other nodes and not to visitors. So silence counts only if the proxy's
    /// own node gets no answer either.
    private func ask(_ way: ProbeSchedule.Way, _ check: ProbeSchedule.Check, _ traffic: TrafficBoard) async throws
        -> RouteProbe.Answer
    {
        guard let sender = way.sender, let address = way.proxy.status.address.flatMap({ IPv4Address($0) }),
            closedAt[way.proxy.id] == nil
        else { return try await probe(.loopback, from: way.proxy, check, traffic) }
        let answer = try await probe(address, from: sender, check, traffic)
        guard answer == .silence else { return answer }
        let own = try await probe(.loopback, from: way.proxy, check, traffic)
        if own != .silence { closedAt[way.proxy.id] = clock.monotonic }
        return own
    }

    private func probe(_ address: IPv4Address, from node: Node, _ check: ProbeSchedule.Check, _ traffic: TrafficBoard)
        async throws -> RouteProbe.Answer
    {
        var probe = RouteProbe(
            url: check.url, address: "\(address):\(check.port)", key: check.key, timeout: check.timeout)
        probe.fingerprints = check.fingerprints
        let answer = try await withTimeLimit(check.timeout + Limits.call, on: clock) { [send, probe] in
            try await send(probe, node)
        }
        traffic.discountProbe(of: check.routeID, isError: answer.countsAsError)
        return answer
    }
}
