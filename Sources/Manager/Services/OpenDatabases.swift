internal import Model
internal import Store

/// Warns when a change publishes the usual port of a database on public addresses.
enum OpenDatabases {
    private static let programs: [UInt32: String] = [
        1433: "SQL Server", 2379: "etcd", 3306: "MySQL or MariaDB", 5432: "PostgreSQL", 5984: "CouchDB", 6379: "Redis",
        9042: "Cassandra", 9200: "Elasticsearch", 11211: "Memcached", 27017: "MongoDB",
    ]

    /// A port that the service has published before gets no warning again.
    static func warnings(for service: Service, after former: Service?, _ snapshot: Snapshot) -> [String] {
        let added = ports(of: service.spec).subtracting(former.map { ports(of: $0.spec) } ?? [])
        guard !added.isEmpty,
            snapshot.contains(Node.self, where: { $0.description.hostNetwork?.publicAddresses != nil })
        else { return [] }
        return added.sorted().map { port in
            "\(service.name ?? "") publishes port \(port), that of \(programs[port] ?? ""), on the public addresses of the nodes. "
                + "Services on its networks need no published port. Remove it, or publish it on 127.0.0.1 only"
        }
    }

    private static func ports(of spec: ServiceSpec) -> Set<UInt32> {
        let open = (spec.endpointSpec?.ports ?? []).filter { LocalPorts(of: spec)?.contains($0) != true }
        return Set(open.map(\.targetPort)).intersection(programs.keys)
    }
}
