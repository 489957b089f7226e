import Model
import Platform

extension Stack {
    /// Labels the services that must run on one node: they share a local volume or a folder, and one of its users has a single replica. The managers
    /// get the services one by one, and need to know the whole group when they place the first.
    static func groupByVolumes(_ services: inout [StackService]) {
        let mounts = services.map { ($0.spec.taskTemplate.containerSpec?.mounts ?? []).filter { !$0.uses("{{") } }
        // Global services have their nodes, and members of groups follow their main service.
        let placed = services.indices.filter {
            let spec = services[$0].spec
            return spec.mode?.global == nil && spec.mode?.globalJob == nil && spec.group == nil
                && spec.labels?[Label.lostNode.name] != "replace"
        }
        // A path inside a folder that a service writes to is a part of that folder, also where it is read-only. Commas separate the names.
        let folders = placed.flatMap { mounts[$0].compactMap(\.writableFolder) }.filter { !$0.contains(byte: ",") }
        let volumes = mounts.map { mounts in
            Set(
                mounts.compactMap {
                    $0.localVolumeName ?? $0.folder.flatMap { FolderPath.root(of: $0, among: folders) }
                })
        }
        var groups: [(services: Set<Int>, volumes: Set<String>)] = []
        for volume in Set(volumes.joined()).sorted() {
            let users = Set(placed.filter { volumes[$0].contains(volume) })
            guard users.count > 1, users.contains(where: { services[$0].spec.hasOneSlot }) else { continue }
            // Services that are kept on different nodes may each have their own folder at one path.
            let constraints = Set(users.map { Set(services[$0].spec.taskTemplate.placement?.constraints ?? []) })
            if NodeVolume.isFolder(volume), constraints.subtracting([[]]).count > 1 { continue }
            let joined = groups.filter { !$0.services.isDisjoint(with: users) }
            groups.removeAll { !$0.services.isDisjoint(with: users) }
            groups.append(joined.reduce((users, [volume])) { ($0.0.union($1.services), $0.1.union($1.volumes)) })
        }
        for group in groups {
            let constraints = Set(
                group.services.flatMap { services[$0].spec.taskTemplate.placement?.constraints ?? [] })
            // The first task must go to the node that has the folder of a later one.
            let own = group.services.filter { services[$0].spec.hasOneSlot }.flatMap { volumes[$0] }.filter { name in
                NodeVolume.isFolder(name) && placed.count { volumes[$0].contains(name) } == 1
            }
            for index in group.services {
                let others = constraints.subtracting(services[index].spec.taskTemplate.placement?.constraints ?? [])
                services[index].spec.labels?[Label.volumeGroup.name] = group.volumes.union(own).sorted().joined(
                    separator: ",")
                services[index].spec.labels?[Label.volumeConstraints.name] =
                    others.isEmpty ? nil : others.sorted().joined(separator: "\n")
            }
        }
    }
}
