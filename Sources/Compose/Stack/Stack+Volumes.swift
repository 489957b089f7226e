import Model

extension Stack {
    /// Labels the services that must run on one node: they share a local volume, and one of its users has a single replica. The managers
    /// get the services one by one, and need to know the whole group when they place the first.
    static func groupByVolumes(_ services: inout [StackService]) {
        let volumes = services.map { service in
            Set(
                (service.spec.taskTemplate.containerSpec?.mounts ?? []).filter { !$0.uses("{{") }.compactMap(
                    \.localVolumeName))
        }
        // Global services have their nodes, and members of groups follow their main service.
        let placed = services.indices.filter {
            let spec = services[$0].spec
            return spec.mode?.global == nil && spec.mode?.globalJob == nil && spec.group == nil
                && spec.labels?["martlet.placement.lost-node"] != "replace"
        }
        var groups: [(services: Set<Int>, volumes: Set<String>)] = []
        for volume in Set(volumes.joined()).sorted() {
            let users = Set(placed.filter { volumes[$0].contains(volume) })
            guard users.count > 1, users.contains(where: { services[$0].spec.hasOneSlot }) else { continue }
            let joined = groups.filter { !$0.services.isDisjoint(with: users) }
            groups.removeAll { !$0.services.isDisjoint(with: users) }
            groups.append(joined.reduce((users, [volume])) { ($0.0.union($1.services), $0.1.union($1.volumes)) })
        }
        for group in groups {
            let constraints = Set(
                group.services.flatMap { services[$0].spec.taskTemplate.placement?.constraints ?? [] })
            for index in group.services {
                let others = constraints.subtracting(services[index].spec.taskTemplate.placement?.constraints ?? [])
                services[index].spec.labels?[VolumeLabel.group] = group.volumes.sorted().joined(separator: ",")
                services[index].spec.labels?[VolumeLabel.groupConstraints] =
                    others.isEmpty ? nil : others.sorted().joined(separator: "\n")
            }
        }
    }
}
