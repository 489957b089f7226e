import APIClient
import HTTP
import Model
import Platform

/// The services of a swarm.
extension Planner {
    mutating func addService(_ service: JSONValue) {
        let (id, name) = (service.string("ID"), service.string("Spec.Name"))
        let tasks = inventory.swarm.tasks.filter { $0.string("ServiceID") == id }
        let isJob = service.at("Spec.Mode.ReplicatedJob") != nil || service.at("Spec.Mode.GlobalJob") != nil
        let hasCompleted =
            !tasks.isEmpty && !tasks.contains(where: \.isWanted)
            && tasks.contains { $0.string("Status.State") == "complete" }
            && ["none", "on-failure"].contains(service.string("Spec.TaskTemplate.RestartPolicy.Condition"))
        let isActive = !isJob && (!hasCompleted || SwarmStop.isStopped(service))
        plan.journal.services.append(.init(id: id, name: name, isActive: isActive))
        var spec: ServiceSpec
        do {
            spec = try RequestJSON.decode(ServiceSpec.self, from: Array(SwarmStop.original(service).compact.utf8))
        } catch {
            return plan.refuse("service \(name): \(error.message)")
        }
        if inventory.cluster.services.contains(where: { $0.string("Spec.Name").lowercased() == name.lowercased() }) {
            plan.refuse("the cluster already has a service \(name). Remove it first")
        }
        if isJob, tasks.contains(where: { $0.string("DesiredState") == "complete" && !$0.hasEnded }) {
            plan.refuse("the job \(name) is running. Wait until it has finished")
        }
        if !isActive, spec.labels?[Label.schedule.name] == nil {
            spec.isStopped = true
            plan.note("\(name) has finished, and is imported as a stopped service so that it does not run again")
        }
        let slots = inventory.slots(of: service)
        if slots.contains(where: { !$0.container.volumeMounts.isEmpty }) { plan.volumeUsers.insert(id) }
        convertReferences(of: &spec)
        convertPorts(of: &spec, assigned: service.items("Endpoint.Ports"))
        convertPlacement(of: &spec, slots)
        addVolumes(of: &spec, slots)
        plan.services.append(.init(source: service, spec: spec, imageID: addImage(of: spec, slots)))
    }

    /// Replaces the IDs of networks, secrets and configs by their names, and adds these objects to the plan.
    private mutating func convertReferences(of spec: inout ServiceSpec) {
        var attachments = spec.attachedNetworks
        for index in attachments.indices {
            let target = attachments[index].target
            guard let network = inventory.swarm.networks.first(where: { $0.string("Id") == target }) else {
                plan.refuse("Docker does not list the network \(target) of \(spec.name ?? "")")
                continue
            }
            attachments[index].target = network.string("Name")
            if !NetworkAttachmentConfig.predefined.contains(network.string("Name")) { addNetwork(network, on: nil) }
        }
        (spec.networks, spec.taskTemplate.networks) = (nil, attachments.isEmpty ? nil : attachments)
        guard var container = spec.taskTemplate.containerSpec else { return }
        for kind in [FileKind.secret, .config] {
            for reference in kind.references(container) { addFile(kind, id: reference.id ?? "") }
            kind.set(kind.references(container).map { kind.reference(nil, $0.name, $0.file) }, in: &container)
        }
        spec.taskTemplate.containerSpec = container
    }

    /// Keeps the port numbers that the swarm has chosen, because clients know them.
    private mutating func convertPorts(of spec: inout ServiceSpec, assigned: [JSONValue]) {
        for (index, var port) in (spec.endpointSpec?.ports ?? []).enumerated() {
            let transport = (port.transport ?? .tcp).rawValue
            if port.publishedPort ?? 0 == 0 {
                let named = Set(
                    (spec.endpointSpec?.ports ?? []).filter { $0.transport == port.transport }.map(\.publishedPort))
                port.publishedPort = assigned.filter {
                    $0["TargetPort"]?.integer == Int64(port.targetPort) && $0.string("Protocol") == transport
                }.compactMap { $0["PublishedPort"]?.integer.flatMap(UInt32.init(exactly:)) }.first {
                    !named.contains($0)
                }
                spec.endpointSpec?.ports?[index] = port
            }
            if let number = port.publishedPort { addPort("\(number)/\(transport)", of: spec.name ?? "", on: nil) }
        }
    }

