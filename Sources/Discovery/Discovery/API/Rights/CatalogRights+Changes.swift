import HTTP
import Model

/// Registrations in the catalog by callers that may change only some services or nodes.
extension CatalogRights {
    /// The changes that the caller may make. A program that registers a service repeats what its node is: that takes no right to change the
    /// node, and is left out.
    ///
    /// - Throws: `HTTPError` 403 for a service, node or check that is not the caller's.
    func admitted(_ changes: [CatalogChange], in catalog: Catalog) throws(HTTPError) -> [CatalogChange] {
        if isAll { return changes }
        try checkDirectCatalogAccess()
        var admitted: [CatalogChange] = []
        /// Names of services that come with the checks, by their IDs.
        var services: [String: String] = [:]
        for change in changes {
            switch change {
            case .put(.node(let node)):
                if !allows(.write, .node, node.name), Self.isKnown(node, in: catalog) { continue }
                try check(.write, .node, node.name)
                // It takes the place of the one with its ID.
                if !node.id.isEmpty, let former = catalog.node(id: node.id) { try check(.write, .node, former.name) }
            case .put(.service(let service)):
                services[service.id] = service.name
                try check(.write, .service, service.name)
                if let former = catalog.instance(onNode: service.node, id: service.id) {
                    try check(.write, .service, former.service.name)
                }
            case .put(.check(let check)):
                let known = Self.service(check.serviceID, onNode: check.node, in: catalog)
                try self.check(ownerOn: check.node, service: services[check.serviceID] ?? known)
                if let former = catalog.check(onNode: check.node, id: check.id) {
                    try self.check(ownerOn: former.node, service: former.serviceID.isEmpty ? nil : former.serviceName)
                }
            case .removeNode(let name): try check(.write, .node, name)
            // Whoever may change a node may take from it what is there.
            case .removeService(let node, _) where allows(.write, .node, node),
                .removeCheck(let node, _) where allows(.write, .node, node):
                break
            case .removeService(let node, let id):
                if let name = Self.service(id, onNode: node, in: catalog) { try check(.write, .service, name) }
            case .removeCheck(let node, let id):
                guard let former = catalog.check(onNode: node, id: id) else { break }
                try check(ownerOn: node, service: former.serviceID.isEmpty ? nil : former.serviceName)
            }
            admitted.append(change)
        }
        return admitted
    }

    /// Tasks register only at their node: nobody would run the checks of other entries, or remove them when the task exits.
    ///
    /// - Throws: `HTTPError` 403 for a task.
    func checkDirectCatalogAccess() throws(HTTPError) {
        guard task != nil else { return }
        throw TaskRegistrant.refusal(
            "a task cannot change the catalog directly. Use /v1/agent/service/register and /v1/agent/service/deregister"
        )
    }

    /// A check belongs to its service, or to its node if it is about no service.
    private func check(ownerOn node: String, service: String?) throws(HTTPError) {
        if let service { try check(.write, .service, service) } else { try check(.write, .node, node) }
    }

    private static func service(_ id: String, onNode node: String, in catalog: Catalog) -> String? {
        id.isEmpty ? nil : catalog.instance(onNode: node, id: id)?.service.name
    }

    /// Whether the catalog has the node with all that is said of it.
    private static func isKnown(_ node: CatalogNode, in catalog: Catalog) -> Bool {
        guard let known = catalog.node(named: node.name), known.address == node.address else { return false }
        return (node.id.isEmpty || node.id == known.id) && (node.meta.isEmpty || node.meta == known.meta)
            && (node.taggedAddresses.isEmpty || node.taggedAddresses == known.taggedAddresses)
    }
}
