extension Catalog {
    /// Makes the changes, which are of that revision, one after the other. What needs something that is not there is left out.
    public mutating func apply(_ changes: [CatalogChange], at revision: UInt64) {
        _ = touched(by: changes, at: revision)
    }

    /// The same.
    ///
    /// - Returns: the changes that were some, and the topics that they concern; names in them are folded.
    mutating func touched(
        by changes: [CatalogChange], at revision: UInt64
    ) -> (changes: [CatalogChange], topics: Set<CatalogTopic>) {
        var touched = Touched(revision: max(revision, self.revision))
        var effective: [CatalogChange] = []
        var isTaken = false
        for (position, change) in changes.enumerated() {
            // Together with the one before.
            if isTaken {
                isTaken = false
                continue
            }
            if position + 1 < changes.count, case .put(.service(let service)) = change,
                case .put(.check(let check)) = changes[position + 1], let new = put(service, with: check, &touched)
            {
                if new.service { effective.append(change) }
                if new.check { effective.append(changes[position + 1]) }
                isTaken = true
                continue
            }
            touched.isChange = false
            defer { if touched.isChange { effective.append(change) } }
            switch change {
            case .put(.node(let node)): put(node, &touched)
            case .put(.service(let service)): put(service, &touched)
            case .put(.check(let check)): put(check, &touched)
            case .removeNode(let name): removeNode(CatalogName(name), &touched)
            case .removeService(let node, let id):
                let place = CatalogPlace(first: CatalogName(node), second: CatalogName(exactly: id))
                if let record = placed.find(place)?.record { remove(record, &touched) }
            case .removeCheck(let node, let id):
                detach(CatalogName(exactly: id), on: CatalogName(node), &touched)
            }
        }
        note(touched)
        return (effective, touched.topics)
    }

    /// Parts of the catalog that changes touch.
    private struct Touched {
        /// Of the changes.
        let revision: UInt64
        private(set) var topics: Set<CatalogTopic> = []
        /// Whether the present one changed anything.
        var isChange = false

        mutating func insert(_ topic: CatalogTopic) {
            isChange = true
            topics.insert(topic)
        }

        mutating func add(_ record: InstanceRecord) {
            isChange = true
            topics.insert(.service(record.name.text))
            topics.insert(.node(record.node.key.text))
        }
    }

    private mutating func note(_ touched: Touched) {
        guard !touched.topics.isEmpty else { return }
        let revision = touched.revision
        self.revision = revision
        for topic in touched.topics {
            switch topic {
            // Queries are no entries.
            case .all, .queries: break
            case .nodes: indexes.nodes = revision
            case .services: indexes.services = revision
            case .checks: indexes.checks = revision
            case .service(let name):
                serviceTree.change(CatalogName(exactly: name)) { service in
                    var service = service
                    service?.index = revision
                    return service
                }
            case .node(let name):
                nodeTree.change(CatalogName(exactly: name)) { node in
                    var node = node
                    node?.index = revision
                    return node
                }
            }
        }
    }

    // MARK: Nodes

    private mutating func put(_ node: CatalogNode, _ touched: inout Touched) {
        let old = nodeTree.find(CatalogName(node.name))?.record
        guard old?.node != node else { return }
        let new = NodeRecord(
            node, checks: old?.checks ?? [], createIndex: old?.createIndex ?? touched.revision,
            modifyIndex: touched.revision)
        touched.insert(.nodes)
        replace(old, by: new, &touched)
    }

    /// All that is on it moves along.
    private mutating func replace(_ old: NodeRecord?, by new: NodeRecord, _ touched: inout Touched) {
        touched.insert(.all)
        touched.insert(.node(new.key.text))
        nodeTree.put(CatalogTrees.Node(record: new, index: touched.revision))
        if old?.node.address != new.node.address {
            if let old { addresses.remove(Self.address(of: old)) }
            addresses.put(CatalogTrees.Address(treeKey: Self.address(of: new)))
        }
        guard old != nil else { return }
        for instance in placed.all(below: new.key) {
            let moved = InstanceRecord(instance.record, movedTo: new)
            placed.put(CatalogTrees.Placed(record: moved))
            served.put(CatalogTrees.Served(record: moved))
            touched.insert(.service(moved.name.text))
        }
    }

