import Model
import Platform
import Store

/// The part of the catalog that follows from the cluster's state: registrations, each member as a node, each task that
/// should run as an instance. It looks only at changes. Pure.
struct ClusterCatalog: Sendable {
    /// Objects that may have changed in a way that the catalog shows, by ID.
    struct Dirty: Sendable {
        /// Beyond, everything is looked at anew.
        static let limit = 50_000

        var nodes: Set<String> = []
        var services: Set<String> = []
        var tasks: Set<String> = []
        /// Places of registered entries.
        var rows: Set<[UInt8]> = []
        /// Whether prepared queries may have changed, or what their tokens allow.
        var hasQueries = false
        var isWhole = false

        var isEmpty: Bool { !isWhole && !hasQueries && count == 0 }
        var count: Int { nodes.count + services.count + tasks.count + rows.count }

        mutating func add(_ writes: [RowWrite], _ changes: [Change]) {
            guard !isWhole else { return }
            for write in writes where write.part == CatalogState.name { rows.insert(write.id) }
            for change in changes {
                switch change.table {
                case ClusterTask.table:
                    let isSame = TaskRegistration.looksSame(
                        change.before(ClusterTask.self), change.after(ClusterTask.self))
                    if !isSame { tasks.insert(change.id) }
                case Node.table:
                    if !looksSame(change.before(Node.self), change.after(Node.self)) { nodes.insert(change.id) }
                case Service.table:
                    let old = change.before(Service.self).map(TaskRegistration.Origin.init)
                    if old != change.after(Service.self).map(TaskRegistration.Origin.init) {
                        services.insert(change.id)
                    }
                case PreparedQuery.table, AccessToken.table: hasQueries = true
                default: break
                }
            }
            if count > Self.limit { self = Dirty(isWhole: true) }
        }

        init(isWhole: Bool = false) { self.isWhole = isWhole }
    }

    /// The owner of a name in the catalog.
    private enum Holder: Equatable {
        /// A node of the cluster, by its ID, and how the name is spelled.
        case member(String, name: String)
        /// A client registered it.
        case registered
    }

    /// Changes by kind: what is needed comes before what needs it.
    private struct Changes {
        var removals: [CatalogChange] = []
        var nodes: [CatalogChange] = []
        var services: [CatalogChange] = []
        var checks: [CatalogChange] = []

        mutating func put(_ record: CatalogRecord) {
            switch record {
            case .node: nodes.append(.put(record))
            case .service: services.append(.put(record))
            case .check: checks.append(.put(record))
            }
        }

        /// The check right behind what it is about: the catalog takes in both at once.
        mutating func put(_ instance: TaskRegistration.Instance) {
            services.append(.put(.service(instance.service)))
            services.append(.put(.check(instance.check)))
        }
    }

    private var names = MemberNames()
    private var holders: [CatalogName: Holder] = [:]
    /// The IDs of each task's instances, with the node's name, by task ID.
    private var instances: [String: [CatalogPlace]] = [:]
    /// The registration that was used last, by service ID.
    private var registrations: [String: TaskRegistration] = [:]

    /// All there is in the state, for an empty catalog.
    static func all(of snapshot: Snapshot) -> (ClusterCatalog, [CatalogChange]) {
        var catalog = ClusterCatalog()
        var dirty = Dirty()
        dirty.nodes = Set(snapshot.all(Node.self).map(\.id))
        let registered = snapshot.part(CatalogState.self).nodeKeys
        let changes = catalog.changes(dirty, registered: Set(registered), in: snapshot)
        return (catalog, changes)
    }

    /// The changes of the catalog that follow from changes of the state.
    ///
    /// - Parameter registered: names under which any entry may be another.
    mutating func changes(
        _ dirty: Dirty, registered: Set<CatalogName> = [], in snapshot: Snapshot
    ) -> [CatalogChange] {
        let state = snapshot.part(CatalogState.self)
        var changes = Changes()
        var tasks = dirty.tasks
        var rows = Set(dirty.rows.compactMap(CatalogState.place(ofRow:)))
        var concerned = registered.union(
            rows.lazy.filter { $0.second == CatalogState.Kind.node || $0.third.text == CatalogService.managers }.map(
                \.first))
        for id in dirty.nodes { concerned.formUnion(names.update(id, snapshot.get(Node.self, id))) }
        for name in concerned {
            for holder in settle(name, state, snapshot, &changes) {
                // All that is on the node comes or goes with it.
                if case .member(let id, _) = holder { snapshot.taskSet(onNode: id).each { tasks.insert($0.id) } }
                rows.formUnion(state.entries(onNode: name).map(\.treeKey))
            }
        }
        for id in dirty.services {
            registrations[id] = nil
            snapshot.taskSet(ofService: id).each { tasks.insert($0.id) }
        }
        register(tasks, snapshot, &changes)
        for place in rows { register(place, state, &changes) }
        return changes.removals + changes.nodes + changes.services + changes.checks
    }

    // MARK: Nodes

