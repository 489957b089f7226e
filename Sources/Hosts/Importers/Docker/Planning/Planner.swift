import APIClient
import Model
import Platform

/// Turns an inventory into plans, without any input or output.
struct Planner {
    /// A service or container of Docker.
    private struct Member {
        var name: String
        var object: JSONValue
        /// Nil for a service.
        var host: Inventory.Host?
        /// Members that have a tie in common switch together.
        var ties: Set<String>
    }

    static let taskLabel = "com.docker.swarm.task.id"
    private static let projectLabel = "com.docker.compose.project"

    let inventory: Inventory
    var plan: Application

    /// The plans of all applications by name, and last that of the unused objects.
    static func applications(in inventory: Inventory) -> [Application] {
        var groups: [(ties: Set<String>, members: [Member])] = []
        let all = members(of: inventory)
        for member in all {
            let joined = groups.filter { !$0.ties.isDisjoint(with: member.ties) }
            groups.removeAll { !$0.ties.isDisjoint(with: member.ties) }
            groups.append((joined.reduce(member.ties) { $0.union($1.ties) }, joined.flatMap(\.members) + [member]))
        }
        let plans = groups.map { group in
            var planner = Planner(
                inventory: inventory, plan: Application(names: Set(group.members.map(\.name)).sorted()))
            planner.add(group.members, among: all)
            return planner.plan
        }
        var rest = Planner(inventory: inventory, plan: Application(names: [Application.unused]))
        rest.addUnused(besides: plans, ties: Set(groups.flatMap(\.ties)))
        return plans.sorted { $0.name < $1.name } + (rest.plan.isEmpty && rest.plan.notes.isEmpty ? [] : [rest.plan])
    }

    private static func members(of inventory: Inventory) -> [Member] {
        let member = { (object: JSONValue, host: Inventory.Host?, group: String?, own: String, ties: [String]) in
            // A network does not tie stacks together: that of a proxy would tie all of them.
            let networks = group == nil ? networkNames(of: object, in: inventory).map { "network \($0)" } : []
            return Member(name: group ?? own, object: object, host: host, ties: Set(ties + networks + [group ?? own]))
        }
        let volumes = { (container: JSONValue) in container.volumeMounts.map { "volume \($0.string("Name"))" } }
        let services = inventory.swarm.services.map { service in
            let named = service.items("Spec.TaskTemplate.ContainerSpec.Mounts").filter {
                $0.string("Type") != "bind" && !$0.string("Source").isEmpty
            }
            let ties =
                named.map { "volume \($0.string("Source"))" }
                + inventory.slots(of: service).flatMap { volumes($0.container) }
            return member(
                service, nil, service.labels("Spec.Labels")[StackLabel.name], service.string("Spec.Name"), ties)
        }
        let containers = inventory.hosts.flatMap { host in
            host.docker.containers.filter { $0.labels("Config.Labels")[taskLabel] == nil }.map { container in
                let related = (ContainerRequest.references(of: container, on: host) + [container.containerName])
                return member(
                    container, host, container.labels("Config.Labels")[projectLabel], container.containerName,
                    volumes(container) + related.map { "container \(host.names.docker) \($0)" })
            }
        }
        // A container that refers to another one was created after it.
        return services.sorted { $0.object.string("Spec.Name") < $1.object.string("Spec.Name") }
            + containers.sorted { $0.object.string("Created") < $1.object.string("Created") }
    }

    /// The networks of a service or container that a user has created.
    private static func networkNames(of object: JSONValue, in inventory: Inventory) -> Set<String> {
        let ids = (object.items("Spec.TaskTemplate.Networks") + object.items("Spec.Networks")).map {
            $0.string("Target")
        }
        let names = inventory.swarm.networks.filter { ids.contains($0.string("Id")) }.map { $0.string("Name") }
        return Set(names + object.members("NetworkSettings.Networks").keys).subtracting(predefinedNetworks)
    }

