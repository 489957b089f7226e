import Model
package import Platform
package import Proxy
package import Store

/// The leader's loop that obtains and renews the certificates of routes. All that it has to remember is in `SiteCertificate`.
package actor CertificateLoop {
    enum Limits {
        /// Between two rounds while a certificate is due and cannot be had yet.
        static let interval: Duration = .seconds(5)
        /// The longest time between two rounds while there are certificates: the time of day may be set.
        static let longestInterval: Duration = .seconds(60)
        static let ordersAtOnce = 4
        /// Between two lookups of a name that points elsewhere.
        static let lookupInterval: Duration = .seconds(15)
        /// Local certificates in one write.
        static let batch = 64
    }

    /// What the loop needs of the proxies.
    package struct Proxies: Sendable {
        /// Woken when `wantedHosts` may have changed.
        let changes: Signal
        /// Nil until they are known in this term.
        let wantedHosts: @Sendable () async -> [RouteHost]?
        /// Waits until all that can be reached have the state of a revision. False if none runs.
        let awaitState: @Sendable (_ revision: UInt64) async throws -> Bool
    }

    private let store: Store
    private let proposer: any Proposer
    private let clock: any TimeSource
    private let proxies: Proxies
    private let orders: CertificateOrders?
    private let jobs: KeyedJobs<RouteHost>
    /// When a host is next looked at, whatever its row says: its last attempt may not have been stored.
    private var pauses: [RouteHost: Duration] = [:]
    /// When the authority is next asked about the renewal of a host's certificate.
    private var adviceTimes: [RouteHost: Duration] = [:]

    /// - Parameter environment: nil orders nothing from outside.
    package init(
        store: Store, proposer: any Proposer, clock: any TimeSource, proxies: Proxies, environment: ACMEEnvironment?
    ) {
        (self.store, self.proposer, self.clock, self.proxies) = (store, proposer, clock, proxies)
        jobs = KeyedJobs(waking: proxies.changes)
        orders = environment.map {
            CertificateOrders(
                store: store, proposer: proposer, clock: clock, environment: $0, awaitProxies: proxies.awaitState)
        }
    }

    /// Runs until the term ends.
    package func run() async {
        await ControlLoop(to: "store certificates", on: clock, wokenBy: proxies.changes).run {
            guard let wanted = await proxies.wantedHosts() else { return nil }
            for host in due(among: wanted).prefix(Limits.ordersAtOnce - jobs.count) {
                jobs.start(host) { await self.attend(to: host) }
            }
            // One at a time, and never beside an order.
            if jobs.count == 0, let host = dueForAdvice(among: wanted) {
                jobs.start(host) { await self.askForAdvice(on: host) }
            }
            try await keepRows(for: wanted)
            return timeToRenewal(of: wanted)
        }
        await jobs.stop()
    }

    /// Nil if there is no certificate, and none is wanted.
    private func timeToRenewal(of wanted: [RouteHost]) -> Duration? {
        let (snapshot, now) = (store.snapshot, clock.wall)
        guard !wanted.isEmpty || snapshot.count(SiteCertificate.self) > 0 else { return nil }
        let directory = snapshot.proxySettings.directoryURL
        return wanted.map { host in
            guard let issued = snapshot.get(SiteCertificate.self, host.text)?.issued,
                !RenewalPolicy.isDue(issued, from: host.isLocal ? nil : directory, at: now)
            else { return Limits.interval }
            return issued.renewal - now
        }.reduce(Limits.longestInterval, min)
    }

    /// Issues the certificates of local names, and deletes those that have no route and have expired.
    private func keepRows(for wanted: [RouteHost]) async throws {
        let (snapshot, now, names) = (store.snapshot, clock.wall, Set(wanted.map(\.text)))
        let local = wanted.filter {
            $0.isLocal && RenewalPolicy.isDue(snapshot.get(SiteCertificate.self, $0.text)?.issued, from: nil, at: now)
        }
        // A failure is kept for its pause, or removing and adding a route would get round it.
        let expired = snapshot.all(SiteCertificate.self) { row in
            !names.contains(row.id) && max(row.issued?.notAfter ?? .zero, row.failure?.retryAt ?? .zero) < now
        }
        guard !local.isEmpty || !expired.isEmpty else { return }
        try await store.update(through: proposer, at: now) { transaction in
            if !local.isEmpty { try LocalAuthority.issue(for: local.prefix(Limits.batch), in: &transaction) }
            for row in expired.prefix(Limits.batch) { transaction.delete(SiteCertificate.self, row.id) }
        }
        proxies.changes.wake()
    }

    /// The hosts to order a certificate for, or to look up again. Orders come first.
    private func due(among wanted: [RouteHost]) -> [RouteHost] {
        let (snapshot, now) = (store.snapshot, clock.wall)
        let settings = snapshot.proxySettings
        pauses = pauses.filter { $0.value > clock.monotonic }
        var (toOrder, toLookUp) = ([RouteHost](), [RouteHost]())
        for host in wanted where orders != nil && !host.isLocal && !jobs.contains(host) {
            let row = snapshot.get(SiteCertificate.self, host.text)
            guard RenewalPolicy.isDue(row?.issued, from: settings.directoryURL, at: now),
                RenewalPolicy.obstacle(to: host, settings) == nil, pauses[host] == nil
            else { continue }
            if row?.failure?.retryAt ?? now <= now {
                toOrder.append(host)
            } else if row?.failure?.wrongAddresses != nil {
                toLookUp.append(host)
            }
        }
        return toOrder + toLookUp
    }

    private func dueForAdvice(among wanted: [RouteHost]) -> RouteHost? {
        let snapshot = store.snapshot
        let directory = snapshot.proxySettings.directoryURL
        adviceTimes = adviceTimes.filter { $0.value > clock.monotonic }
        return wanted.first { host in
            orders != nil && adviceTimes[host] == nil
                && !RenewalPolicy.isDue(
                    snapshot.get(SiteCertificate.self, host.text)?.issued, from: directory, at: clock.wall)
        }
    }

    private func askForAdvice(on host: RouteHost) async {
        guard let pause = await orders?.followAdvice(on: host) else { return }
        adviceTimes[host] = clock.monotonic + pause
    }

    private func attend(to host: RouteHost) async {
        let ordered = await orders?.attend(to: host) ?? false
        pauses[host] = clock.monotonic + (ordered ? RenewalPolicy.temporaryPauses.present / 2 : Limits.lookupInterval)
    }
}

extension CertificateLoop.Proxies {
    package init(_ sessions: ProxySessions) {
        self.init(
            changes: sessions.tableChanges, wantedHosts: { sessions.plan?.wantedHosts },
            awaitState: sessions.waitForState)
    }
}