    /// - Returns: whose the name was and is, where that changed.
    private mutating func settle(
        _ name: CatalogName, _ state: CatalogState, _ snapshot: Snapshot, _ changes: inout Changes
    ) -> [Holder] {
        let former = holders[name]
        let registered = state.node(named: name)
        let member = names.holder(of: name).map { Holder.member($0, name: names.name(of: $0) ?? name.text) }
        let holder = member ?? (registered == nil ? nil : Holder.registered)
        holders[name] = holder
        if former != holder, former != nil { changes.removals.append(.removeNode(name.text)) }
        switch holder {
        case .member(let id, let spelled):
            guard let node = snapshot.get(Node.self, id) else { break }
            changes.put(.node(Self.node(node, named: spelled)))
            changes.put(.check(Self.health(of: node, named: spelled)))
            // A client may have registered a service with this ID.
            let place = CatalogPlace(
                first: name, second: CatalogState.Kind.service, third: CatalogName(exactly: CatalogService.managers))
            guard state.record(at: place) == nil else { break }
            if node.currentRole == .manager {
                changes.put(.service(CatalogService(manager: node, named: spelled)))
            } else {
                changes.removals.append(.removeService(node: spelled, id: CatalogService.managers))
            }
        case .registered: if let registered { changes.put(.node(registered)) }
        case nil: break
        }
        return former == holder ? [] : [former, holder].compactMap(\.self)
    }

    /// Whether the catalog shows both states of a node alike.
    private static func looksSame(_ old: Node?, _ new: Node?) -> Bool {
        guard let old, let new else { return false }
        return old.discoveryName == new.discoveryName && old.createdAt == new.createdAt
            && (old.status.state == .down) == (new.status.state == .down) && address(of: old) == address(of: new)
            && old.spec.labels == new.spec.labels && old.currentRole == new.currentRole
            && (new.currentRole != .manager || old.clusterAddress == new.clusterAddress)
    }

    private static func address(of node: Node) -> String { node.status.address ?? node.dataPathAddress ?? "" }

    private static func node(_ node: Node, named name: String) -> CatalogNode {
        CatalogNode(id: node.id, name: name, ownAddress: address(of: node), meta: node.spec.labels ?? [:])
    }

    private static func health(of node: Node, named name: String) -> CatalogCheck {
        let isDown = node.status.state == .down
        return CatalogCheck(
            node: name, id: CatalogCheck.nodeHealth, name: "Serf Health Status", status: isDown ? .critical : .passing,
            output: isDown ? "Agent not live or unreachable" : "Agent alive and reachable")
    }

    // MARK: Tasks

    /// Service by service: its instances are neighbours in the catalog.
    private mutating func register(_ ids: Set<String>, _ snapshot: Snapshot, _ changes: inout Changes) {
        var byService: [String: [ClusterTask]] = [:]
        for id in ids {
            if let task = snapshot.get(ClusterTask.self, id) {
                byService[task.serviceID, default: []].append(task)
            } else {
                list([], of: id, &changes)
            }
        }
        for (serviceID, tasks) in byService { register(tasks, ofService: serviceID, snapshot, &changes) }
    }

    private mutating func register(
        _ tasks: [ClusterTask], ofService id: String, _ snapshot: Snapshot, _ changes: inout Changes
    ) {
        let service = snapshot.read(Service.self, id, TaskRegistration.Origin.init)
        // The snapshot may have a change of the service that is not yet noted as dirty.
        var registration = registrations[id].flatMap { $0.service == service ? $0 : nil }
        // The claim of one task may change the role of another.
        let hasLeaderCheck = service?.labels[Label.leader.name] != nil
        let leaderID = hasLeaderCheck ? snapshot.leader(ofService: id)?.id : nil
        for task in hasLeaderCheck ? snapshot.tasks(ofService: id) : tasks {
            guard let health = TaskRegistration.Health(task), service?.serving?.serves(task) != false,
                let nodeID = task.nodeID, let name = names.name(of: nodeID)
            else {
                list([], of: task.id, &changes)
                continue
            }
            if registration?.fits(task) != true {
                registration = TaskRegistration(
                    like: task, service: service, node: snapshot.read(Node.self, nodeID, \.description))
                if service != nil { registrations[id] = registration }
            }
            list(
                registration?.instances(of: task, health, on: name, isLeader: task.id == leaderID) ?? [], of: task.id,
                &changes)
        }
    }

    /// Puts these in the place of the instances that the task had.
    private mutating func list(_ present: [TaskRegistration.Instance], of taskID: String, _ changes: inout Changes) {
        for instance in present { changes.put(instance) }
        let listed = present.map {
            CatalogPlace(first: CatalogName($0.service.node), second: CatalogName(exactly: $0.service.id))
        }
        let former = listed.isEmpty ? instances.removeValue(forKey: taskID) : instances[taskID]
        guard former != listed else { return }
        for place in former ?? [] where !listed.contains(place) {
            changes.removals.append(.removeService(node: place.first.text, id: place.second.text))
        }
        if !listed.isEmpty { instances[taskID] = listed }
    }

    // MARK: Registered entries

    private func register(_ place: CatalogPlace, _ state: CatalogState, _ changes: inout Changes) {
        let isMember = if case .member? = holders[place.first] { true } else { false }
        // The cluster itself says whether its nodes are up.
        if isMember, place.second == CatalogState.Kind.check, place.third.text == CatalogCheck.nodeHealth { return }
        switch state.record(at: place) {
        // Nodes are settled by their names.
        case .node?: break
        case .some(let record): if holders[place.first] != nil { changes.put(record) }
        case nil:
            switch place.second {
            case CatalogState.Kind.service:
                changes.removals.append(.removeService(node: place.first.text, id: place.third.text))
            case CatalogState.Kind.check:
                changes.removals.append(.removeCheck(node: place.first.text, id: place.third.text))
            default: break
            }
        }
    }
}
