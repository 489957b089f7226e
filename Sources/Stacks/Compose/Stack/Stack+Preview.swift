import DockerAPI
public import Model
import Platform
import RouteLabels

extension Stack {
    /// The most replicas of a service in a preview.
    public static let previewReplicas: UInt64 = 3

    /// Gives a stack without routes one to its web service: that named `web`, or else the only one that publishes a port.
    public mutating func addRoute(on host: String) {
        let labels = services.flatMap { [$0.spec.labels, $0.spec.taskTemplate.containerSpec?.labels] }.flatMap {
            ($0 ?? [:]).keys
        }
        guard !labels.contains(where: { RouteLabels.isLabel($0) || $0.hasPrefix(bytes: "traefik.") }) else { return }
        let ports = services.map { service in
            (service.spec.endpointSpec?.ports ?? []).filter {
                $0.transport ?? .tcp == .tcp && PortAddresses(of: service.spec)[$0] == nil
            }
        }
        let publishing = services.indices.filter { !ports[$0].isEmpty }
        // A service whose ports are only on 127.0.0.1 is not meant for the world.
        let web = services.firstIndex { $0.key == "web" && PortAddresses(of: $0.spec).isEmpty }
        guard let index = web ?? (publishing.count == 1 ? publishing.first : nil) else { return }
        let spec = services[index].spec
        guard !spec.isJob, spec.group == nil, !spec.isOnHostNetwork, !spec.hasNoNetwork else { return }
        services[index].spec.labels?[Label.route.name] = host + (ports[index].first.map { ":\($0.targetPort)" } ?? "")
    }

    /// Makes the stack a preview, which shares nothing with other stacks: it has its own images, networks and empty volumes, no external
    /// secrets and configs, and no published ports. It keeps only the settings that `Label` and `SettingTable` allow.
    ///
    /// - Parameters:
    ///   - host: its main host; nil leaves out all routes.
    ///   - options: those of the stack that it belongs to.
    ///   - parent: the running services of that stack. The preview gets their protections, unless `options` has one.
    ///   - hasData: whether it gets a copy of that stack's data. It then has no way out and no schedules.
    ///   - projectPaths: the sources of further mounts that the files name by relative paths.
    /// - Throws: `ComposeError` for a setting that cannot be separated.
    public mutating func isolate(
        on host: String?, _ proxy: ProxySettings, _ options: StackSettings.PreviewOptions = .init(),
        parent: [ServiceSpec] = [], hasData: Bool = false, projectPaths: [String] = []
    ) throws(ComposeError) {
        if hasData, production == nil { removeScheduledJobs() }
        var closed = convertTraefikRoutes(proxy)
        if let host { addRoute(on: host) }
        let canShare = hasData || production != nil
        // An edit of a staging stack names the stack's own secrets and configs as external ones.
        let external = Set(files.filter(\.isExternal).map(\.spec.name)).subtracting(canShare ? options.shared : [])
            .filter { production == nil || !$0.hasPrefix(bytes: name + "_") }
        networks = networks.filter { !NetworkAttachmentConfig.predefined.contains($0.name) }.map { network in
            var own = StackNetwork(name: scoped(network.name))
            (own.isInternal, own.hasIPv6, own.labels) = (network.isInternal, network.hasIPv6, [Self.nameLabel: name])
            return own
        }
        for file in files
        where canShare && (file.kind == .secret || production != nil) && external.contains(file.spec.name) {
            notices.append(
                Notice(
                    "\(copyNoun) gets it only with --\(production == nil ? "preview-" : "")share \(file.spec.name)",
                    subject: "\(file.kind.rawValue) \(file.spec.name)",
                    at: place(of: file.kind.rawValue, file.spec.name)))
        }
        files.removeAll { $0.isExternal && external.contains($0.spec.name) }
        if let named = files.first(where: { $0.hasOwnName && !$0.isExternal }) {
            throw ComposeError(
                "\(copyNoun) cannot have the \(named.kind.rawValue) \(named.spec.name). Leave out its 'name'",
                at: place(of: named.kind.rawValue, named.spec.name))
        }
        let images = Dictionary(
            services.flatMap { service in
                (service.build?.names ?? []).map { ($0, "\(name)-\(service.key)".lowercased()) }
            }
        ) { first, _ in first }
        for index in services.indices {
            var service = services[index]
            if let obstacle = obstacle(in: service, external: external, projectPaths: projectPaths) {
                throw ComposeError("service \(service.key): \(copyNoun) cannot use \(obstacle)", at: service.place)
            }
            limitReplicas(of: &service)
            separate(&service, from: external, images: images, hasData: hasData)
            services[index] = service
        }
        if host != nil, options.allow == nil, options.auth == nil {
            inheritProtections(of: parent, proxy, closing: &closed)
        }
        moveRoutes(to: host, except: closed, proxy.listeners)
        protectRoutes(options)
        // The owner's time replaces that of the branch, so that no branch keeps its preview awake.
        if let time = options.sleep {
            for index in services.indices { services[index].spec.labels?[Label.sleep.name] = time }
        }
        if hasData { closeWaysOut() }
        Self.groupByVolumes(&services)
        for index in services.indices { services[index].restrictedPorts = [] }
        savesData = false
        ignoresUnsupported = true
    }