    private mutating func convertPlacement(of spec: inout ServiceSpec, _ slots: [Inventory.Slot]) {
        let name = spec.name ?? ""
        var constraints = (spec.taskTemplate.placement?.constraints ?? []).map { constraint in
            let text = constraint.words.joined()
            for names in inventory.hosts.map(\.names) {
                for (key, old, new) in [
                    ("node.id", names.dockerID, names.nodeID), ("node.hostname", names.docker, names.node),
                ] {
                    for sign in ["==", "!="] where text.lowercased() == (key + sign + old).lowercased() && old != new {
                        return key + sign + new
                    }
                }
            }
            return constraint
        }
        let binds = (spec.taskTemplate.containerSpec?.mounts ?? []).filter { $0.type == .bind }
        for bind in binds { for slot in slots { addHostPath(bind.source ?? "", of: name, on: slot.host) } }
        // On another node, the task would find other files at the same path.
        if let bind = binds.first(where: { $0.readOnly != true }), spec.hasOneSlot, let host = slots.first?.host,
            case let constraint = "node.hostname==\(host.names.node)", !constraints.contains(constraint)
        {
            constraints.append(constraint)
            plan.note("\(name) gets the constraint \(constraint), because it can write to \(bind.source ?? "") there")
        }
        guard !constraints.isEmpty else { return }
        spec.taskTemplate.placement = spec.taskTemplate.placement ?? Placement()
        spec.taskTemplate.placement?.constraints = constraints
    }

    /// Adds the copy that each task uses. Other hosts may have outdated volumes of the same name.
    private mutating func addVolumes(of spec: inout ServiceSpec, _ slots: [Inventory.Slot]) {
        let (name, mounts) = (spec.name ?? "", spec.taskTemplate.containerSpec?.mounts ?? [])
        for (index, slot) in slots.enumerated() {
            let task = spec.mode?.replicated == nil && !spec.hasOneSlot ? nil : "\(name.lowercased()).\(index + 1)"
            for mount in slot.container.volumeMounts {
                let (volume, target) = (mount.string("Name"), mount.string("Destination"))
                if (0...1).contains(inventory.taskHistory) {
                    plan.refuse("the swarm deletes stopped tasks. Run 'docker swarm update --task-history-limit 5'")
                }
                let declared = mounts.first { $0.target.split(byte: "/") == target.split(byte: "/") }
                if declared?.volumeName != nil || !VolumeCopy.isAnonymous(volume) {
                    if declared?.uses(".Task.Slot") == true, slot.number != index + 1 {
                        plan.refuse(
                            "the slots of \(name) have gaps, so its tasks would get other volumes than \(volume)")
                    }
                    addVolume(volume, on: slot.host, slot: declared?.localVolumeName == nil ? nil : task)
                } else if let task, spec.hasOneSlot, !spec.isJob {
                    addAnonymousVolume(volume, at: target, of: &spec, task: task, on: slot.host)
                } else {
                    plan.note(
                        "the anonymous volumes of \(name) at \(target) are not copied: each new task gets an empty one")
                }
            }
        }
        for volume in mounts.compactMap(\.volumeName) {
            for host in inventory.hosts where host.docker.volumes.contains(where: { $0.string("Name") == volume }) {
                if slots.isEmpty {
                    addVolume(volume, on: host)
                } else if !slots.contains(where: { $0.host.names == host.names }) {
                    plan.note(
                        "\(name) does not use the volume \(volume) on \(host.names.docker), which is not copied for it")
                }
            }
        }
    }

    /// In a stack, the volume gets the labels by which a node passes it from task to task. Other services mount it by name.
    private mutating func addAnonymousVolume(
        _ volume: String, at target: String, of spec: inout ServiceSpec, task: String, on host: Inventory.Host
    ) {
        let name = Digest.hex(Digest.sha256(Array("\(task)\0\(target)".utf8)))
        var labels = ["com.docker.volume.anonymous": "", Label.volumeOwner.name: task, Label.volumeTarget.name: target]
        if spec.stack == nil {
            let others = (spec.taskTemplate.containerSpec?.mounts ?? []).filter { $0.target != target }
            spec.taskTemplate.containerSpec?.mounts = others + [Mount(type: .volume, source: name, target: target)]
            labels = [:]
        }
        addVolume(volume, on: host, newName: name, labels: labels, slot: task)
        plan.note(
            "\(spec.name ?? "") has an anonymous volume at \(target). It is copied, but if you go back, the swarm starts "
                + "the task with an empty one")
    }

    /// - Returns: the ID of the image that the tasks run; nil if it must come from a registry.
    private mutating func addImage(of spec: ServiceSpec, _ slots: [Inventory.Slot]) -> String? {
        let image = PinnedImage(spec.taskTemplate.containerSpec?.image ?? "")
        let named = inventory.hosts.flatMap(\.docker.images).first { entry in
            guard let digest = image.digest else { return entry.tags.contains(image.familiarName) }
            return entry.strings("RepoDigests").contains { PinnedImage($0).digest == digest }
        }
        let newest = slots.max { $0.container.string("Created") < $1.container.string("Created") }
        let hosts = slots.isEmpty ? Array(inventory.hosts.prefix(1)) : slots.map(\.host)
        let platforms = Set(inventory.swarm.nodes.map { $0.string("Description.Platform.Architecture") })
        // A copy has the variant of one platform only.
        guard platforms.count <= 1, let id = newest?.container.string("Image") ?? named?.string("Id"),
            hosts.allSatisfy({ addImage(id, on: $0) })
        else {
            plan.note(
                "the image \(image.name) of \(spec.name ?? "") is not copied, and must be available from its registry")
            return nil
        }
        return id
    }
}
