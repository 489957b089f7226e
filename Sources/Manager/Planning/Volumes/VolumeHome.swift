package import Model
package import Store

/// Where the data of a slot is, and so where its next task may run.
package enum VolumeHome: Equatable {
    /// No node has data for it.
    case anywhere
    /// Records of one node; never empty.
    case node([ClusterVolume])
    /// There are several copies, or its volumes are on different nodes. A user must choose.
    case undecided([ClusterVolume])

    package init(_ volumes: SlotVolumes, _ snapshot: Snapshot) {
        let bound = volumes.bound.filter(snapshot.counts)
        // For each volume, the copies of which any would do.
        var needs = bound.map { [$0] }
        if volumes.isBinding {
            // A slot that has run keeps its node, also if its stack is spread over several.
            let group = bound.isEmpty ? volumes.service.spec.volumeGroup : []
            // A copy is made on the node of the original, whatever other nodes have at its new path.
            let changes = volumes.copies
            let settled = bound.map(\.volume.name) + changes.map(\.next)
            for name in Set(volumes.fixedNames + group).subtracting(settled).sorted() {
                let copies = Self.copies(of: name, for: volumes, snapshot)
                if !copies.isEmpty { needs.append(copies) }
            }
            // Managers that were restored from an older backup know the volumes from reports, but not the binding.
            let owned = bound.isEmpty ? volumes.anonymous.filter { $0.isReleased != true } : []
            if !owned.isEmpty { needs.append(owned) }
            needs += (changes.map(\.record) + volumes.finishedCopies).map { [$0] }
        }
        if let renamed = volumes.renamedDatabase, !renamed.isCache || needs.isEmpty && renamed.obstacle(snapshot) == nil
        {
            needs.append([renamed.record])
        }
        // The volume that has replaced an anonymous one may be on another node, as when a mount was removed by mistake and is back.
        let wanted = needs.map { $0.filter { !volumes.isReplaced($0) } }.filter { !$0.isEmpty }
        if !wanted.isEmpty, case .undecided = Self(meeting: needs, isBinding: volumes.isBinding) { needs = wanted }
        self.init(meeting: needs, isBinding: volumes.isBinding)
    }

    private init(meeting needs: [[ClusterVolume]], isBinding: Bool) {
        let records = needs.flatMap(\.self)
        let nodes = Set(records.map(\.nodeID)).filter { id in needs.allSatisfy { $0.contains { $0.nodeID == id } } }
        if records.isEmpty {
            self = .anywhere
        } else if nodes.count == 1 {
            self = .node(records.filter { nodes.contains($0.nodeID) })
        } else {
            self = isBinding ? .undecided(records) : .anywhere
        }
    }

    var nodeID: String? { if case .node(let records) = self { records[0].nodeID } else { nil } }

    package var records: [ClusterVolume] {
        switch self {
        case .anywhere: []
        case .node(let records), .undecided(let records): records
        }
    }

    /// The copies of a volume among which a slot without one must choose; none if it may start with an empty one.
    private static func copies(of name: String, for volumes: SlotVolumes, _ snapshot: Snapshot) -> [ClusterVolume] {
        let service = volumes.service
        let others = { (record: ClusterVolume) in
            record.slots.compactMap(snapshot.service(ofSlot:)).filter { $0.id != service.id }
        }
        let isOfStack = { (other: Service) in service.spec.stack != nil && other.spec.stack == service.spec.stack }
        let fits = { (record: ClusterVolume) in
            snapshot.read(Node.self, record.nodeID) { service.fits(on: $0) } ?? true
        }
        // Any node may have a folder at the path, so the constraints choose among them.
        let isLocal = NodeVolume.isFolder(name) && !service.spec.volumeGroup.contains(name)
        let all = snapshot.volumes(named: name).filter {
            $0.volume.mounting == nil && $0.isReleased != true && snapshot.counts($0) && volumes.mayUse($0)
                && (!isLocal || fits($0))
        }
        let shared = all.filter { others($0).contains { isOfStack($0) && $0.spec.hasOneSlot } }
        if shared.count == 1 { return shared }
        let ofGroup = all.filter { record in
            record.slots.compactMap(snapshot.service(usingSlot:)).contains {
                isOfStack($0) && $0.spec.volumeGroup.contains(name)
            }
        }
        if ofGroup.count == 1 { return ofGroup }
        let isOwn = volumes.ownNames.contains(name)
        guard isOwn || service.spec.volumeGroup.contains(name) else { return [] }
        // Unrelated services may use one name on different nodes, each kept there by its constraints.
        let related = all.filter { fits($0) || others($0).isEmpty || others($0).contains(where: isOfStack) }
        let fitting = related.filter(fits)
        let copies = fitting.isEmpty ? related : fitting
        // In a stack that is spread already, one more replica of several does not wait for a choice.
        return isOwn || copies.count == 1 ? copies : []
    }
}
