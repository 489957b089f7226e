import TestSupport

@testable import Discovery

/// A catalog as three dictionaries: slow, and easy to believe.
struct PlainCatalog: Equatable {
    struct Key: Hashable, Comparable {
        let node: String
        let id: String
        static func < (left: Key, right: Key) -> Bool { (left.node, left.id) < (right.node, right.id) }
    }

    var nodes: [String: CatalogNode] = [:]
    var services: [Key: CatalogService] = [:]
    var checks: [Key: CatalogCheck] = [:]

    init() {}

    /// What a catalog says that it has.
    init(_ catalog: Catalog) {
        for change in catalog.allChanges { apply(change) }
    }

    mutating func apply(_ change: CatalogChange) {
        switch change {
        case .put(.node(let node)): nodes[node.name.lowercased()] = node
        case .put(.service(let service)):
            let node = service.node.lowercased()
            guard nodes[node] != nil else { return }
            services[Key(node: node, id: service.id)] = service
        case .put(.check(let check)):
            let node = check.node.lowercased()
            guard nodes[node] != nil else { return }
            if !check.serviceID.isEmpty, services[Key(node: node, id: check.serviceID)] == nil { return }
            checks[Key(node: node, id: check.id)] = check
        case .removeNode(let name):
            nodes[name.lowercased()] = nil
            services = services.filter { $0.key.node != name.lowercased() }
            checks = checks.filter { $0.key.node != name.lowercased() }
        case .removeService(let node, let id):
            services[Key(node: node.lowercased(), id: id)] = nil
            checks = checks.filter { $0.key.node != node.lowercased() || $0.value.serviceID != id }
        case .removeCheck(let node, let id): checks[Key(node: node.lowercased(), id: id)] = nil
        }
    }

    /// With the names and tags of the services that checks are about.
    func allChecks(where isWanted: (CatalogCheck) -> Bool) -> Set<CatalogCheck> {
        Set(
            checks.filter { isWanted($0.value) }.map { key, check in
                var check = check
                guard let service = services[Key(node: key.node, id: check.serviceID)] else { return check }
                (check.serviceName, check.serviceTags) = (service.name, service.tags)
                return check
            })
    }

    /// A change as clients and agents make them, of few names, so that they meet.
    static func drawn(_ random: inout Seeded) -> CatalogChange {
        let node = ["a", "B", "b", "c"][Int.random(in: 0..<4, using: &random)]
        let id = "i\(Int.random(in: 0..<4, using: &random))"
        // Checks that are named after an instance are kept in another way, and may be about another one all the same.
        let check = ["k0", "k1", "k2", "service:\(id)", "service:i0"][Int.random(in: 0..<5, using: &random)]
        switch Int.random(in: 0..<12, using: &random) {
        case 0: return .removeNode(node)
        case 1: return .removeService(node: node, id: id)
        case 2: return .removeCheck(node: node, id: check)
        case 3, 4:
            return .put(.node(CatalogNode(name: node, address: "10.0.0.\(Int.random(in: 1..<4, using: &random))")))
        case 5...8:
            let tags = ["x", "y", "z"].filter { _ in Bool.random(using: &random) }
            return .put(
                .service(
                    CatalogService(
                        node: node, id: id, name: ["web", "db"][Int.random(in: 0..<2, using: &random)], tags: tags,
                        address: ["", "10.1.0.1", "2001:DB8::1"][Int.random(in: 0..<3, using: &random)])))
        default:
            let status = CatalogCheck.Status.allCases[Int.random(in: 0..<3, using: &random)]
            let service = Bool.random(using: &random) ? "" : id
            return .put(.check(CatalogCheck(node: node, id: check, name: check, status: status, serviceID: service)))
        }
    }
}
