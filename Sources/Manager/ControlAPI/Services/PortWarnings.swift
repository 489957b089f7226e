import Model
import Platform
import Store

/// Warns when a change publishes a database on public addresses, or a port on an address that no node has.
enum PortWarnings {
    /// What the service has published before gets no warning again.
    static func warnings(for service: Service, after former: Service?, _ snapshot: Snapshot) -> [String] {
        let name = service.name ?? ""
        var ports = openDatabases(of: service.spec).subtracting(former.map { openDatabases(of: $0.spec) } ?? [])
        if !ports.isEmpty, !snapshot.contains(Node.self, where: { $0.description.hostNetwork?.publicAddresses != nil })
        {
            ports = []
        }
        let unknown = ranges(of: service.spec).subtracting(former.map { ranges(of: $0.spec) } ?? []).filter { range in
            !snapshot.contains(Node.self) {
                $0.description.hostNetwork?.subnets.contains(where: range.overlaps) ?? true
            }
        }
        return ports.sorted().map { port in
            "\(name) publishes port \(port), that of \(DatabasePorts.programs[port] ?? ""), on the public addresses of the nodes. "
                + "Services on its networks need no published port. Remove it, or publish it on a private address"
        } + unknown.sorted().map { "\(name) publishes a port on \($0) only, where no node has an address" }
    }

    private static func openDatabases(of spec: ServiceSpec) -> Set<UInt32> {
        let addresses = PortAddresses(of: spec)
        let open = (spec.endpointSpec?.ports ?? []).filter { port in
            addresses[port]?.contains { $0.first.isPublic || $0.broadcast.isPublic } ?? true
        }
        return Set(open.map(\.targetPort)).intersection(DatabasePorts.programs.keys)
    }

    private static func ranges(of spec: ServiceSpec) -> Set<IPv4Prefix> {
        let addresses = PortAddresses(of: spec)
        return Set((spec.endpointSpec?.ports ?? []).flatMap { addresses[$0] ?? [] }).subtracting([
            PortAddresses.loopback
        ])
    }
}
