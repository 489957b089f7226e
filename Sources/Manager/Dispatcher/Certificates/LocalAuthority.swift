import Channels
package import Model
import Platform
package import Store

/// The cluster's authority for names such as `shop.test`. It is not that of the nodes, and is limited to these endings.
package enum LocalAuthority {
    static let validity: Duration = .seconds(90 * 86_400)

    /// The root in PEM, without its key.
    package static func root(in snapshot: Snapshot) -> String? {
        let pem = snapshot.get(ProxyConfiguration.self, ProxyConfiguration.onlyID)?.localAuthority
        return pem.flatMap { try? Certificate(pem: $0.bytes) }.map { String(decoding: $0.pem, as: UTF8.self) }
    }

    /// Gives each host a new certificate. The first call creates the authority.
    package static func issue(for hosts: some Sequence<RouteHost>, in transaction: inout Transaction) throws {
        let authority = try authority(in: &transaction)
        for host in hosts {
            let site = try authority.issue(forSite: host.text, validity: validity, now: transaction.now)
            var row =
                transaction.get(SiteCertificate.self, host.text)
                ?? SiteCertificate(host: host, createdAt: transaction.now)
            row.issued = .init(
                pem: site.pem, directory: nil, notBefore: site.certificate.notBefore,
                notAfter: site.certificate.notAfter)
            try transaction.put(row)
        }
    }

    private static func authority(in transaction: inout Transaction) throws -> CertificateAuthority {
        var configuration = transaction.proxyConfiguration
        if let pem = configuration.localAuthority?.bytes {
            return try CertificateAuthority(
                root: try Certificate(pem: pem), key: try PrivateKey(pem: pem), now: transaction.now)
        }
        let authority = try CertificateAuthority.make(forNamesEnding: RouteHost.localEndings, now: transaction.now)
        configuration.localAuthority = Base64Bytes(authority.root.pem + authority.key.pem)
        try transaction.put(configuration)
        return authority
    }
}

extension Transaction {
    /// A new one with the default settings if the cluster has none yet.
    package var proxyConfiguration: ProxyConfiguration {
        snapshot.get(ProxyConfiguration.self, ProxyConfiguration.onlyID) ?? ProxyConfiguration(createdAt: now)
    }
}
