import APIClient
import Model
import Platform

/// Containers that belong to no service, including those of Compose projects.
extension Planner {
    mutating func addContainer(_ container: JSONValue, on host: Inventory.Host) {
        let (id, name) = (container.string("Id"), container.containerName)
        // An interrupted run has stopped the container and changed its restart policy.
        var state =
            plan.earlier?.containers.first { $0.id == id }
            ?? Journal.Container(
                host: host.names.docker, id: id, name: name, isRunning: false,
                restartPolicy: container.at("HostConfig.RestartPolicy") ?? .object([:]), startedAt: "")
        state.isRunning = state.isRunning || container.flag("State.Running")
        state.startedAt = container.string("State.StartedAt")
        if container.flag("HostConfig.AutoRemove") {
            plan.refuse("Docker would delete the container \(name) when it stops. Run it without --rm")
        }
        if host.martlet.containers.contains(where: { $0.strings("Names").contains("/" + name) }) {
            plan.refuse("\(host.names.node) already has a container \(name). Remove or rename it")
        }
        if !addImage(container.string("Image"), on: host) { plan.refuse("Docker does not list the image of \(name)") }
        if !container.volumeMounts.isEmpty { plan.volumeUsers.insert(id) }
        for mount in container.items("Mounts") {
            if mount.string("Type") == "volume" { addVolume(mount.string("Name"), on: host) }
            if mount.string("Type") == "bind" { addHostPath(mount.string("Source"), of: name, on: host) }
        }
        let bindings = container.members("HostConfig.PortBindings").sorted { $0.key < $1.key }
        for (port, addresses) in bindings where state.isRunning {
            for address in addresses.array ?? [] {
                guard let number = UInt16(address.string("HostPort")), number > 0 else {
                    plan.note("port \(port) of \(name) is published on a free port, which may be another one than now")
                    continue
                }
                addPort("\(number)/\(port.cut(byte: "/").after ?? "tcp")", of: name, on: host)
            }
        }
        let request = ContainerRequest.make(from: container, on: host)
            .replacing("HostConfig.RestartPolicy", with: state.restartPolicy)
            .replacing("NetworkingConfig.EndpointsConfig", with: .object(endpoints(of: container, on: host)))
        plan.journal.containers.append(state)
        plan.containers.append(.init(state: state, request: request, imageID: container.string("Image")))
    }

    private mutating func endpoints(of container: JSONValue, on host: Inventory.Host) -> [String: JSONValue] {
        var endpoints: [String: JSONValue] = [:]
        for (name, old) in container.members("NetworkSettings.Networks").sorted(by: { $0.key < $1.key }) {
            var subnets: [IPv4Prefix] = []
            if !Self.predefinedNetworks.contains(name) {
                let local = host.docker.networks.first { $0.string("Name") == name }
                guard let network = local ?? inventory.swarm.networks.first(where: { $0.string("Name") == name }) else {
                    plan.refuse("Docker does not list the network \(name) of \(container.containerName)")
                    continue
                }
                subnets = addNetwork(network, on: local == nil ? nil : host)
            }
            var endpoint = JSONValue.object(old.members("").filter { ["Aliases", "Links"].contains($0.key) })
            var lost = old.strings("IPAMConfig.LinkLocalIPs") + [old.string("IPAMConfig.IPv6Address")]
            if let address = IPv4Address(old.string("IPAMConfig.IPv4Address")) {
                if subnets.contains(where: { $0.contains(address) }) {
                    endpoint = endpoint.replacing("IPAMConfig.IPv4Address", with: .string("\(address)"))
                } else {
                    lost.append("\(address)")
                }
            }
            for address in lost where !address.isEmpty {
                plan.note("\(container.containerName) loses its fixed address \(address) on the network \(name)")
            }
            endpoints[name] = endpoint
        }
        return endpoints
    }
}
