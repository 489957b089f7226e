import Model
import Planning
import Platform
import RouteLabels
import Store

/// What the assignments of nodes need of all services. Only services that have changed are read again. Pure.
struct ServiceOutlines: Sendable {
    private struct Outline: Equatable {
        /// The service's name and address on each network, by network ID.
        var names: [String: VirtualService] = [:]
        let mayHaveRoutes: Bool

        init(_ service: Service) {
            mayHaveRoutes = RouteSet.mayBeIn(service.spec)
            for config in service.spec.attachedNetworks where names[config.target] == nil {
                let address = service.endpoint.virtualIPs?.first { $0.networkID == config.target }.flatMap {
                    IPv4Prefix($0.address)?.address
                }
                if service.spec.isVirtual, address == nil { continue }
                names[config.target] = VirtualService(
                    id: service.id, name: service.spec.name ?? service.id, aliases: config.aliases ?? [],
                    address: address, stack: service.spec.labels?[VirtualService.stackLabel])
            }
        }
    }

    private var outlines = Projection<Service, Outline> { Outline($0) }
    /// The services on each network, by network ID. Each list is sorted by service ID.
    private(set) var byNetwork: [String: [VirtualService]] = [:]
    /// The services that have labels of routes.
    private(set) var routedIDs: [String] = []

    init(_ snapshot: Snapshot, after former: ServiceOutlines?) {
        if let former { self = former }
        outlines.follow(snapshot)
        guard outlines.edition != former?.outlines.edition else { return }
        (byNetwork, routedIDs) = ([:], [])
        for entry in outlines.entries {
            for (networkID, name) in entry.value.names { byNetwork[networkID, default: []].append(name) }
            if entry.value.mayHaveRoutes { routedIDs.append(entry.id) }
        }
    }
}
