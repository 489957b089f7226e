public import Model

extension Snapshot {
    /// Nil in a cluster that does not use identities.
    public var identityIssuer: IdentityIssuer? { self.get(IdentityIssuer.self, IdentityIssuer.onlyID) }

    /// The issuer and the public keys of the tasks' identity tokens.
    public var identityDocuments: IdentityDocuments {
        IdentityDocuments(
            identityIssuer, proxy: proxySettings, clusterID: all(Cluster.self).first?.id ?? "")
    }
}
