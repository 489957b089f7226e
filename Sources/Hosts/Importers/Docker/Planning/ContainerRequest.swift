import APIClient
import Platform

/// Makes the body of `POST /containers/create` from an inspected container.
enum ContainerRequest {
    /// Settings whose value can be `container:ID`.
    private static let modes = ["HostConfig.NetworkMode", "HostConfig.IpcMode", "HostConfig.PidMode"]

    /// The request without the values that Docker has filled in, and with names in place of Docker's IDs.
    static func make(from container: JSONValue, on host: Inventory.Host) -> JSONValue {
        var request = (container["Config"] ?? .null).replacing("HostConfig", with: container["HostConfig"]).removing(
            "HostConfig.MaskedPaths", "HostConfig.ReadonlyPaths", "HostConfig.ContainerIDFile",
            "HostConfig.ConsoleSize", "HostConfig.VolumesFrom")
        let network = container.string("HostConfig.NetworkMode")
        // A host name that Docker has chosen stays too: programs such as RabbitMQ name their data after it.
        if network.hasPrefix(bytes: "container:") || network == "host"
            || container.string("HostConfig.UTSMode") == "host"
        {
            request = request.removing("Hostname")
        }
        if request.string("HostConfig.Runtime") == "runc" { request = request.removing("HostConfig.Runtime") }
        for (name, endpoint) in container.members("NetworkSettings.Networks")
        where network.utf8.count >= 12 && endpoint.string("NetworkID").hasPrefix(bytes: network) {
            request = request.replacing("HostConfig.NetworkMode", with: .string(name))
        }
        for mode in modes {
            guard let other = request.string(mode).after(bytes: "container:") else { continue }
            request = request.replacing(mode, with: .string("container:" + name(of: other, on: host)))
        }
        // Docker shows `--link db:alias` as `/db:/web/alias`.
        let links = request.strings("HostConfig.Links").map { link in
            link.split(byte: ":").map { $0.split(byte: "/").last ?? "" }.joined(separator: ":")
        }
        return namingVolumes(of: container, in: request.replacing("HostConfig.Links", with: JSONValue(links)))
    }

    /// The names of the containers whose namespaces or names a container uses.
    static func references(of container: JSONValue, on host: Inventory.Host) -> [String] {
        let onNetworks = container.members("NetworkSettings.Networks").values.flatMap { $0.strings("Links") }
        let links = (container.strings("HostConfig.Links") + onNetworks).map {
            $0.cut(byte: ":").before.drop { $0 == "/" }
        }
        return (modes.compactMap { container.string($0).after(bytes: "container:") } + links).map {
            name(of: $0, on: host)
        }
    }

    /// A request that tries the settings of a container without touching its volumes or needing other containers.
    static func trial(of request: JSONValue) -> JSONValue {
        let endpoints = request.members("NetworkingConfig.EndpointsConfig").mapValues { $0.removing("Links") }
        return modes.filter { request.string($0).hasPrefix(bytes: "container:") }.reduce(request) { $0.removing($1) }
            .replacing("NetworkingConfig.EndpointsConfig", with: .object(endpoints))
            .removing("Labels", "HostConfig.Binds", "HostConfig.Mounts", "HostConfig.Links", "HostConfig.RestartPolicy")
    }

    private static func name(of reference: Substring, on host: Inventory.Host) -> String {
        let containers = host.docker.containers
        let found =
            containers.first { $0.containerName == reference }
            ?? containers.first { $0.string("Id").hasPrefix(bytes: String(reference)) }
        return found?.containerName ?? String(reference)
    }

    /// Mounts anonymous volumes, and those of `--volumes-from`, by their names. Otherwise the container would get new ones.
    private static func namingVolumes(of container: JSONValue, in request: JSONValue) -> JSONValue {
        var binds = request.strings("HostConfig.Binds").filter { $0.split(byte: ":").count > 1 }
        let mounts = request.items("HostConfig.Mounts").filter {
            $0.string("Type") != "volume" || !$0.string("Source").isEmpty
        }
        let targets = binds.map { String($0.split(byte: ":")[1]) } + mounts.map { $0.string("Target") }
        for mount in container.items("Mounts") where ["volume", "bind"].contains(mount.string("Type")) {
            let target = mount.string("Destination")
            guard !targets.contains(where: { $0.split(byte: "/") == target.split(byte: "/") }) else { continue }
            let source = mount.string(mount.string("Type") == "volume" ? "Name" : "Source")
            binds.append("\(source):\(target)" + (mount.flag("RW") ? "" : ":ro"))
        }
        return request.replacing("HostConfig.Binds", with: JSONValue(binds)).replacing(
            "HostConfig.Mounts", with: .array(mounts))
    }
}
