import Model
import Planning
import Platform
import Scheduler
import Store

/// The phase `restoring` of a drill: chooses a node with free room for each site, and restores its volumes there. Pure.
enum DrillRestore {
    enum Limits {
        /// The nodes on which the restore of a site is tried. The managers do not know whose disk has room.
        static let nodes = 3
        static let time: Duration = .seconds(24 * 3_600)
    }

    static func plan(_ drill: inout Drill, since: Timestamp, in transaction: inout Transaction) throws {
        var isComplete = true
        for index in drill.sites.indices where try !restore(index, of: &drill, in: &transaction) { isComplete = false }
        guard isComplete else {
            if transaction.now - since > Limits.time { throw Refusal(.invalid, "the restore took more than a day") }
            return
        }
        for site in drill.sites { try start(site, of: drill, in: &transaction) }
        drill.restoreSeconds = max(0, (transaction.now - since).seconds)
        drill.phase = .starting(since: transaction.now)
    }

    /// - Returns: whether the site has a node, and its volumes are there.
    private static func restore(_ index: Int, of drill: inout Drill, in transaction: inout Transaction) throws -> Bool {
        let (site, snapshot) = (drill.sites[index], transaction.snapshot)
        var failure: String?
        if let nodeID = site.nodeIDs.last {
            let id = drill.objectID("restore \(index) on \(nodeID)")
            guard let operation = snapshot.get(VolumeOperation.self, id) else {
                // An operation is forgotten some minutes after its end.
                if site.backups.keys.allSatisfy({ snapshot.volume($0, on: nodeID)?.state == .present }) { return true }
                var operation = VolumeOperation(
                    id: id, .recovery(backups: site.backups), try volumes(of: site, drill, snapshot), from: "",
                    to: nodeID, at: transaction.now)
                operation.loads = site.loads
                try transaction.put(operation)
                return false
            }
            guard operation.phase == .failed else { return operation.phase == .done }
            let names = try backups(of: site, snapshot).map(\.row.volume.shortName).joined(separator: ", ")
            failure = "the restore of \(names) has failed: \(operation.error ?? "")"
            // Another node would read the same data.
            if let failure, operation.damagedVolume != nil { throw Refusal(.invalid, failure) }
        }
        if let failure, site.nodeIDs.count >= Limits.nodes { throw Refusal(.invalid, failure) }
        do {
            // The operation follows in the next round, when the choice is stored.
            if let nodeID = try node(for: site, of: drill, snapshot) { drill.sites[index].nodeIDs.append(nodeID) }
        } catch { throw failure.map { Refusal(.invalid, $0) } ?? error }
        return false
    }

    private static func backups(of site: Drill.Site, _ snapshot: Snapshot) throws -> [(name: String, row: VolumeBackup)]
    {
        try site.backups.sorted { $0.key < $1.key }.map { name, id in
            guard let row = snapshot.get(VolumeBackup.self, id) else {
                throw Refusal(.notFound, "the backup was removed meanwhile")
            }
            return (name, row)
        }
    }

    /// They are plain volumes, which any node can take.
    private static func volumes(of site: Drill.Site, _ drill: Drill, _ snapshot: Snapshot) throws -> [NodeVolume] {
        try backups(of: site, snapshot).map { name, row in
            var volume = NodeVolume(name: name, labels: CopyMounts.labels(row.volume.labels, for: drill))
            volume.size = row.volume.size
            // The others are excluded by the labels of their services, which the owner of a second stack can change.
            if site.serviceIDs.isEmpty { volume.labels?[Label.backup.name] = "false" }
            return volume
        }
    }

    /// A node on which the services fit beside all others. The node that had the data comes first, because it suits them.
    ///
    /// - Returns: nil while a node that may have room is on its way back.
    private static func node(for site: Drill.Site, of drill: Drill, _ snapshot: Snapshot) throws -> String? {
        let hosts = try backups(of: site, snapshot).map(\.row.hostname)
        let rank = { (node: Node) in
            (
                node.problem == nil ? 0 : 1, hosts.contains(node.description.hostname) ? 0 : 1,
                snapshot.volumes(onNode: node.id).count, node.id
            )
        }
        let nodes = snapshot.all(Node.self) { $0.isActive && snapshot.isUp($0.id) && !site.nodeIDs.contains($0.id) }
        let context = PlacementContext(snapshot)
        let tasks = { (site: Drill.Site) in
            site.serviceIDs.compactMap { snapshot.get(Service.self, $0) }.filter { $0.spec.group == nil }
                .map { context.pending($0.example(slot: 1)) }
        }
        var reasons: [String] = []
        for node in nodes.sorted(by: { rank($0) < rank($1) }) where node.status.state == .ready {
            var load = DisplacementPass.loadOfStaying(on: node, context, snapshot)
            for task in drill.sites.filter({ $0.nodeIDs.last == node.id }).flatMap(tasks) { load.add(task) }
            var objection = site.backups.isEmpty || node.has(.restic) ? nil : "it lacks the package restic"
            for task in tasks(site) where objection == nil {
                objection = Scheduler.objection(to: task, on: load)
                load.add(task)
            }
            guard let objection else { return node.id }
            reasons.append("\(node.description.hostname): \(objection)")
        }
        if nodes.contains(where: \.status.isDoubted) { return nil }
        let services = site.serviceIDs.compactMap { snapshot.get(Service.self, $0) }.map(drill.originalName)
        let subject = services.isEmpty ? "a volume" : "the copy of \(services.joined(separator: ", "))"
        throw Refusal(
            .invalid, (["no node has enough capacity for \(subject)"] + reasons.prefix(3)).joined(separator: ". "))
    }

    private static func start(_ site: Drill.Site, of drill: Drill, in transaction: inout Transaction) throws {
        let services = site.serviceIDs.compactMap { transaction.get(Service.self, $0) }
        let mounts = services.flatMap { $0.spec.taskTemplate.containerSpec?.mounts ?? [] }
        let volumes = Set(mounts.compactMap(\.volumeName)).sorted().joined(separator: ",")
        for var service in services where service.spec.isStopped {
            service.spec.isStopped = false
            if service.spec.group == nil, drill.keptName == nil {
                // On any other node it would pass the drill with empty volumes.
                var placement = service.spec.taskTemplate.placement ?? Placement()
                placement.constraints = (placement.constraints ?? []) + site.nodeIDs.suffix(1).map { "node.id==\($0)" }
                service.spec.taskTemplate.placement = placement
            } else if service.spec.group == nil, !volumes.isEmpty {
                // A constraint would keep the volumes of a second stack from ever moving.
                service.spec.labels?[Label.volumeGroup.name] = volumes
            }
            try transaction.put(service)
        }
    }
}