    /// What messages call the isolated stack.
    var copyNoun: String { production == nil ? "a preview" : "a staging stack" }

    private func scoped(_ object: String) -> String {
        object.hasPrefix(bytes: name + "_") || NetworkAttachmentConfig.predefined.contains(object)
            ? object : "\(name)_\(object)"
    }

    /// A setting of a service that a preview can neither keep nor change; nil if it has none.
    private func obstacle(in service: StackService, external: Set<String>, projectPaths: [String]) -> String? {
        let spec = service.spec
        guard let container = spec.taskTemplate.containerSpec else { return nil }
        if spec.isOnHostNetwork { return "the network of its node" }
        let ofNode = container.mounts?.first {
            $0.type == .bind && !$0.isTimeZone && relativeSources[$0.source ?? ""] == nil
                && !projectPaths.contains($0.source ?? "")
        }
        if let ofNode {
            return "the node's path \(ofNode.source ?? ""). Use a named volume or a relative path"
        }
        let routeFiles = [AccessPolicy.Kind.secret, .config].flatMap { kind in
            RouteLabels.files(kind, in: spec.labels?.filter { !$0.key.hasSuffix(".certificate") })
        }
        if let name = routeFiles.first(where: external.contains) { return "the external \(name) for a route" }
        if let network = service.build?.network, !["default", "bridge", "none"].contains(network) {
            return "the network \(network.prefix(80)) for its build"
        }
        if let group = spec.group, ownService(group.service) == nil {
            return "the label \(group.label)=\(group.service.prefix(80)), which names a service outside of it"
        }
        if let label = spec.labels?.keys.filter({ Label.declaration(of: $0)?.inCopies == .refused }).min() {
            return "the label \(label)"
        }
        var options = container.options
        options.forgetDefaults()
        let members = ([spec, spec.taskTemplate, container, options] as [Any]).flatMap {
            SettingTable.memberNames(of: $0, onlySet: true)
        }
        let isRefused = members.contains { SettingTable.members[$0]?.preview ?? .refuse == .refuse }
        return isRefused ? "privileged, devices, or the namespaces of its node" : nil
    }

    /// The full name of the stack's service that a label means; nil if the stack has none of that name.
    private func ownService(_ reference: some StringProtocol) -> String? {
        ["\(name)_\(reference)", String(reference)].first { name in services.contains { $0.name == name } }
    }

    private mutating func limitReplicas(of service: inout StackService) {
        guard service.spec.mode?.replicated?.replicas ?? 0 > Self.previewReplicas else { return }
        service.spec.mode = .replicated(Self.previewReplicas)
        service.spec.labels?[Label.replicas.name] = "\(Self.previewReplicas)"
        notices.append(
            Notice(
                "\(copyNoun) runs \(Self.previewReplicas) replicas", subject: "service \(service.key)",
                at: service.place)
        )
    }

    /// Leaves out the names of services outside of the stack. Its own get their full names, so that they cannot mean a
    /// service outside of it while its own does not exist yet.
    private func namingOwnServices(_ labels: [String: String]?) -> [String: String]? {
        var result = labels
        for (label, value) in labels ?? [:] {
            guard case .services? = Label.declaration(of: label)?.syntax else { continue }
            let own = value.split(byte: ",").compactMap { entry -> String? in
                let (service, option) = String(entry).trimmed.cut(byte: ":")
                return ownService(service).map { $0 + (option.map { ":\($0)" } ?? "") }
            }
            result?[label] = own.isEmpty ? nil : own.joined(separator: ",")
        }
        return result
    }

    private func separate(
        _ service: inout StackService, from external: Set<String>, images: [String: String], hasData: Bool
    ) {
        service.spec.isolate(as: .preview)
        guard var container = service.spec.taskTemplate.containerSpec else { return }
        container.mounts = container.mounts?.map { mount in
            guard mount.type == .volume || mount.type == .cluster, let source = mount.source else { return mount }
            var own = Mount(type: .volume, source: scoped(source), target: mount.target, readOnly: mount.readOnly)
            own.volumeOptions = Mount.VolumeOptions()
            own.volumeOptions?.labels = [Self.nameLabel: name]
            own.volumeOptions?.noCopy = mount.volumeOptions?.noCopy
            // An empty volume has no subpath.
            own.volumeOptions?.subpath = hasData ? mount.volumeOptions?.subpath : nil
            return own
        }
        container.secrets?.removeAll { external.contains($0.name ?? "") }
        container.configs?.removeAll { external.contains($0.name ?? "") }
        container.labels = namingOwnServices(container.labels)?.filter { !RouteLabels.isLabel($0.key) }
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
        service.portRanges = []
        service.spec.labels = namingOwnServices(service.spec.labels)
    }
}
