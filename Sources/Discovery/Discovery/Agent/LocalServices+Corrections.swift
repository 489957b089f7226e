import Model

extension LocalServices {
    /// Shows this node's own failures to its clients while its reports do not reach the catalog.
    ///
    /// - Parameter unreported: the failed tasks that the catalog lacked at the last call.
    func correctCatalog(unreported: inout Set<String>) async {
        guard !node.id.isEmpty else { return catalog.correct(by: []) }
        // Corrections stay after a reconnection, until the catalog has the reports.
        let isCutOff = await settings.leader() == nil || catalog.isCorrected
        var corrections: [CatalogChange] = []
        let (known, overdue) = (catalog.current, unreported)
        unreported = []
        for instance in known.instances(onNode: node.name) {
            guard let taskID = instance.service.taskID, await !settings.isTaskHealthy(taskID) else { continue }
            unreported.insert(taskID)
            // A node needs several heartbeats to notice that it is cut off.
            guard isCutOff || overdue.contains(taskID) else { continue }
            for var check in instance.checks where !check.serviceID.isEmpty && check.status != .critical {
                (check.status, check.output) = (.critical, "the container has ended or is unhealthy")
                corrections.append(.put(.check(check)))
            }
        }
        for entry in isCutOff ? known.entries(ofNode: node.name) : [] {
            switch (known.record(of: entry, node: node.name), registry.record(of: entry, node: node.name)) {
            case (.service(let gone)?, nil): corrections.append(.removeService(node: node.name, id: gone.id))
            case (.check(let shown)?, .check(let own)?) where own.status > shown.status:
                corrections.append(.put(.check(own)))
            default: break
            }
        }
        catalog.correct(by: corrections)
    }
}
