import Channels
import FoundationEssentials
import Model
import Platform
import Synchronization

/// Renews a node's certificate before it expires, and when the managers ask for it.
final class CertificateRenewal: Sendable {
    let credentials: CurrentCredentials
    let links: ClusterLinks
    /// Managers to ask, the leader first if it is known.
    let managers: @Sendable () async -> [ManagerEndpoint]
    /// Writes the next credentials down, then has them used.
    let keep: @Sendable (NodeCredentials) async throws -> Void
    private let isRequested = Mutex(false)
    private let signal = Signal()
    private let log = Logger("certificate")

    enum Limits {
        /// For a manager's answer.
        static let answer: Duration = .seconds(10)
        /// A request may be sent on to the leader this often.
        static let redirects = 4
    }

    init(
        _ credentials: CurrentCredentials, links: ClusterLinks,
        managers: @escaping @Sendable () async -> [ManagerEndpoint],
        keep: @escaping @Sendable (NodeCredentials) async throws -> Void
    ) {
        self.credentials = credentials
        self.links = links
        self.managers = managers
        self.keep = keep
    }

    /// Renews at once, because the managers have another role or root certificate for this node.
    func renewSoon() {
        isRequested.withLock { $0 = true }
        signal.wake()
    }

    /// Runs until the task is cancelled.
    func run() async {
        let time = links.loop.time
        let jitter = Double.random(in: 0...1)
        var failures = 0
        var pauseEnd = Duration.zero
        await ControlLoop(to: "renew the certificate", on: time, wokenBy: signal).run {
            let known = credentials.value.certificate
            let schedule = RenewalSchedule(for: known, jitter: jitter)
            let isDue = schedule.due <= time.wall
            guard isRequested.withLock({ exchange(&$0, with: false) }) || isDue && time.monotonic >= pauseEnd else {
                return isDue ? pauseEnd - time.monotonic : schedule.wait(at: time.wall, failures: 0)
            }
            do {
                let next = try await renew()
                guard !isDue || next.certificate != known else {
                    throw ChannelError.refused("all nodes have to trust the next root certificate first")
                }
                failures = 0
                log.info("renewed", ["until": next.certificate.notAfter])
            } catch {
                // The managers repeat a request of theirs.
                if isDue { failures += 1 }
                if let advice = credentials.value.adviceOnceEnded(at: time.wall) {
                    log.error("not renewed", ["next": advice, "error": "\(error)"])
                } else {
                    log.warning("not renewed", ["until": known.notAfter, "error": "\(error)"])
                }
            }
            let wait = RenewalSchedule(for: credentials.value.certificate, jitter: jitter)
                .wait(at: time.wall, failures: failures)
            pauseEnd = time.monotonic + (failures > 0 ? wait : .zero)
            return wait
        }
    }

    /// Asks the managers one after the other; a new key each time.
    func renew() async throws -> NodeCredentials {
        var reasons: [String] = []
        for manager in await managers() {
            do {
                return try await ask(manager)
            } catch {
                reasons.append("\(manager.address): \(error)")
            }
        }
        throw NoManager(reasons: reasons)
    }

    private func ask(_ manager: ManagerEndpoint) async throws -> NodeCredentials {
        let key = PrivateKey.generate()
        let request = RenewalMessage.request(Data(CertificateRequest(signedBy: key).der))
        var target = manager
        for _ in 0..<Limits.redirects {
            let channel = try await links.open(.renew, to: target.address, expecting: target.nodeID)
            defer { channel.close() }
            let answer = try await channel.closing(after: Limits.answer, links.loop) {
                try await channel.send(json: request)
                return try await channel.receive(json: RenewalAnswer.self)
            }
            switch answer {
            case .redirect(let leader): target = leader
            case .refused(let reason): throw ChannelError.refused(Terminal.harmless(reason))
            case .issued(let certificate, let roots):
                let next = try NodeCredentials(
                    key: key, certificate: Certificate(pem: [UInt8](certificate.utf8)),
                    roots: Certificate.all(pem: [UInt8](roots.utf8)))
                return try await take(next, over: channel)
            case .trusted(let roots):
                let current = credentials.value
                let next = try NodeCredentials(
                    key: current.key, certificate: current.certificate,
                    roots: Certificate.all(pem: [UInt8](roots.utf8)))
                return try await take(next, over: channel)
            case nil: throw ChannelError.truncated
            }
        }
        throw ChannelError.refused("the cluster has no stable leader at the moment")
    }

    private func take(_ next: NodeCredentials, over channel: Channel) async throws -> NodeCredentials {
        let current = credentials.value.node
        guard next.node.follows(current) else {
            throw CertificateError.untrusted("it is that of \(next.node), and this is \(current)")
        }
        try await keep(next)
        // Where this is lost the manager asks again.
        try? await channel.send(json: RenewalMessage.kept)
        try? await channel.closing(after: Limits.answer, links.loop) {
            // Until the manager has noted it, or is gone.
            _ = try await channel.receive(json: RenewalAnswer.self)
        }
        return next
    }
}

extension PeerIdentity {
    /// Whether a node that is `former` may become this: another role, but never a manager that it has ceased to be, whose log and
    /// votes it does not have any more. A manager that does not know yet that it leads no longer would make it one.
    func follows(_ former: PeerIdentity) -> Bool {
        guard nodeID == former.nodeID, clusterID == former.clusterID else { return false }
        return incarnation > former.incarnation
            || (incarnation == former.incarnation && (role == .worker || former.role == .manager))
    }
}

extension NodeCredentials {
    /// The solution if the certificate has ended or is not valid yet; nil while it is good.
    func adviceOnceEnded(at now: Timestamp) -> String? {
        if now < certificate.notBefore {
            return
                "this node's certificate is not valid before \(certificate.notBefore), but the clock of this host "
                + "says \(now). Correct the clock"
        }
        guard certificate.notAfter <= now else { return nil }
        return
            "this node's certificate expired at \(certificate.notAfter), so the managers reject this node. If the clock "
            + "of this host (\(now)) is wrong, correct it. Otherwise run 'clusterctl leave --force' and join the cluster again"
    }
}
