import Model
import Planning
import Platform
import Proxy
import Store

/// Orders certificates from the ACME directory of the settings, and stores each step and each outcome.
struct CertificateOrders: Sendable {
    let store: Store
    let proposer: any Proposer
    let clock: any TimeSource
    let environment: ACMEEnvironment
    let awaitProxies: @Sendable (_ revision: UInt64) async throws -> Bool
    /// Only the first order creates the account.
    private let accounts = Gate(width: 1)
    private let log = Logger("certificates")

    init(
        store: Store, proposer: any Proposer, clock: any TimeSource, environment: ACMEEnvironment,
        awaitProxies: @escaping @Sendable (_ revision: UInt64) async throws -> Bool
    ) {
        (self.store, self.proposer, self.clock) = (store, proposer, clock)
        (self.environment, self.awaitProxies) = (environment, awaitProxies)
    }

    /// Orders the host's certificate, unless it waits after a failure and still points elsewhere. Returns whether it has tried.
    func attend(to host: RouteHost) async -> Bool {
        let (row, settings) = (store.snapshot.get(SiteCertificate.self, host.text), store.snapshot.proxySettings)
        if let failure = row?.failure, failure.retryAt > clock.wall {
            let present = await environment.lookUp(host.text)
            guard let wrong = failure.wrongAddresses,
                RenewalPolicy.isCorrected(from: wrong, to: present, nodes: nodeAddresses)
            else { return false }
        }
        do {
            var order = CertificateOrder(for: host, by: try await client(settings)) { try await record($0, of: host) }
            let former = row?.issued?.directory == settings.directoryURL ? row?.issued : nil
            let issued = try await order.run(resuming: row?.order, replacing: former)
            try await change(host) { ($0.issued, $0.order, $0.failure) = (issued, nil, nil) }
            log.info("obtained a certificate", ["host": host, "until": issued.notAfter])
        } catch {
            // The next leader goes on with the order.
            if Task.isCancelled { return true }
            log.warning("cannot obtain a certificate", ["host": host, "error": "\(error)"])
            try? await note(error as? ACMEError ?? ACMEError("\(error)"), of: host, settings)
        }
        return true
    }

    /// Asks the authority when to renew a certificate, and stores that.
    ///
    /// - Returns: the time until the next question.
    func followAdvice(on host: RouteHost) async -> Duration {
        guard let issued = store.snapshot.get(SiteCertificate.self, host.text)?.issued else {
            return RenewalAdvice.usualPause
        }
        do {
            let client = try await ACMEClient(store.snapshot.proxySettings, account: nil, environment, time: clock)
            guard let advice = try await client.advice(on: issued) else { return RenewalAdvice.usualPause }
            let renewal = RenewalPolicy.renewal(of: issued, in: advice.window, share: .random(in: 0..<1))
            if renewal != issued.suggestedRenewal {
                try await change(host) { if $0.issued?.pem == issued.pem { $0.issued?.suggestedRenewal = renewal } }
            }
            return advice.pause
        } catch {
            log.info("cannot ask when to renew a certificate", ["host": host, "error": "\(error)"])
            return RenewalAdvice.usualPause
        }
    }

    private func client(_ settings: ProxySettings) async throws -> ACMEClient {
        await accounts.enter()
        defer { accounts.leave() }
        let stored = store.snapshot.get(ProxyConfiguration.self, ProxyConfiguration.onlyID)?.account
        let account = stored?.directory == settings.directoryURL ? stored : nil
        var client = try await ACMEClient(settings, account: account, environment, time: clock)
        if account == nil { try await set(account: try await client.createAccount()) }
        return client
    }

    private func set(account: ProxyConfiguration.Account?) async throws {
        try await store.update(through: proposer, at: clock.wall) { transaction in
            var configuration = transaction.proxyConfiguration
            configuration.account = account
            try transaction.put(configuration)
        }
    }

    private func record(_ order: SiteCertificate.Order, of host: RouteHost) async throws {
        let revision = try await change(host) { $0.order = order }
        guard order.answer != nil, try await !awaitProxies(revision) else { return }
        throw ACMEError("no proxy runs that could respond to the certificate authority's challenge")
    }

    private func note(_ error: ACMEError, of host: RouteHost, _ settings: ProxySettings) async throws {
        if error.kind == .unknownAccount { try await set(account: nil) }
        var wrong: [String]?
        if error.kind == .validation, !host.isPattern, settings.challenge != .dns {
            let addresses = await environment.lookUp(host.text)
            if nodeAddresses.isDisjoint(with: addresses) { wrong = addresses }
        }
        // A failure under former settings must not delay the attempt with the new ones.
        let isCurrent = store.snapshot.proxySettings == settings
        try await change(host) { [wrong] row in
            if error.kind != .temporary { row.order = nil }
            guard isCurrent else { return }
            row.failure = RenewalPolicy.failure(error, after: row.failure, at: clock.wall)
            row.failure?.wrongAddresses = wrong
        }
    }

    @discardableResult
    private func change(_ host: RouteHost, _ body: (inout SiteCertificate) -> Void) async throws -> UInt64 {
        try await store.update(through: proposer, at: clock.wall) { transaction in
            var row =
                transaction.get(SiteCertificate.self, host.text)
                ?? SiteCertificate(host: host, createdAt: transaction.now)
            body(&row)
            try transaction.put(row)
        }.revision
    }

    /// As far as the managers know them. Behind a load balancer, or a NAT without `public-addr`, a correct name has none of them.
    private var nodeAddresses: Set<String> {
        Set(
            store.snapshot.presentNodes.flatMap {
                [$0.status.address, $0.dataPathAddress].compactMap(\.self) + $0.visitorAddresses
            } + [store.snapshot.proxySettings.floatingAddress].compactMap(\.self))
    }
}
