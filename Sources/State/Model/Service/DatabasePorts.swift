import Platform

/// The ports of well-known databases and caches. A deployment opens them to other machines only if its files name an address.
package enum DatabasePorts {
    /// The programs, by their container ports.
    package static let programs: [UInt32: String] = [
        1433: "SQL Server", 2379: "etcd", 3306: "MySQL or MariaDB", 5432: "PostgreSQL", 5984: "CouchDB", 6379: "Redis",
        9042: "Cassandra", 9200: "Elasticsearch", 11211: "Memcached", 27017: "MongoDB",
    ]

    /// Those that a service publishes on all addresses, although `Label.openPorts` does not list them.
    package static func openWithoutAddress(in spec: ServiceSpec) -> [PortConfig] {
        let ports = (spec.endpointSpec?.ports ?? []).filter { programs[$0.targetPort] != nil }
        guard !ports.isEmpty else { return [] }
        let addresses = PortAddresses(of: spec)
        let named = (spec.labels?[Label.openPorts.name] ?? "").split(byte: ",").compactMap { UInt32($0) }
        return ports.filter { addresses[$0] == nil && !named.contains($0.targetPort) }
    }
}
