import Model
import Platform

extension CatalogRead {
    /// Whether the answer takes longer than other requests should wait.
    func isLarge(in catalog: Catalog) -> Bool {
        switch subject {
        case .datacenters, .nothing: false
        case .serviceNodes(let name), .health(let name), .serviceChecks(let name), .targets(let name?):
            (catalog.serviceTree.find(CatalogName(name))?.instances.count ?? 0) > LargeReads.entries
        case .node(let name), .nodeServices(let name), .nodeChecks(let name):
            catalog.instances(onNode: name).count > LargeReads.entries
        case .nodes, .services, .checks, .targets(nil): catalog.hasMore(than: LargeReads.entries)
        }
    }

    func answer(from catalog: Catalog, datacenter: String) -> DiscoveryAnswer {
        var json = JSONWriter()
        var readable = ReadableRecords(for: rights)
        write(catalog, &readable, CatalogJSON(datacenter: datacenter), to: &json)
        var answer = DiscoveryAnswer(index: catalog.index(of: topic), body: json.bytes)
        answer.hasGaps = readable.showsGaps
        return answer
    }

    private func write(
        _ catalog: Catalog, _ readable: inout ReadableRecords, _ shapes: CatalogJSON, to json: inout JSONWriter
    ) {
        switch subject {
        case .datacenters: json.list([shapes.datacenter])
        case .nothing: json.list([])
        case .nodes:
            let nodes = readable.only(catalog.nodeRecords) { $0.allows(.read, .node, $1.node.name) }.filter {
                hasMeta($0.node) && isWanted(NodeFields(node: $0.node, datacenter: shapes.datacenter))
            }
            json.list(nearest(nodes, \.node.name)) { shapes.write($1.node, index: $1.index, to: &$0) }
        case .services:
            let services = readable.only(catalog.services) { $0.canRead(service: $1.name, in: catalog) }
            writeServices(services, catalog, &readable, shapes, to: &json)
        case .serviceNodes(let name):
            let instances = chosen(readable.only(catalog.instances(of: name))) {
                ServiceNodeFields(instance: $0, datacenter: shapes.datacenter)
            }
            json.list(instances) { shapes.writeServiceNode($1, to: &$0) }
        case .health(let name):
            let instances = chosen(readable.only(catalog.instances(of: name))) {
                HealthFields(instance: $0, datacenter: shapes.datacenter)
            }
            json.list(instances) { json, instance in
                shapes.writeHealth(instance, checkIndex: catalog.index(of: .node(instance.node.name)), to: &json)
            }
        case .targets(let name):
            let names = name.map { [$0] } ?? catalog.services.map(\.name)
            let instances = names.flatMap { name in
                chosen(readable.only(catalog.instances(of: name))) {
                    HealthFields(instance: $0, datacenter: shapes.datacenter)
                }
            }
            // Prometheus needs a port that speaks HTTP.
            json.list(instances.filter { $0.service.port > 0 && (name != nil || !$0.service.isManager) }) {
                shapes.writeTarget($1, to: &$0)
            }
        case .node(let name), .nodeServices(let name): writeNode(name, catalog, &readable, shapes, to: &json)
        case .nodeChecks(let name):
            write(readable.only(catalog.checks(ofNode: name), in: catalog), catalog, shapes, to: &json)
        case .serviceChecks(let name):
            write(readable.only(catalog.checks(ofService: name), in: catalog), catalog, shapes, to: &json)
        case .checks(let status):
            write(readable.only(catalog.checks(in: status), in: catalog), catalog, shapes, to: &json)
        }
    }

    // MARK: Shapes of several records

    private func writeServices(
        _ services: [(name: String, tags: [String])], _ catalog: Catalog, _ readable: inout ReadableRecords,
        _ shapes: CatalogJSON,
        to json: inout JSONWriter
    ) {
        json.object { json in
            for service in services {
                var tags = service.tags
                if !nodeMeta.isEmpty || filter != nil || rights.task != nil {
                    let all = catalog.instances(of: service.name)
                    let instances = chosen(rights.task == nil ? all : readable.only(all)) {
                        ServiceNodeFields(instance: $0, datacenter: shapes.datacenter)
                    }
                    if instances.isEmpty { continue }
                    tags = Set(instances.flatMap(\.service.tags)).sorted()
                }
                json.name(service.name)
                json.list(tags)
            }
        }
    }

    private func writeNode(
        _ name: String, _ catalog: Catalog, _ readable: inout ReadableRecords, _ shapes: CatalogJSON,
        to json: inout JSONWriter
    ) {
        let isList = subject == .nodeServices(name)
        let known = catalog.nodeRecord(named: name).map { [$0] } ?? []
        let node = readable.only(known) { $0.allows(.read, .node, $1.node.name) }.first
        if node == nil, !isList { return json.raw("null") }
        let instances = readable.only(catalog.instances(onNode: node?.node.name ?? name)).filter {
            isWanted(ServiceFields(service: $0.service))
        }
        json.object { json in
            json.name("Node")
            if let node { shapes.write(node.node, index: node.index, to: &json) } else { json.raw("null") }
            json.name("Services")
            if isList { return json.list(instances) { shapes.writeNodeService($1, to: &$0) } }
            json.object { json in
                for instance in instances {
                    json.name(instance.service.id)
                    shapes.writeNodeService(instance, to: &json)
                }
            }
        }
    }

    private func write(
        _ checks: [CatalogCheck], _ catalog: Catalog, _ shapes: CatalogJSON, to json: inout JSONWriter
    ) {
        let wanted = checks.filter { check in
            isWanted(check) && (nodeMeta.isEmpty || catalog.node(named: check.node).map(hasMeta) ?? false)
        }
        json.list(nearest(wanted, \.node)) { json, check in
            let index = catalog.index(of: .node(check.node))
            shapes.write(check, index: (index, index), to: &json)
        }
    }

    // MARK: Choice and order

    private func chosen(
        _ instances: [CatalogInstance], fields: (CatalogInstance) -> any FilterRecord
    ) -> [CatalogInstance] {
        let chosen = instances.filter { instance in
            (!isPassingOnly || instance.status == .passing) && hasTags(instance.service) && hasMeta(instance.node)
                && (filter?.holds(for: fields(instance)) ?? true)
        }
        return nearest(chosen, \.service.node)
    }

    private func isWanted(_ record: @autoclosure () -> any FilterRecord) -> Bool {
        filter?.holds(for: record()) ?? true
    }

    private func hasMeta(_ node: CatalogNode) -> Bool {
        nodeMeta.allSatisfy { node.meta[$0.key]?.hasSameBytes(as: $0.value) ?? false }
    }

    private func hasTags(_ service: CatalogService) -> Bool {
        tags.allSatisfy { tag in service.tags.contains { CatalogName($0) == CatalogName(tag) } }
    }

    /// Puts elements of the node that the client wants to be near first; other distances are unknown.
    private func nearest<Element>(_ elements: [Element], _ node: (Element) -> String) -> [Element] {
        guard let near = near.map({ CatalogName($0) }) else { return elements }
        var (first, others): ([Element], [Element]) = ([], [])
        for element in elements {
            if CatalogName(node(element)) == near { first.append(element) } else { others.append(element) }
        }
        return first + others
    }
}
