import APIClient
import HTTP
import Model
import Platform

/// The images, volumes, networks, secrets, configs and ports that services and containers need.
extension Planner {
    static let predefinedNetworks: Set = ["bridge", "host", "none", "docker_gwbridge"]

    /// Options of networks that describe Docker's own devices.
    private static let deviceOptions = [
        "com.docker.network.driver.overlay.vxlanid_list", "com.docker.network.bridge.name",
    ]

    /// - Returns: false if Docker has the image on no host.
    @discardableResult
    mutating func addImage(_ id: String, on host: Inventory.Host) -> Bool {
        for source in [host] + inventory.hosts {
            guard let found = source.docker.images.first(where: { $0.string("Id") == id }) else { continue }
            let image = Application.Image(
                id: id, tags: found.tags, source: source.names.docker, host: host.names.docker)
            if !plan.images.contains(image) { plan.images.append(image) }
            return true
        }
        return false
    }

    /// - Parameters:
    ///   - newName: its name in the cluster, if that differs.
    ///   - slot: a slot of a service that uses this copy, such as `db.1`.
    mutating func addVolume(
        _ name: String, on host: Inventory.Host, newName: String? = nil, labels: [String: String] = [:],
        slot: String? = nil
    ) {
        let (place, newName) = (host.names.docker, newName ?? name)
        guard let volume = host.docker.volumes.first(where: { $0.string("Name") == name }) else {
            return plan.refuse("Docker does not list the volume \(name) on \(place). Check its driver")
        }
        if !plan.volumes.contains(where: { $0.host == place && $0.request.string("Name") == newName }) {
            let own = volume.labels("Labels").filter { !VolumeLabel.isReserved($0.key) }
            let request = JSONValue.object([
                "Name": .string(newName), "Driver": volume["Driver"] ?? .null, "DriverOpts": volume["Options"] ?? .null,
                "Labels": .object(own.merging(labels) { $1 }.mapValues(JSONValue.string)),
            ])
            plan.volumes.append((place, request))
            if VolumeCopy.isPlain(volume) {
                plan.journal.volumes.append(.init(host: place, name: name, newName: newName))
            }
        }
        guard let index = plan.journal.volumes.firstIndex(where: { $0.host == place && $0.newName == newName }) else {
            if volume.string("Options.device").hasPrefix(bytes: "/") {
                addHostPath(volume.string("Options.device"), of: "the volume \(name)", on: host)
            }
            return
        }
        if let slot { plan.journal.volumes[index].slots.append(slot) }
        let isMounted = host.martlet.containers.contains { $0.volumeMounts.contains { $0.string("Name") == newName } }
        if isMounted || host.occupiedVolumes.contains(newName) {
            plan.refuse(
                "the cluster's volume \(newName) on \(host.names.node) contains data or is in use. If you do not need it, run "
                    + "'clusterctl volume rm \(newName)' on that node")
        }
    }

    /// Checks a mounted file or folder of a host. The user has to copy it if the node is another machine.
    mutating func addHostPath(_ path: String, of owner: String, on host: Inventory.Host) {
        let (parts, root) = (path.split(byte: "/"), host.dockerRoot.split(byte: "/"))
        if !host.names.isSameMachine {
            guard !plan.hostPaths.contains(where: { $0 == (host.names.docker, path) }) else { return }
            plan.hostPaths.append((host.names.docker, path))
        } else if parts.starts(with: root + ["volumes"]), parts.count > root.count + 1 {
            plan.refuse(
                "\(owner) mounts \(path), which would not be copied, and is deleted with Docker's data. "
                    + "Mount the volume \(parts[root.count + 1]) by its name instead")
        } else if parts.starts(with: root) {
            plan.note("\(owner) mounts \(path), which belongs to Docker and is deleted with Docker's data")
        } else if parts.last == "docker.sock" {
            plan.note("\(owner) mounts Docker's socket, and so does not see the cluster's containers")
        }
    }

    /// - Parameter host: nil for a network of the swarm.
    /// - Returns: the subnets that the network will have, as far as they are known.
    @discardableResult
    mutating func addNetwork(_ network: JSONValue, on host: Inventory.Host?) -> [IPv4Prefix] {
        let (name, driver) = (network.string("Name"), network.string("Driver"))
        let existing = host.map(\.martlet.networks) ?? inventory.cluster.networks
        if let same = existing.first(where: { $0.string("Name") == name }) { return same.subnets }
        guard driver == (host == nil ? "overlay" : "bridge") else {
            plan.refuse(
                "the network \(name) has the driver \(driver). The cluster has only overlay and bridge networks")
            return []
        }
        var request = NetworkRequest(name: name, driver: driver)
        (request.isInternal, request.attachable) = (network.flag("Internal"), host == nil && network.flag("Attachable"))
        (request.enableIPv6, request.labels) = (network.flag("EnableIPv6"), network.labels("Labels"))
        request.options = network.labels("Options").filter { !Self.deviceOptions.contains($0.key) }
        let collision = network.subnets.lazy.compactMap { [self] in user(of: $0, on: host) }.first
        if let collision {
            plan.note("the network \(name) gets another subnet, because \(collision)")
        } else {
            request.ipam?.config = try? HTTPJSON.decode(
                [IPAMConfiguration.Pool].self, from: Array((network.at("IPAM.Config") ?? .null).compact.utf8))
        }
        if !plan.networks.contains(where: { $0.host == host?.names.docker && $0.request.name == name }) {
            // A subnet that the cluster chooses must not take one that a later network keeps.
            plan.networks.insert((host?.names.docker, request), at: collision == nil ? 0 : plan.networks.count)
        }
        return collision == nil ? network.subnets : []
    }

