/// A service of a node, or one of its checks; one of the node itself has the empty name for a service.
struct CatalogEntry: Sendable, Hashable {
    var service: CatalogName
    /// Nil for the service itself.
    var check: CatalogName?

    /// The service that the check is of.
    var owner: CatalogEntry { CatalogEntry(service: service) }
}

extension LocalRegistry {
    /// The record that the catalog should have for an entry of this node; nil for none.
    func record(of entry: CatalogEntry, node: String) -> CatalogRecord? {
        let service = services[entry.service]
        guard let id = entry.check else {
            return service.map { service in
                var service = service
                service.node = node
                return .service(service)
            }
        }
        guard let check = checks[id], CatalogName(exactly: check.definition.serviceID) == entry.service else {
            return nil
        }
        return .check(check.record(node: node, service: service))
    }
}

extension LocalRegistry.Check {
    /// As the catalog has it.
    func record(node: String, service: CatalogService?) -> CatalogCheck {
        CatalogCheck(
            node: node, id: definition.id, name: definition.name, status: state.status, notes: definition.notes,
            output: CatalogLimits.shortened(state.output), serviceID: definition.serviceID,
            serviceName: service?.name ?? "",
            serviceTags: service?.tags ?? [], type: definition.kind?.rawValue ?? "")
    }
}

extension Catalog {
    /// The record that the catalog has for an entry of the node.
    func record(of entry: CatalogEntry, node: String) -> CatalogRecord? {
        let node = CatalogName(node)
        let instance = find(instance: entry.service, on: node)?.instance
        guard let id = entry.check else { return instance.map { .service($0.service) } }
        let checks = entry.service == LocalRegistry.node ? nodeTree.find(node)?.record.checks : instance?.checks
        return checks?.first { CatalogName(exactly: $0.id) == id }.map { .check($0) }
    }

    /// Whether the cluster itself keeps the entry.
    func isDerived(_ entry: CatalogEntry, node: String) -> Bool {
        if entry.service == LocalRegistry.node { return entry.check?.text == CatalogCheck.nodeHealth }
        return find(instance: entry.service, on: CatalogName(node))?.instance?.service.taskID != nil
    }

    /// All that it has of the node, without what the cluster itself keeps.
    func entries(ofNode name: String) -> [CatalogEntry] {
        let node = CatalogName(name)
        var entries = (nodeTree.find(node)?.record.checks ?? []).map {
            CatalogEntry(service: LocalRegistry.node, check: CatalogName(exactly: $0.id))
        }
        for instance in instances(onNode: node.text) where !instance.record.service.isManager {
            entries.append(CatalogEntry(service: instance.record.id))
            entries += instance.record.checks.map {
                CatalogEntry(service: instance.record.id, check: CatalogName(exactly: $0.id))
            }
        }
        return entries.filter { !isDerived($0, node: name) }
    }
}
