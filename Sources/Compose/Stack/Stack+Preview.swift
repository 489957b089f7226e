import Model
import Platform
import Routes

extension Stack {
    /// Adds labels to all services, networks, secrets and configs that the stack creates. Volumes get those of their services.
    public mutating func add(labels: [String: String]) {
        for index in services.indices { services[index].spec.labels?.merge(labels) { $1 } }
        for index in networks.indices where !networks[index].isExternal { networks[index].labels.merge(labels) { $1 } }
        for index in files.indices where !files[index].isExternal { files[index].spec.labels?.merge(labels) { $1 } }
    }

    /// Gives a stack without routes one to its web service: that named `web`, or else the only one that publishes a port.
    public mutating func addRoute(on host: String) {
        let labels = services.flatMap { [$0.spec.labels, $0.spec.taskTemplate.containerSpec?.labels] }.flatMap {
            ($0 ?? [:]).keys
        }
        guard !labels.contains(where: { RouteLabels.isLabel($0) || $0.hasPrefix(bytes: "traefik.") }) else { return }
        let ports = services.map { service in
            (service.spec.endpointSpec?.ports ?? []).filter {
                $0.transport ?? .tcp == .tcp && LocalPorts(of: service.spec)?.contains($0) != true
            }
        }
        let publishing = services.indices.filter { !ports[$0].isEmpty }
        // A service whose ports are only on 127.0.0.1 is not meant for the world.
        let web = services.firstIndex { $0.key == "web" && $0.spec.labels?[LocalPorts.label] == nil }
        guard let index = web ?? (publishing.count == 1 ? publishing.first : nil) else { return }
        let spec = services[index].spec
        guard !spec.isJob, spec.group == nil, !spec.isOnHostNetwork, !spec.hasNoNetwork else { return }
        services[index].spec.labels?[RouteLabels.main] = host + (ports[index].first.map { ":\($0.targetPort)" } ?? "")
    }

    /// Makes the stack a preview, which shares nothing with other stacks: it has its own images, networks and empty volumes, no external
    /// secrets and configs, and no published ports.
    ///
    /// - Parameter host: takes the place of the first host of its routes. Other routes are left out.
    /// - Throws: `ComposeError` for a setting that cannot be separated.
    public mutating func isolate(on host: String?) throws(ComposeError) {
        if let host { addRoute(on: host) }
        let external = Set(files.filter(\.isExternal).map(\.spec.name))
        let shared = networks.filter { !NetworkAttachmentConfig.predefined.contains($0.name) }
        networks = shared.map { network in
            var own = StackNetwork(name: scoped(network.name))
            (own.isInternal, own.hasIPv6, own.labels) = (network.isInternal, network.hasIPv6, [Self.nameLabel: name])
            return own
        }
        files = files.filter { !$0.isExternal }
        if let named = files.first(where: \.hasOwnName) {
            throw ComposeError(
                "a preview cannot have the \(named.kind.rawValue) \(named.spec.name). Leave out its 'name'",
                at: place(of: named.kind.rawValue, named.spec.name))
        }
        let images = Dictionary(
            services.flatMap { service in
                (service.build?.names ?? []).map { ($0, "\(name)-\(service.key)".lowercased()) }
            }
        ) { first, _ in first }
        var firstHost: String?
        for index in services.indices {
            var service = services[index]
            try separate(&service, from: external, images: images)
            service.spec.labels = RouteLabels.moving(service.spec.labels ?? [:], from: &firstHost, to: host)
            services[index] = service
        }
        Self.groupByVolumes(&services)
    }

    private func scoped(_ object: String) -> String {
        object.hasPrefix(bytes: name + "_") || NetworkAttachmentConfig.predefined.contains(object)
            ? object : "\(name)_\(object)"
    }

    private func separate(_ service: inout StackService, from external: Set<String>, images: [String: String])
        throws(ComposeError)
    {
        guard var container = service.spec.taskTemplate.containerSpec else { return }
        let routeFiles = [AccessPolicy.Kind.secret, .config].flatMap { kind in
            RouteLabels.files(kind, in: service.spec.labels?.filter { !$0.key.hasSuffix(".certificate") })
        }
        let nodePath = container.mounts?.first { $0.type == .bind && relativeSources[$0.source ?? ""] == nil }?
            .source
        let obstacle =
            service.spec.isOnHostNetwork
            ? "the network of its node"
            : nodePath.map { "the node's path \($0)" }
                ?? routeFiles.first(where: external.contains).map { "the external \($0) for a route" }
        if let obstacle {
            throw ComposeError("service \(service.key): a preview cannot use \(obstacle)", at: service.place)
        }
        container.mounts = container.mounts?.map { mount in
            guard mount.type == .volume || mount.type == .cluster, let source = mount.source else { return mount }
            var own = Mount(type: .volume, source: scoped(source), target: mount.target, readOnly: mount.readOnly)
            own.volumeOptions = Mount.VolumeOptions()
            own.volumeOptions?.labels = [Self.nameLabel: name]
            own.volumeOptions?.noCopy = mount.volumeOptions?.noCopy
            return own
        }
        container.secrets?.removeAll { external.contains($0.name ?? "") }
        container.configs?.removeAll { external.contains($0.name ?? "") }
        // Other clients of the catalog and of the proxy must not take it for the stack itself.
        container.labels = (container.labels ?? [:]).filter { !$0.key.hasPrefix(bytes: "traefik.") }.merging([
            "SERVICE_IGNORE": "true"
        ]) { $1 }
        if let image = images[PinnedImage(container.image).familiarName] {
            container.image = image
            service.spec.labels?[Self.imageLabel] = image
            service.build?.image = image
            service.build?.tags = []
        }
        service.spec.taskTemplate.containerSpec = container
        service.spec.taskTemplate.networks = service.spec.taskTemplate.networks?.map { attachment in
            var own = attachment
            own.target = scoped(attachment.target)
            return own
        }
        service.spec.endpointSpec?.ports = nil
        service.portRanges = []
        service.spec.labels = service.spec.labels?.filter {
            !$0.key.hasPrefix(bytes: "traefik.")
                && ![LocalPorts.label, VolumeLabel.group, VolumeLabel.groupConstraints].contains($0.key)
        }
    }
}
