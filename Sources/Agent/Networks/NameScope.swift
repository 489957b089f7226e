import DNS
import DockerAPI
import Model
import Platform

/// Names on a network that only some tasks see, and that take precedence over the network's own names.
///
/// To the resolver each scope is one more network, which the sandboxes of these tasks search first.
enum NameScope {
    /// For a task that is not ready, the names of its service lead to the task itself.
    case unreadyTask(String)
    /// The same, but only while no task of the service is ready.
    case firstTask(String)
    /// For the only ready task of a stack's service, the names of the service lead to the task, so that it can listen on them.
    case onlyTask(String)
    /// For the tasks of a stack, a name that others use too leads to the stack's own service.
    case stack(String)

    /// The ID under which the resolver knows this scope of a network.
    func id(on networkID: String) -> String {
        switch self {
        case .unreadyTask(let task): "unready/\(task)/\(networkID)"
        case .firstTask(let task): "first/\(task)/\(networkID)"
        case .onlyTask(let task): "only/\(task)/\(networkID)"
        case .stack(let name): "stack/\(name)/\(networkID)"
        }
    }

    /// The IDs of the scopes and networks in which a task looks for a name, in that order.
    static func searchOrder(of task: ClusterTask) -> [String] {
        let attachments = task.networksAttachments ?? []
        let container = task.spec.containerSpec
        let ownNames = ([task.serviceName] + attachments.flatMap { $0.aliases ?? [] }).map { $0.lowercased() }
        // Other replicas must not pass the health check for a new task. Without such a check, a new task may be looking for its peers.
        var commands = container?.healthcheck?.test ?? []
        if case .command(let arguments)? = task.spec.checks?.readiness?.probe { commands += arguments }
        let checksOwnName = !hosts(in: commands).isDisjoint(with: ownNames)
        var scopes: [NameScope] = [checksOwnName ? .unreadyTask(task.id) : .firstTask(task.id)]
        if task.labels?[Label.replicas.name] != nil { scopes.append(.onlyTask(task.id)) }
        // The name of a service with a leader check must never lead to another task than the leader.
        if task.spec.checks?.leader != nil { scopes = [] }
        if let stack = container?.labels?[VirtualService.stackLabel] { scopes.append(.stack(stack)) }
        let networkIDs = attachments.map(\.network.id)
        return scopes.flatMap { scope in networkIDs.map(scope.id) } + networkIDs
    }

    /// The host names in a command, in lower case: in URLs, before a port or path, and after `-h` or `--host`.
    static func hosts(in command: [String]) -> Set<String> {
        let words = command.flatMap { $0.lowercased().utf8.split { " \t\n\"'=;|&()".utf8.contains($0) } }
            .map { String(decoding: $0, as: UTF8.self) }
        var hosts: Set<String> = []
        for (previous, word) in zip([""] + words, words) {
            let rest = word.cut(bytes: "://").after ?? word[...]
            let authority = rest.cut(byte: "/").before
            let host = (authority.cut(byte: "@").after ?? authority).cut(byte: ":").before
            if !host.isEmpty, host != word || previous == "-h" || previous == "--host" { hosts.insert(String(host)) }
        }
        return hosts
    }

    /// The scopes of a node's single tasks on a network.
    static func ofTasks(on network: OverlayNetwork, nodeID: String) -> [NetworkNames] {
        let ready = Dictionary(network.endpoints.lazy.filter(\.isReady).map { ($0.serviceID, 1) }, uniquingKeysWith: +)
        let tasks = network.endpoints.filter { $0.nodeID == nodeID && (!$0.isReady || ready[$0.serviceID] == 1) }
        return tasks.flatMap { task -> [NetworkNames] in
            guard let service = network.services.first(where: { $0.id == task.serviceID }),
                !task.isReady || service.stack != nil
            else { return [] }
            let entries = Set(service.names).sorted().map {
                NameEntry(name: $0, addresses: network.addresses(of: task))
            }
            var scopes: [NameScope] = [task.isReady ? .onlyTask(task.taskID) : .unreadyTask(task.taskID)]
            if ready[service.id] == nil { scopes.append(.firstTask(task.taskID)) }
            return scopes.map { NetworkNames(id: $0.id(on: network.id), name: network.name, entries: entries) }
        }
    }

    /// The scopes of the stacks on these networks. They contain only the names that somebody outside the stack has too.
    static func ofStacks(on networks: [OverlayNetwork]) -> [NetworkNames] {
        var owners: [String: Set<String?>] = [:]
        var stacks: [String: String] = [:]
        for network in networks {
            for service in network.services {
                stacks[service.id] = service.stack
                for name in service.names { owners[name, default: []].insert(service.stack) }
            }
            for endpoint in network.endpoints {
                for name in endpoint.aliases {
                    owners[name.lowercased(), default: []].insert(stacks[endpoint.serviceID])
                }
            }
        }
        let ambiguous = Set(
            owners.filter { $0.value.count > 1 }.keys.flatMap { [$0, "tasks.\($0)", "followers.\($0)"] })
        guard !ambiguous.isEmpty else { return [] }
        return networks.flatMap { network in
            let endpoints = Dictionary(grouping: network.endpoints) { stacks[$0.serviceID] }
            return Set(network.services.compactMap(\.stack)).sorted().map { stack in
                var part = network
                part.services = network.services.filter { $0.stack == stack }
                part.endpoints = endpoints[stack] ?? []
                return NetworkNames(
                    id: NameScope.stack(stack).id(on: network.id), name: network.name,
                    entries: NetworkNames(part).entries.filter {
                        ambiguous.contains(SlotNames.service(in: $0.name) ?? $0.name)
                    })
            }
        }
    }
}