    /// Describes what collides with a subnet; nil if it is free.
    private func user(of subnet: IPv4Prefix, on host: Inventory.Host?) -> String? {
        let hosts = host.map { [$0] } ?? inventory.hosts
        let networks = inventory.cluster.networks + hosts.flatMap(\.martlet.networks)
        if let other = networks.first(where: { $0.subnets.contains(where: subnet.overlaps) }) {
            return "\(subnet) collides with the cluster's network \(other.string("Name"))"
        }
        if let host, host.names.isSameMachine { return "Docker keeps \(subnet) on \(host.names.docker)" }
        let node = inventory.cluster.nodes.first { node in
            (host == nil || host?.names.nodeID == node.string("ID"))
                && node.strings("Description.HostNetwork.Subnets").compactMap(IPv4Prefix.init).contains(
                    where: subnet.overlaps)
        }
        return node.map { "\(subnet) collides with a subnet of the host \($0.string("Description.Hostname"))" }
    }

    mutating func addFile(_ kind: FileKind, id: String) {
        guard let file = inventory.swarm.files(kind).first(where: { $0.string("ID") == id }) else {
            return plan.refuse("Docker does not list the \(kind) \(id)")
        }
        let name = file.string("Spec.Name")
        guard !plan.files.contains(where: { $0.kind == kind && $0.spec.name == name }) else { return }
        let create = "Create it with 'clusterctl \(kind) create \(name) FILE'"
        let isTemplate = file.at("Spec.Templating") != nil
        if let existing = inventory.cluster.files(kind).first(where: { $0.string("Spec.Name") == name }) {
            if kind == .secret {
                plan.note("the cluster already has a secret \(name), which is used as it is")
            } else if !isTemplate, existing.at("Spec.Data") != file.at("Spec.Data") {
                plan.refuse("the cluster has a config \(name) with other content. Remove it, or rename one of the two")
            }
            return
        }
        // A task has only the rendered text of a secret.
        if isTemplate, kind == .secret {
            return plan.refuse("the \(kind) \(name) is a template. \(create) and --template-driver golang")
        }
        var spec = FileSpec(
            name: name, labels: file.labels("Spec.Labels"), templateDriver: file.at("Spec.Templating.Name")?.text)
        spec.data = try? HTTPJSON.decode(Base64Bytes.self, from: Array((file.at("Spec.Data") ?? .null).compact.utf8))
        let source = kind == .secret ? inventory.file(ofSecret: id) : nil
        guard source != nil || spec.data != nil else {
            return plan.refuse("Docker does not return the \(kind) \(name), and no running task has it. \(create)")
        }
        plan.files.append(.init(kind: kind, spec: spec, source: source))
    }

    /// - Parameters:
    ///   - port: such as `8080/tcp`.
    ///   - host: nil for a port of all nodes.
    mutating func addPort(_ port: String, of owner: String, on host: Inventory.Host?) {
        let has = { (ports: [JSONValue], number: String, transport: String) in
            ports.contains { "\($0[number]?.integer ?? 0)/\($0.string(transport))" == port }
        }
        let containers = (host.map { [$0] } ?? inventory.hosts).flatMap(\.martlet.containers)
        let other =
            inventory.cluster.services.first { has($0.items("Endpoint.Ports"), "PublishedPort", "Protocol") }
            .map { "service \($0.string("Spec.Name"))" }
            ?? containers.first { has($0.items("Ports"), "PublicPort", "Type") }
            .map { "container \($0.strings("Names").joined().drop { $0 == "/" })" }
        if let other {
            plan.refuse("port \(port) of \(owner) collides with the cluster's \(other). Change one of the two")
        } else if (host.map { [$0] } ?? inventory.hosts).contains(where: \.names.isSameMachine) {
            plan.note("port \(port) of \(owner) passes from Docker to the cluster at the switch")
        }
    }
}

extension JSONValue {
    /// The IPv4 subnets of a network.
    fileprivate var subnets: [IPv4Prefix] { items("IPAM.Config").compactMap { IPv4Prefix($0.string("Subnet")) } }
}
