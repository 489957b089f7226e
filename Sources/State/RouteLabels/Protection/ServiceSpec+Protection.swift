package import Model
import Platform

extension ServiceSpec {
    /// Whether a route may keep somebody out. Services on a common network would get past that.
    package var hasProtectedRoute: Bool {
        let keys = Array((labels ?? [:]).keys) + (taskTemplate.containerSpec?.labels ?? [:]).keys
        if keys.contains(where: { $0.hasPrefix(bytes: "traefik.") && $0.lowercased().hasSuffix(".middlewares") }) {
            return true
        }
        return RouteSet(of: self, ProxySettings()).routes.contains { !$0.protections.isEmpty }
    }

    /// The containers' side of `publicPorts`.
    package var publicTargetPorts: Set<UInt32> { Set(publicPorts.map(\.targetPort)) }

    /// The published TCP ports, except those on 127.0.0.1.
    var publicPorts: [PortConfig] {
        let addresses = PortAddresses(of: self)
        return (endpointSpec?.ports ?? []).filter { $0.transport ?? .tcp == .tcp && !addresses.isLocal($0) }
    }

    /// Removes TCP ports, and their entries in `Label.portAddresses`, for which the managers would refuse the next update.
    mutating func unpublish(_ ports: [PortConfig]) {
        guard !ports.isEmpty else { return }
        endpointSpec?.ports?.removeAll(where: ports.contains)
        let endings = ports.compactMap(\.publishedPort).flatMap { [":\($0)", ":\($0)/tcp"] }
        let entries = RouteValue.list(labels?[Label.portAddresses.name] ?? "").filter { entry in
            !endings.contains { entry.hasSuffix($0) }
        }
        labels?[Label.portAddresses.name] = entries.isEmpty ? nil : entries.joined(separator: ",")
    }
}
