/// The services and checks that a client sees at this node: the registered ones, and the cluster's tasks that run here.
struct ShownRegistrations {
    let registry: LocalRegistry
    /// Has the instances of tasks.
    let catalog: Catalog
    let node: String

    var services: [CatalogService] {
        Array(registry.services.values) + catalog.instances(onNode: node).map(\.service).filter { $0.taskID != nil }
    }

    var checks: [AgentCheckJSON] {
        let tasks = catalog.instances(onNode: node).filter { $0.service.taskID != nil }
            .flatMap { instance in instance.checks.filter { !$0.serviceID.isEmpty } }
        return registry.checks.values.map { json($0) } + tasks.map { AgentCheckJSON($0) }
    }

    func service(_ id: String) -> CatalogService? {
        if let service = registry.service(id) { return service }
        let task = catalog.instance(onNode: node, id: id)?.service
        return task?.taskID == nil ? nil : task
    }

    /// The node's own checks count too.
    func checks(of service: CatalogService) -> [AgentCheckJSON] {
        let ofNode: [AgentCheckJSON] = registry.checks(of: LocalRegistry.node).map { json($0) }
        if service.taskID == nil {
            return ofNode + registry.checks(of: CatalogName(exactly: service.id)).map { json($0) }
        }
        let ofTask: [CatalogCheck] = catalog.instance(onNode: node, id: service.id)?.checks ?? []
        return ofNode + ofTask.filter { !$0.serviceID.isEmpty }.map { AgentCheckJSON($0) }
    }

    private func json(_ check: LocalRegistry.Check) -> AgentCheckJSON {
        let service = registry.service(check.definition.serviceID)
        return AgentCheckJSON(check.record(node: node, service: service), check.definition)
    }
}
