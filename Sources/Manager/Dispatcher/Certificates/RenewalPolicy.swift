package import Model
package import Platform
import Proxy

/// When the certificate of a host is ordered, and when again after a failure. Pure.
package enum RenewalPolicy {
    /// The pauses after failures that count at the authority. Let's Encrypt allows five failed validations of a name in an hour.
    static let pauses: [Duration] = [300, 900, 3600, 4 * 3600, 12 * 3600].map { .seconds($0) }
    /// The pauses after other failures.
    static let temporaryPauses = Backoff(from: .seconds(5), to: .seconds(3600))

    /// Whether the host needs a new certificate from this directory, or with nil from the cluster's own authority.
    package static func isDue(_ issued: SiteCertificate.Issued?, from directory: String?, at now: Timestamp) -> Bool {
        issued.map { $0.directory != directory || now >= $0.renewal } ?? true
    }

    /// Why no order can be placed for a host that is not local; nil if one can.
    package static func obstacle(to host: RouteHost, _ settings: ProxySettings) -> String? {
        guard host.isPublic else {
            return
                "no certificate authority issues certificates for such a name. Give the route a certificate, or the option tls=off"
        }
        guard settings.acceptsTerms == true else {
            let terms =
                settings.directory.map { "the terms of \($0)" }
                ?? "the terms of Let's Encrypt (https://letsencrypt.org/repository/)"
            return "read \(terms), then run 'clusterctl proxy update --accept-terms --email ADDRESS'"
        }
        guard host.isPattern, !settings.hasDNS else { return nil }
        return "a wildcard is validated by DNS. Run 'clusterctl proxy update' with --dns-server or --dns-command"
    }

    static func failure(_ error: ACMEError, after former: SiteCertificate.Failure?, at now: Timestamp)
        -> SiteCertificate.Failure
    {
        let (count, outages) = (former?.count ?? 0, former?.outages ?? 0)
        let isCounted = error.kind == .validation || error.kind == .refused
        let pause =
            isCounted ? pauses[min(max(0, count - outages), pauses.count - 1)] : temporaryPauses.pause(after: outages)
        var failure = SiteCertificate.Failure(
            message: error.description, count: count + 1, retryAt: now + max(pause, error.retryAfter ?? .zero))
        failure.outages = isCounted ? former?.outages : outages + 1
        return failure
    }

    /// The moment of renewal in the window that the authority suggests. A moment that is still in the window stays.
    ///
    /// - Parameter share: from 0 to 1. A random one spreads the authority's load.
    static func renewal(of issued: SiteCertificate.Issued, in window: ClosedRange<Timestamp>, share: Double)
        -> Timestamp
    {
        // Whatever the authority says, there must be time for failed attempts, and a new certificate must not be due at once.
        let lifetime = issued.notAfter - issued.notBefore
        let clamp = { (time: Timestamp) in
            min(max(time, issued.notBefore + min(lifetime / 10, .seconds(7_200))), issued.notAfter + lifetime / -10)
        }
        let (first, last) = (clamp(window.lowerBound), clamp(window.upperBound))
        if let present = issued.suggestedRenewal, (first...last).contains(present) { return present }
        return first + (last - first) * share
    }

    /// Whether a name that pointed elsewhere was corrected, so that the pause can end. Names of a CDN change their addresses all the time.
    static func isCorrected(from wrong: [String], to present: [String], nodes: Set<String>) -> Bool {
        wrong.isEmpty ? !present.isEmpty : !nodes.isDisjoint(with: present)
    }
}