    private mutating func add(_ members: [Member], among all: [Member]) {
        let ids = Set(members.map { $0.object.string($0.host == nil ? "ID" : "Id") })
        plan.earlier = inventory.journals.first { !$0.members.isDisjoint(with: ids) }
        plan.journal.name = plan.earlier?.name ?? plan.name
        plan.journal.index = plan.earlier?.index ?? 0
        for member in members where member.host == nil { addService(member.object) }
        for member in members.sorted(by: { $0.object.string("Created") < $1.object.string("Created") }) {
            if let host = member.host { addContainer(member.object, on: host) }
        }
        let networks = Set(members.flatMap { Self.networkNames(of: $0.object, in: inventory) })
        for other in all where !plan.names.contains(other.name) {
            for network in Self.networkNames(of: other.object, in: inventory).intersection(networks).sorted() {
                plan.note(
                    "\(other.name) also uses the network \(network). The two reach each other only once both have moved"
                )
            }
        }
        if !plan.needsCopy { (plan.notes, plan.obstacles) = ([], []) }
        let undo = "Run this command with '--undo \(plan.name)'"
        if let earlier = plan.earlier {
            if earlier.phase != .done {
                plan.note("it may be stopped on both sides. With --undo, Docker runs it again")
            }
            if earlier.phase.isOnTheWayBack { plan.refuse("it is being moved back to Docker. \(undo) first") }
            if earlier.phase.clusterMayHaveWritten, members.contains(where: runsInDocker) {
                plan.note("it was started in Docker again, and so runs twice, on different data. Stop one of the two")
            }
            if !ids.isSubset(of: earlier.members) || earlier.phase != .done && ids != earlier.members {
                plan.refuse("its services or containers in Docker have changed since the import. \(undo) first")
            }
        } else if inventory.journals.contains(where: { $0.name == plan.name }) {
            plan.refuse("another application of this name was imported before. \(undo) first")
        }
    }

    private func runsInDocker(_ member: Member) -> Bool {
        let containers = member.host == nil ? inventory.slots(of: member.object).map(\.container) : [member.object]
        return containers.contains { $0.flag("State.Running") }
    }

    private mutating func addUnused(besides plans: [Application], ties: Set<String>) {
        let usedImages = Set(plans.flatMap(\.images).map(\.id))
        let usedNetworks = Set(plans.flatMap(\.networks).map(\.request.name))
        let isUnused = { (network: JSONValue) in
            !usedNetworks.contains(network.string("Name")) && !network.flag("Ingress")
                && !Self.predefinedNetworks.contains(network.string("Name"))
        }
        for network in inventory.swarm.networks.filter(isUnused) { addNetwork(network, on: nil) }
        for host in inventory.hosts {
            for network in host.docker.networks.filter(isUnused) { addNetwork(network, on: host) }
            let present = Set(host.martlet.images.map { $0.string("Id") })
            for image in host.docker.images where !image.tags.isEmpty {
                if !usedImages.contains(image.string("Id")), !present.contains(image.string("Id")) {
                    addImage(image.string("Id"), on: host)
                }
            }
            for name in host.docker.volumes.map({ $0.string("Name") }).sorted() where !ties.contains("volume \(name)") {
                let isPresent = inventory.hosts.contains { $0.occupiedVolumes.contains(name) }
                if !isPresent, !VolumeCopy.isAnonymous(name) { addVolume(name, on: host) }
            }
        }
        for kind in [FileKind.secret, .config] {
            let used = plans.flatMap(\.files).filter { $0.kind == kind }.map(\.spec.name)
            let known = Set(used + inventory.cluster.files(kind).map { $0.string("Spec.Name") })
            for file in inventory.swarm.files(kind) where !known.contains(file.string("Spec.Name")) {
                addFile(kind, id: file.string("ID"))
            }
        }
        // Nothing depends on these objects, so the others are imported without them.
        plan.notes += plan.obstacles.map { "left out: \($0)" }
        plan.obstacles = []
    }
}

extension JSONValue {
    /// The name of an inspected container.
    var containerName: String { String(string("Name").drop { $0 == "/" }) }
    /// The volumes that a container mounts.
    var volumeMounts: [JSONValue] { items("Mounts").filter { $0.string("Type") == "volume" } }
    /// The tags of an image.
    var tags: [String] { strings("RepoTags").filter { $0 != "<none>:<none>" }.sorted() }
}