    private mutating func removeNode(_ key: CatalogName, _ touched: inout Touched) {
        guard let record = nodeTree.find(key)?.record else { return }
        for instance in placed.all(below: key) { remove(instance.record, &touched) }
        if !record.checks.isEmpty { touched.insert(.checks) }
        addresses.remove(Self.address(of: record))
        nodeTree.remove(key)
        indexes.goneNode = touched.revision
        for topic in [CatalogTopic.all, .nodes, .node(key.text)] { touched.insert(topic) }
    }

    private static func address(of node: NodeRecord) -> CatalogPlace {
        CatalogPlace(first: CatalogName(address: node.node.address), second: node.key)
    }

    // MARK: Instances

    private mutating func put(_ service: CatalogService, _ touched: inout Touched) {
        guard let node = nodeTree.find(CatalogName(service.node))?.record else { return }
        let old = placed.find(CatalogPlace(first: node.key, second: CatalogName(exactly: service.id)))?.record
        guard old?.service != service else { return }
        // What is alike is in memory once.
        let twin = old ?? serviceTree.find(CatalogName(service.name))?.latest
        let new = InstanceRecord(
            twin.map { service.sharing(with: $0.service) } ?? service, on: node, checks: old?.checks ?? [],
            createIndex: old?.createIndex ?? touched.revision, modifyIndex: touched.revision)
        if !new.checks.isEmpty, old?.service.name != service.name || old?.service.tags != service.tags {
            touched.insert(.checks)
        }
        replace(old, by: new, &touched)
    }

    /// Puts an instance and its only check in half of the steps that one after the other would take: there may be 100,000.
    ///
    /// - Returns: which of the two changed; nil, with nothing done, where the instance has other checks or another one has this check.
    private mutating func put(
        _ service: CatalogService, with check: CatalogCheck, _ touched: inout Touched
    ) -> (service: Bool, check: Bool)? {
        let (id, checkID) = (CatalogName(exactly: service.id), CatalogName(exactly: check.id))
        guard CatalogName(exactly: check.serviceID) == id, !service.id.isEmpty, check.node == service.node,
            let node = nodeTree.find(CatalogName(service.node))?.record
        else { return nil }
        let old = placed.find(CatalogPlace(first: node.key, second: id))?.record
        let oldChecks = old?.checks ?? []
        if oldChecks.isEmpty {
            guard find(check: checkID, on: node) == nil else { return nil }
            index(check, on: node)
        } else if oldChecks.count > 1 || CatalogName(exactly: oldChecks[0].id) != checkID {
            return nil
        }
        let same = old?.service == service ? old : nil
        let twin = old ?? serviceTree.find(CatalogName(service.name))?.latest
        let new = InstanceRecord(
            same?.service ?? twin.map { service.sharing(with: $0.service) } ?? service, on: node, checks: [check],
            createIndex: old?.createIndex ?? touched.revision, modifyIndex: same?.modifyIndex ?? touched.revision)
        let hasOtherCheck = oldChecks.isEmpty || new.checks != oldChecks
        if same == nil || hasOtherCheck { replace(old, by: new, &touched) }
        if hasOtherCheck { touched.insert(.checks) }
        return (same == nil, hasOtherCheck)
    }

    private mutating func replace(_ old: InstanceRecord?, by new: InstanceRecord, _ touched: inout Touched) {
        touched.insert(.all)
        touched.add(new)
        placed.put(CatalogTrees.Placed(record: new))
        if old?.service.address != new.service.address {
            if let address = old.flatMap(Self.address) { addresses.remove(address) }
            if let address = Self.address(of: new) { addresses.put(CatalogTrees.Address(treeKey: address)) }
        }
        if old?.name != new.name || old?.service.tags != new.service.tags {
            // In this order, so that a name that stays is never gone.
            count(new, by: 1, &touched)
            if let old { count(old, by: -1, &touched) }
        }
        if let old, old.name != new.name {
            served.remove(CatalogTrees.Served(record: old).treeKey)
            touched.add(old)
        }
        served.put(CatalogTrees.Served(record: new))
    }

    private mutating func remove(_ record: InstanceRecord, _ touched: inout Touched) {
        touched.insert(.all)
        touched.add(record)
        for check in record.checks {
            checkTree.remove(CatalogPlace(first: record.node.key, second: CatalogName(exactly: check.id)))
            touched.insert(.checks)
        }
        if let address = Self.address(of: record) { addresses.remove(address) }
        placed.remove(CatalogTrees.Placed(record: record).treeKey)
        served.remove(CatalogTrees.Served(record: record).treeKey)
        count(record, by: -1, &touched)
    }

