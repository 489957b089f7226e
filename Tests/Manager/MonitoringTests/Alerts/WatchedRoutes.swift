import Model
import Platform
import Proxy
import Store
import Synchronization
import TestSupport

@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

/// A simulated cluster with the service `web` at `shop.test`, whose leader probes routes and keeps a journal of alerts.
final class WatchedRoutes {
    /// A probe as a node was asked to send it.
    struct Sent: Equatable {
        let url: String
        let sender: String
        let proxy: String
        let checksCertificate: Bool
    }

    /// The proxies and the network between the nodes.
    final class Network: Sendable {
        let sent = Mutex<[Sent]>([])
        let answer = Mutex<@Sendable (Sent) -> RouteProbe.Answer>({ _ in .status(200) })
        let status = Mutex<ProxyStatus?>(nil)
    }

    var world: World
    /// The requests of visitors to `shop.test` in each step.
    var visits = TrafficReport.Count()
    /// `critical route-down web` for each message that a receiver would get, and `end of web` for each end.
    private(set) var messages: [String] = []
    private(set) var listed: [Alert] = []
    private let network = Network()
    private let clock = HandClock()
    private var traffic = TrafficBoard()
    private var survey = ClusterSurvey()
    private var tracker = AlertTracker()
    private var notifier: AlertNotifier
    private var prober: RouteProber?

    init(nodes: Int = 3, routes: String = "shop.test:80", labels: [String: String] = [:]) throws {
        world = try World(seed: 30, nodes: nodes)
        notifier = AlertNotifier(at: clock.monotonic)
        for number in 1...nodes {
            try world.change(Node.self, "node\(number)") {
                $0.abilities = [.haproxy]
                $0.status.address = "10.1.0.\(number)"
            }
        }
        try world.route("web", routes, labels: labels)
        try world.settle()
        let wall = clock.wall
        try world.change(Service.self, "web") { $0.createdAt = wall }
        changeLeader()
    }

    var sent: [Sent] { network.sent.withLock { $0 } }

    func answer(with answer: @escaping @Sendable (Sent) -> RouteProbe.Answer) {
        network.answer.withLock { $0 = answer }
    }

    func changeLeader() {
        survey = ClusterSurvey()
        tracker = AlertTracker()
        traffic = TrafficBoard()
        notifier = AlertNotifier(at: clock.monotonic)
        prober = RouteProber(store: world.store, clock: clock) { [network] in
            network.status.withLock { $0 }
        } send: { [network, traffic] probe, node in
            let address = probe.address.cut(byte: ":").before
            let sent = Sent(
                url: probe.url, sender: node.id, proxy: address == "127.0.0.1" ? node.id : "node\(address.suffix(1))",
                checksCertificate: probe.fingerprints != nil)
            network.sent.withLock { $0.append(sent) }
            let answer = network.answer.withLock { $0 }(sent)
            // A proxy counts a probe like any request.
            if answer != .silence {
                traffic.apply(Self.report(.init(requests: 1, errors: answer.countsAsError ? 1 : 0)), from: sent.proxy)
            }
            return answer
        }
    }

    /// Runs steps of five seconds.
    func run(seconds: Int) async throws {
        for _ in 0..<seconds / 5 {
            clock.advance(by: .seconds(5))
            world.elapsed += .seconds(5)
            let plan = AssignmentPlan(world.snapshot).proxies
            let reports = Dictionary(
                uniqueKeysWithValues: plan.nodes.ids.map { ($0, ProxyReport(revision: plan.table.revision)) })
            let status = ProxyStatus(plan: plan, reports: reports, traffic: traffic)
            network.status.withLock { $0 = status }
            if visits.requests > 0 { traffic.apply(Self.report(visits), from: "node1") }
            let probes = await prober?.results ?? ProbeResults()
            try note(.init(proxies: status, probes: probes, now: clock.monotonic))
            _ = try await prober?.round()
        }
    }

    private func note(_ reports: ClusterSurvey.Reports) throws {
        let (former, now) = (world.snapshot.alertJournal, clock.monotonic)
        let found = survey.findings(in: world.snapshot, reports, at: world.now)
        listed = tracker.list(found, former, wall: world.now, now: now).map(\.alert)
        notifier.observe(listed, former, at: now)
        let journal = notifier.update(former, AlertSettings(), wall: world.now, now: now)
        let (before, after) = (former.entries.map(\.alert), journal.entries.map(\.alert))
        messages += after.filter { !before.contains($0) }.map { "\($0.severity) \($0.kind) \($0.object.name)" }
        messages += before.filter { old in !after.contains { $0.id == old.id } }.map { "end of \($0.object.name)" }
        if journal != former { try world.commit { try $0.put(journal) } }
    }

    private static func report(_ count: TrafficReport.Count) -> TrafficReport {
        var report = TrafficReport(seconds: 5)
        report.routes["shop.test"] = count
        return report
    }
}
