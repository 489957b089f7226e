extension Catalog {
    /// Makes the changes, which are of that revision, one after the other. What needs something that is not there is left out.
    public mutating func apply(_ changes: [CatalogChange], at revision: UInt64) {
        _ = touched(by: changes, at: revision)
    }

    /// Makes the changes as `apply` does.
    ///
    /// - Returns: the changes that had an effect, and the topics whose indexes have risen; names in them are folded.
    mutating func touched(
        by changes: [CatalogChange], at revision: UInt64
    ) -> (changes: [CatalogChange], topics: [CatalogTopic]) {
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
                let found = find(instance: CatalogName(exactly: id), on: CatalogName(node))
                if let record = found?.instance { remove(record, &touched) }
            case .removeCheck(let node, let id):
                detach(CatalogName(exactly: id), on: CatalogName(node), &touched)
            }
        }
        if !effective.isEmpty { touched.mark(.all, &self.revision) }
        return (effective, touched.topics)
    }

    /// Parts of the catalog that changes touch.
    private struct Touched {
        /// Of the changes.
        let revision: UInt64
        private(set) var topics: [CatalogTopic] = []
        /// Whether the present one changed anything.
        var isChange = false

        /// Raises the index of a topic. The index tells whether the topic is listed already.
        mutating func mark(_ topic: CatalogTopic, _ index: inout UInt64) {
            isChange = true
            guard index != revision else { return }
            index = revision
            topics.append(topic)
        }
    }

    // MARK: Nodes

    private mutating func put(_ node: CatalogNode, _ touched: inout Touched) {
        let old = nodeTree.find(CatalogName(node.name))?.record
        guard old?.node != node else { return }
        let new = NodeRecord(
            node, checks: old?.checks ?? [], createIndex: old?.createIndex ?? touched.revision,
            modifyIndex: touched.revision)
        touched.mark(.nodes, &indexes.nodes)
        replace(old, by: new, &touched)
    }

    /// All that is on it moves along.
    private mutating func replace(_ old: NodeRecord?, by new: NodeRecord, _ touched: inout Touched) {
        var entry = nodeTree.find(new.key) ?? CatalogTrees.Node(treeKey: new.key, record: new)
        entry.record = new
        touched.mark(.node(new.key.text), &entry.index)
        for moved in entry.instances.map({ InstanceRecord($0.record, movedTo: new) }) {
            entry.instances.put(CatalogTrees.Placed(record: moved))
            serviceTree.modify(moved.name) { service in
                service.instances.put(CatalogTrees.Served(record: moved))
                touched.mark(.service(moved.name.text), &service.index)
            }
        }
        nodeTree.put(entry)
        if old?.node.address != new.node.address {
            if let old { addresses.remove(Self.address(of: old)) }
            addresses.put(CatalogTrees.Address(treeKey: Self.address(of: new)))
        }
    }

    private mutating func removeNode(_ key: CatalogName, _ touched: inout Touched) {
        guard var entry = nodeTree.find(key) else { return }
        nodeTree.remove(key)
        for record in entry.instances.map({ $0.record }) { remove(record, &touched) }
        if !entry.record.checks.isEmpty { touched.mark(.checks, &indexes.checks) }
        addresses.remove(Self.address(of: entry.record))
        indexes.goneNode = touched.revision
        touched.mark(.node(key.text), &entry.index)
        touched.mark(.nodes, &indexes.nodes)
    }

    private static func address(of node: NodeRecord) -> CatalogPlace {
        CatalogPlace(first: CatalogName(address: node.node.address), second: node.key)
    }

    // MARK: Instances

    private mutating func put(_ service: CatalogService, _ touched: inout Touched) {
        guard let (node, old) = find(instance: CatalogName(exactly: service.id), on: CatalogName(service.node)),
            old?.service != service
        else { return }
        let new = InstanceRecord(
            sharingMemory(service, with: old), on: node, checks: old?.checks ?? [],
            createIndex: old?.createIndex ?? touched.revision, modifyIndex: touched.revision)
        if !new.checks.isEmpty, old?.service.name != service.name || old?.service.tags != service.tags {
            touched.mark(.checks, &indexes.checks)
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
            let (node, old) = find(instance: id, on: CatalogName(service.node))
        else { return nil }
        if let old, old.hasChecks {
            guard old.hasOnlyCheck(like: check) else { return nil }
        } else if check.hasUsualID {
            // If another instance had a check with this ID, it would be in the tree.
            guard !node.checks.contains(where: { CatalogName(exactly: $0.id) == checkID }),
                checkTree.find(CatalogPlace(first: node.key, second: checkID)) == nil
            else { return nil }
        } else {
            guard find(check: checkID, on: node) == nil else { return nil }
            index(check, on: node)
        }
        let same = old.flatMap { $0.service == service ? $0 : nil }
        let new = InstanceRecord(
            same?.service ?? sharingMemory(service, with: old), on: node, checks: [check],
            createIndex: old?.createIndex ?? touched.revision, modifyIndex: same?.modifyIndex ?? touched.revision)
        let hasOtherCheck = old?.hasSameChecks(as: new) != true
        if same == nil || hasOtherCheck { replace(old, by: new, &touched) }
        if hasOtherCheck { touched.mark(.checks, &indexes.checks) }
        return (same == nil, hasOtherCheck)
    }

    /// The instance with the tags and metadata of its former version or of its service's latest instance, where these are equal.
    private func sharingMemory(_ service: CatalogService, with old: InstanceRecord?) -> CatalogService {
        guard !service.tags.isEmpty || !service.meta.isEmpty,
            let twin = old ?? serviceTree.find(CatalogName(service.name))?.latest
        else { return service }
        return service.sharing(with: twin.service)
    }

    private mutating func replace(_ old: InstanceRecord?, by new: InstanceRecord, _ touched: inout Touched) {
        if old == nil { instanceCount += 1 }
        nodeTree.modify(new.node.key) { node in
            node.instances.put(CatalogTrees.Placed(record: new))
            touched.mark(.node(new.node.key.text), &node.index)
        }
        if old?.service.address != new.service.address {
            if let address = old.flatMap(Self.address) { addresses.remove(address) }
            if let address = Self.address(of: new) { addresses.put(CatalogTrees.Address(treeKey: address)) }
        }
        addToService(new, &touched)
        if let old, old.name != new.name { removeFromService(old, &touched) }
    }

    private mutating func remove(_ record: InstanceRecord, _ touched: inout Touched) {
        instanceCount -= 1
        for check in record.checks {
            checkTree.remove(CatalogPlace(first: record.node.key, second: CatalogName(exactly: check.id)))
            touched.mark(.checks, &indexes.checks)
        }
        if let address = Self.address(of: record) { addresses.remove(address) }
        nodeTree.modify(record.node.key) { node in
            node.instances.remove(record.id)
            touched.mark(.node(record.node.key.text), &node.index)
        }
        removeFromService(record, &touched)
    }

    /// Lists the instance under its service's name, in the place of its former version.
    private mutating func addToService(_ record: InstanceRecord, _ touched: inout Touched) {
        var hasOtherTags = false
        let isKnown = serviceTree.modify(record.name) { service in
            hasOtherTags = service.put(record)
            touched.mark(.service(record.name.text), &service.index)
        }
        if !isKnown {
            var service = CatalogTrees.Service(treeKey: record.name, name: record.service.name)
            _ = service.put(record)
            touched.mark(.service(record.name.text), &service.index)
            serviceTree.put(service)
        }
        if hasOtherTags || !isKnown { touched.mark(.services, &indexes.services) }
    }

    private mutating func removeFromService(_ record: InstanceRecord, _ touched: inout Touched) {
        var hasOtherTags = false
        var isGone = false
        serviceTree.modify(record.name) { service in
            service.instances.remove(CatalogTrees.Served(record: record).treeKey)
            hasOtherTags = service.count(record.service.tags, by: -1)
            isGone = service.instances.count == 0
            touched.mark(.service(record.name.text), &service.index)
        }
        if isGone {
            serviceTree.remove(record.name)
            indexes.goneService = touched.revision
        }
        if hasOtherTags || isGone { touched.mark(.services, &indexes.services) }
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
        let (name, serviceID) = (CatalogName(check.node), CatalogName(exactly: check.serviceID))
        guard let found = find(instance: serviceID, on: name), check.serviceID.isEmpty || found.instance != nil else {
            return
        }
        var node = found.node
        var record = check.serviceID.isEmpty ? nil : found.instance
        if record?.hasOnlyCheck(like: check) != true, let known = find(check: id, on: node)?.check,
            CatalogName(exactly: known.serviceID) != serviceID
        {
            detach(id, on: name, &touched)
            guard let changed = find(instance: serviceID, on: name) else { return }
            node = changed.node
            if record != nil { record = changed.instance }
        }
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
            guard !changed.hasSameChecks(as: record) else { return }
            replace(record, by: changed, &touched)
        } else {
            guard new != old else { return }
            replace(
                node,
                by: NodeRecord(
                    node.node, checks: new, createIndex: node.createIndex, modifyIndex: node.modifyIndex), &touched)
        }
        touched.mark(.checks, &indexes.checks)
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
        eachInstance { record in
            guard other.find(instance: record.id, on: record.node.key)?.instance == nil else { return }
            changes.append(.removeService(node: record.service.node, id: record.service.id))
        }
        for check in checks(in: nil) where other.check(onNode: check.node, id: check.id) == nil {
            changes.append(.removeCheck(node: check.node, id: check.id))
        }
        return changes + other.allChanges
    }
}
