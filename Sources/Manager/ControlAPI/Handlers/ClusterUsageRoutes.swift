import Access
import Dispatcher
import HTTP
import Model
import Planning
import Platform
import Store

/// `GET /cluster/usage`: what nodes, services, tasks or routes use at present, for `clusterctl top`.
struct ClusterUsageRoutes: Sendable {
    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.on(.get, "/cluster/usage", rights: rights(for:)) { try .json(try await Self(api: $0).rows($1)) }
    }

    private static func rights(for request: HTTPRequest) -> RouteRights {
        let kinds: [String: AccessPolicy.Kind] = [
            "nodes": .node, "services": .service, "tasks": .task, "routes": .service,
        ]
        return .read(kinds[request.query["of"] ?? "nodes"] ?? .cluster, .byLabels)
    }

    private func rows(_ request: HTTPRequest) async throws -> [UsageRow] {
        let view = try api.view(for: request)
        let usage = api.operations.usage
        var rows: [UsageRow]
        switch request.query["of"] ?? "nodes" {
        case "nodes": rows = nodes(view, usage)
        case "services": rows = services(view, usage)
        case "tasks": rows = tasks(view, usage)
        case "routes": rows = routes(view, try await api.proxyStatus())
        case let other:
            throw HTTPError(.badRequest, "'of' must be nodes, services, tasks or routes, not '\(other.prefix(60))'")
        }
        switch request.query["sort"] ?? "name" {
        case "name": break
        case "cpu": rows = Self.sorted(rows, by: \.nanoCPUs)
        case "memory": rows = Self.sorted(rows, by: \.memoryBytes)
        case "requests": rows = Self.sorted(rows, by: \.requests)
        case let other:
            throw HTTPError(.badRequest, "'sort' must be name, cpu, memory or requests, not '\(other.prefix(60))'")
        }
        let limit = request.query["limit"].map { Int($0) ?? -1 } ?? .max
        guard limit >= 0 else { throw HTTPError(.badRequest, "'limit' must be a number of rows") }
        return Array(rows.prefix(limit))
    }

    /// The greatest first; those of which nothing is known last.
    private static func sorted(_ rows: [UsageRow], by field: KeyPath<UsageRow, (some SignedNumeric & Comparable)?>)
        -> [UsageRow]
    {
        rows.enumerated().sorted { left, right in
            let (one, other) = (left.element[keyPath: field] ?? -1, right.element[keyPath: field] ?? -1)
            return one == other ? left.offset < right.offset : one > other
        }.map(\.element)
    }

    private func nodes(_ view: AccessView, _ usage: UsageFigures) -> [UsageRow] {
        view.all(Node.self).sorted { ($0.hostname, $0.id) < ($1.hostname, $1.id) }.map { node in
            let running = view.snapshot.tasks(onNode: node.id).count { $0.status.state == .running }
            var row = UsageRow(
                id: node.id, name: node.hostname, state: node.stateName, tasks: running)
            let used = usage.of(node: node.id)
            row.nanoCPUs = used.map { Int64($0.milliCPUs) &* 1_000_000 }
            row.memoryBytes = used?.memory
            row.cpuLimit = node.description.resources.nanoCPUs
            row.memoryLimit = node.description.resources.memoryBytes
            return row
        }
    }

    private func services(_ view: AccessView, _ usage: UsageFigures) -> [UsageRow] {
        view.all(Service.self).sorted { ($0.name ?? "", $0.id) < ($1.name ?? "", $1.id) }.map { service in
            let tasks = view.snapshot.tasks(ofService: service.id).filter { $0.desiredState <= .running }
            let running = tasks.filter { $0.status.state == .running }
            let wanted = service.spec.replicas.map { Int(clamping: $0) } ?? tasks.count
            var row = UsageRow(
                id: service.id, name: service.name ?? "", state: "\(running.count)/\(wanted)", tasks: running.count)
            row.add(running, usage)
            return row
        }
    }

    private func routes(_ view: AccessView, _ status: ProxyStatus) -> [UsageRow] {
        let rates = status.traffic.rates
        return status.plan.table.routes.sorted { $0.key < $1.key }.compactMap { id, route in
            guard status.plan.services[route.serviceID].map({ view.shows($0.service) }) == true else { return nil }
            var row = UsageRow(id: id, name: id, state: route.serviceName, tasks: route.targets.count)
            (row.requests, row.errors, row.milliseconds) = (
                rates[id]?.requests ?? 0, rates[id]?.errors ?? 0, rates[id]?.milliseconds
            )
            return row
        }
    }

    private func tasks(_ view: AccessView, _ usage: UsageFigures) -> [UsageRow] {
        let names = Dictionary(
            view.snapshot.all(Node.self).map { ($0.id, $0.hostname) }, uniquingKeysWith: { first, _ in first })
        let present = view.all(ClusterTask.self).filter {
            $0.spec.attachment == nil && ($0.status.state == .running || $0.desiredState <= .running)
        }
        return present.sorted { ($0.serviceName, $0.slot ?? 0, $0.id) < ($1.serviceName, $1.slot ?? 0, $1.id) }
            .map { task in
                let node = task.nodeID.map { names[$0] ?? $0 }
                var row = UsageRow(
                    id: task.id, name: "\(task.serviceName).\(task.slot.map { "\($0)" } ?? node ?? "")",
                    state: task.status.state.rawValue, node: node)
                row.add([task], usage)
                return row
            }
    }
}

extension Node {
    fileprivate var hostname: String {
        if let name = spec.name, !name.isEmpty { return name }
        return description.hostname
    }

    fileprivate var stateName: String {
        guard status.state == .ready, !isActive else { return status.state.rawValue }
        return isDrained ? "drained" : "paused"
    }
}

extension UsageRow {
    /// Sums up what tasks use, and what they may use at most where all have a limit.
    fileprivate mutating func add(_ tasks: [ClusterTask], _ usage: UsageFigures) {
        let known = tasks.compactMap(usage.of)
        if !known.isEmpty {
            nanoCPUs = known.reduce(0) { $0 &+ Int64($1.milliCPUs) &* 1_000_000 }
            memoryBytes = known.reduce(0) { $0 &+ $1.memory }
        }
        cpuLimit = Self.sum(tasks.map { $0.spec.resources?.limits?.nanoCPUs })
        memoryLimit = Self.sum(tasks.map { $0.spec.resources?.limits?.memoryBytes })
    }

    private static func sum(_ limits: [Int64?]) -> Int64? {
        let set = limits.compactMap { $0 }.filter { $0 > 0 }
        return set.isEmpty || set.count < limits.count ? nil : set.reduce(0, &+)
    }
}
