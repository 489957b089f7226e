import Model
import Planning
import Platform
import Store

/// Finds the data of a stack's mounts in one backup. Pure.
struct StackBackups {
    let stack: String
    let backup: ClusterBackup
    /// Sorted by name.
    let services: [Service]
    let groups: ServiceGroups
    private let snapshot: Snapshot
    private let rows: [VolumeBackup]
    /// The nodes on which each service has or had tasks, by its ID.
    private let nodes: [String: [Node]]

    init(of stack: String, in backup: ClusterBackup, _ snapshot: Snapshot) {
        self.stack = stack
        self.backup = backup
        self.snapshot = snapshot
        groups = ServiceGroups(snapshot)
        services = snapshot.all(Service.self) { $0.spec.stack == stack && !$0.spec.isOneTimeCommand }
            .sorted { $0.name ?? "" < $1.name ?? "" }
        rows = backup.volumeBackups.compactMap { snapshot.get(VolumeBackup.self, $0) }
            .sorted { ($0.hostname, $0.volume.name) < ($1.hostname, $1.volume.name) }
        nodes = Dictionary(
            uniqueKeysWithValues: services.map { service in
                let ids = Set(snapshot.tasks(ofService: service.id).compactMap(\.nodeID))
                return (service.id, ids.sorted().compactMap { snapshot.get(Node.self, $0) })
            })
    }

    var isEmpty: Bool { services.allSatisfy { backups(of: $0).isEmpty } }

    /// The backups of all mounts and anonymous volumes of a service.
    func backups(of service: Service) -> [VolumeBackup] {
        service.mounts.flatMap { backups(of: $0, in: service) } + anonymousBackups(of: service).map(\.row)
    }

    /// The backups of a mount, that of the lowest slot first. Replicas and global services may have one on each node.
    func backups(of mount: Mount, in service: Service) -> [VolumeBackup] {
        guard let plain = source(of: mount, in: service, slot: 1, on: nil) else { return [] }
        let team = service.example(slot: 1).team(mounting: mount)
        var (bound, near) = ([(slot: Int, row: VolumeBackup)](), [VolumeBackup]())
        for row in rows where (mount.uses("{{") || row.volume.name == plain) && team?.mayMount(row.volume) ?? true {
            let node = nodes[service.id]?.first { $0.description.hostname == row.hostname }
            let fits = { (slot: Int?) in source(of: mount, in: service, slot: slot, on: node) == row.volume.name }
            if let slot = row.slots.compactMap({ number(of: $0, in: service) }).sorted().first(where: { fits($0) }) {
                bound.append((slot, row))
            } else if fits(service.spec.isGlobal ? nil : 1),
                node != nil || row.volume.labels?[StackLabel.name] == stack || row.slots.contains(where: isOfStack)
            {
                near.append(row)
            }
        }
        return bound.isEmpty ? near : bound.sorted { $0.slot < $1.slot }.map(\.row)
    }

    /// The backups of its anonymous volumes with their paths in the container, those of the lowest slot in use first.
    func anonymousBackups(of service: Service) -> [(target: String, row: VolumeBackup)] {
        let team = service.example(slot: 1).team(mounting: nil)
        let taken = Set(service.mounts.filter { !$0.isAnonymous }.map(\.target.normalizedSource))
        let found = rows.compactMap { row -> (slot: Int, target: String, row: VolumeBackup)? in
            guard let slot = row.volume.owner.flatMap({ Self.number(of: $0, named: service.name) }),
                let target = row.volume.labels?[Label.volumeTarget.name]?.normalizedSource, !taken.contains(target),
                team?.mayMount(row.volume) ?? true
            else { return nil }
            return (slot, target, row)
        }
        // A lower slot that scaling has removed has outdated data.
        let first = snapshot.firstSlot(of: service)
        let rank = { (slot: Int) in slot == first ? 0 : slot }
        return found.sorted { rank($0.slot) < rank($1.slot) }.map { ($0.target, $0.row) }
    }

    /// The innermost saved folder of the stack that contains a path, and the rest of the path.
    func folder(containing path: String) -> (row: VolumeBackup, subpath: String)? {
        services.flatMap { backups(of: $0) }.compactMap { row -> (row: VolumeBackup, subpath: String)? in
            guard row.volume.isFolder, let rest = path.after(bytes: row.volume.name + "/") else { return nil }
            return (row, String(rest))
        }.min { $0.subpath.utf8.count < $1.subpath.utf8.count }
    }

    /// The data of the stack that backups should have, and this one has not.
    var missing: [ClusterVolume] {
        let selection = BackupSelection(snapshot)
        return selection.volumes.filter { record in
            let slots = record.slots + [record.volume.owner].compactMap(\.self)
            return slots.contains { snapshot.service(usingSlot: $0)?.spec.stack == stack }
                && !rows.contains { $0.isOf(record) } && selection.includes(record)
        }
    }

    /// The name of the volume, or the path of the folder, with placeholders filled in. Nil for other mounts.
    func source(of mount: Mount, in service: Service, slot: Int?, on node: Node?) -> String? {
        guard [.volume, .bind, .cluster].contains(mount.type ?? .volume), let source = mount.source, !source.isEmpty
        else { return nil }
        guard mount.uses("{{") else { return source.normalizedSource }
        let values = TaskPlaceholders(service.example(slot: slot), nodeID: node?.id ?? "", node: node?.description)
        return ((try? values.expand(source)) ?? source).normalizedSource
    }

    private func isOfStack(_ slot: String) -> Bool { snapshot.service(ofSlot: slot)?.spec.stack == stack }

    /// The volumes of a group's members are bound to the slots of its main service.
    private func number(of slot: String, in service: Service) -> Int? {
        let main = groups.main(of: service.id).flatMap { snapshot.get(Service.self, $0) }
        return Self.number(of: slot, named: (main ?? service).name)
    }

    private static func number(of slot: String, named service: String?) -> Int? {
        slot.after(bytes: (service ?? "").lowercased() + ".").flatMap { Int($0) }
    }
}

extension Service {
    fileprivate var mounts: [Mount] { spec.taskTemplate.containerSpec?.mounts ?? [] }
}

extension Mount {
    fileprivate var isAnonymous: Bool { (type ?? .volume) == .volume && volumeName == nil }
}