    /// Counts the instance in or out of its service's name and tags.
    private mutating func count(_ record: InstanceRecord, by change: Int, _ touched: inout Touched) {
        var isNews = false
        var isGone = false
        serviceTree.change(record.name) { service in
            var changed =
                service
                ?? CatalogTrees.Service(treeKey: record.name, name: record.service.name, index: touched.revision)
            isNews = changed.count(record.service.tags, by: change) || service == nil
            isGone = changed.count == 0
            if change > 0 { changed.latest = record }
            return changed
        }
        if isGone {
            serviceTree.remove(record.name)
            indexes.goneService = touched.revision
        }
        if isNews || isGone { touched.insert(.services) }
    }

    /// Nil if it has none of its own.
    private static func address(of record: InstanceRecord) -> CatalogPlace? {
        guard !record.service.address.isEmpty else { return nil }
        return CatalogPlace(
            first: CatalogName(address: record.service.address), second: record.node.key, third: record.id)
    }

    // MARK: Checks

    private mutating func put(_ check: CatalogCheck, _ touched: inout Touched) {
        let id = CatalogName(exactly: check.id)
        let instance = CatalogPlace(first: CatalogName(check.node), second: CatalogName(exactly: check.serviceID))
        guard check.serviceID.isEmpty || placed.find(instance) != nil else { return }
        if let node = nodeTree.find(instance.first)?.record, let known = find(check: id, on: node)?.check,
            CatalogName(exactly: known.serviceID) != instance.second
        {
            detach(id, on: instance.first, &touched)
        }
        guard let node = nodeTree.find(instance.first)?.record else { return }
        let record = check.serviceID.isEmpty ? nil : placed.find(instance)?.record
        let old = record?.checks ?? node.checks
        var new = old
        let position = new.firstIndex { CatalogName(exactly: $0.id) >= id } ?? new.count
        if position < new.count, CatalogName(exactly: new[position].id) == id {
            new[position] = check
        } else {
            new.insert(check, at: position)
            index(check, on: node)
        }
        change(old, to: new, of: record, on: node, &touched)
    }

    /// Notes which instance a new check is about, unless `find(check:on:)` can tell.
    private mutating func index(_ check: CatalogCheck, on node: NodeRecord) {
        guard !check.serviceID.isEmpty, !check.hasUsualID else { return }
        let place = CatalogPlace(first: node.key, second: CatalogName(exactly: check.id))
        checkTree.put(CatalogTrees.Check(treeKey: place, serviceID: check.serviceID))
    }

    /// Takes the check away from what it is about.
    private mutating func detach(_ id: CatalogName, on name: CatalogName, _ touched: inout Touched) {
        guard let node = nodeTree.find(name)?.record, let found = find(check: id, on: node) else { return }
        checkTree.remove(CatalogPlace(first: name, second: id))
        let old = found.instance?.checks ?? node.checks
        change(old, to: old.filter { CatalogName(exactly: $0.id) != id }, of: found.instance, on: node, &touched)
    }

    private mutating func change(
        _ old: [CatalogCheck], to new: [CatalogCheck], of record: InstanceRecord?, on node: NodeRecord,
        _ touched: inout Touched
    ) {
        if let record {
            let changed = InstanceRecord(
                record.service, on: record.node, checks: new, createIndex: record.createIndex,
                modifyIndex: record.modifyIndex)
            guard changed.checks != old else { return }
            replace(record, by: changed, &touched)
        } else {
            guard new != old else { return }
            replace(
                node,
                by: NodeRecord(
                    node.node, checks: new, createIndex: node.createIndex, modifyIndex: node.modifyIndex), &touched)
        }
        touched.insert(.checks)
    }
}

extension Catalog {
    /// The changes that turn this catalog into the other one.
    func difference(to other: Catalog) -> [CatalogChange] {
        var changes: [CatalogChange] = []
        nodeTree.visit { node in
            if other.nodeTree.find(node.treeKey) == nil { changes.append(.removeNode(node.record.node.name)) }
            return true
        }
        placed.visit { instance in
            let (place, service) = (instance.treeKey, instance.record.service)
            if other.placed.find(place) == nil { changes.append(.removeService(node: service.node, id: service.id)) }
            return true
        }
        for check in checks(in: nil) where other.check(onNode: check.node, id: check.id) == nil {
            changes.append(.removeCheck(node: check.node, id: check.id))
        }
        return changes + other.allChanges
    }
}
