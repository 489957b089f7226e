package import APIClient
package import Compose
package import Model
import Platform

/// The changes by a deployment of a stack, computed from one reading of the cluster. Pure: the changes are made
/// elsewhere.
package struct StackChanges {
    /// A service that is created or changed.
    package struct ServiceChange {
        package var service: StackService
        /// Nil if it is created.
        package var existing: Service?
        /// Networks, secrets and configs by name.
        package var spec: ServiceSpec
        /// Empty if it is created, or if it only runs again after a failure or a build.
        package var differences: [SpecDifference]
        /// Updates to make first. Each takes ports that this service needs from one that is changed later.
        package var portHandovers: [ServiceChange] = []
        /// Whether a rollback writes it without running it.
        package var isRestored = false

        /// What happens to a service that `isRestored`.
        package static let restoredText = "is restored, and does not run"

        /// The reason for a change without differences.
        package var rerunText: String {
            service.restartsWith == nil || existing?.isPaused == true || existing?.serviceStatus?.runningTasks == 0
                ? "has failed and runs again" : "restarts with a service that it depends on"
        }

        /// Whether the service gets new tasks for certain. A tag that is looked up again may turn out to be unchanged.
        fileprivate func replacesTasks(built: Set<String>) -> Bool {
            guard let former = existing?.spec else { return false }
            let isLookup = spec.namesImage(among: [former.pinnedImage.familiarName]) && !spec.namesImage(among: built)
            return spec.taskTemplate.forceUpdate != former.taskTemplate.forceUpdate
                || differences.contains { $0.replacesTasks && !(isLookup && $0.path.hasSuffix(".Image")) }
        }

        fileprivate mutating func restore() {
            isRestored = true
            guard let existing, existing.isRestored != true || differences.contains(where: \.replacesTasks) else {
                return
            }
            // This outdates all its tasks, so that it runs when the withdrawn definition is deployed again.
            spec.taskTemplate.forceUpdate = (existing.spec.taskTemplate.forceUpdate ?? 0) &+ 1
        }

        /// Whether the service has a port now that is in the way of this one, and gives it up.
        func frees(_ port: PortConfig) -> Bool { existing?.blocks(port) == true && !spec.blocks(port) }

        /// Whether the service cannot run beside one that is pruned: it gets its port or its data, or is the same program under another
        /// name, with the ports or the room of a node.
        func needsPlace(of old: Service) -> Bool {
            let gained = spec.writtenPlaces.filter { existing?.spec.writtenPlaces.contains($0) != true }
            let isRenamed = existing == nil && spec.pinnedImage.repository == old.spec.pinnedImage.repository
            return (spec.endpointSpec?.ports ?? []).contains(where: old.blocks)
                || gained.contains(where: old.spec.writtenPlaces.contains)
                || isRenamed && (old.spec.isOnHostNetwork || old.spec.taskTemplate.resources?.reservations != nil)
        }

        /// For one of `portHandovers`: `service shop_web gives up port 8080`.
        package var handoverText: String {
            let ports = (existing?.spec.endpointSpec?.ports ?? []).filter(frees)
            let numbers = ports.compactMap(\.publishedPort).map { "\($0)" }.joined(separator: ", ")
            return "service \(spec.name ?? "") releases \(ports.count == 1 ? "port" : "ports") \(numbers)"
        }
    }

    /// To create.
    package var networks: [StackNetwork] = []
    /// To create.
    package var files: [StackFile] = []
    /// In the order in which they are written.
    package var services: [ServiceChange] = []
    package var unchanged: [Service] = []
    /// Services of the stack that its files no longer have.
    package var leftOver: [Service] = []
    /// Secrets and configs whose content nobody needs any more.
    package var outdatedFiles: [(kind: FileKind, file: StoredFile)] = []
    /// Differences to the files that stay.
    package var warnings: [String] = []

    package var isEmpty: Bool { networks.isEmpty && files.isEmpty && services.isEmpty && outdatedFiles.isEmpty }

    /// Unchanged services whose tasks do not all run, or whose update has not ended: an earlier deployment has failed, or nobody has waited
    /// for it.
    package var unfinished: [Service] {
        unchanged.filter { service in
            // Init services and jobs that wait for their first run have nothing to do now.
            service.reasonToWait == nil
                && (service.lacksTasks || service.isPaused || service.updateStatus?.state == "updating")
        }
    }

    /// - Parameters:
    ///   - built: the names of the images that the deployment has built.
    ///   - restartsDependents: false for a stored release, which has these restarts among its `reruns`.
    ///   - restoring: see `ReleaseSpec.restored`.
    ///   - resolvesImages: whether the cluster is to look up the image of a service again.
    /// - Throws: `Failure` where something is missing or cannot be changed.
    package init(
        _ stack: Stack, from state: StackState, built: Set<String> = [], restartsDependents: Bool = true,
        restoring: Set<String> = [], resolvesImages: (StackService) -> Bool = { _ in false }
    ) throws {
        let (objects, byName) = (ObjectNames(state), state.services.byName)
        for network in stack.networks {
            try Self.at(stack.place(of: "network", network.name)) { try add(network, of: stack.name, state) }
        }
        for file in stack.files {
            try Self.at(stack.place(of: file.kind.rawValue, file.spec.name)) { try add(file, objects) }
        }
        let present = state.services(of: stack.name)
        var ports = StackPorts(stack, state)
        for service in StackPorts.ordered(stack, state) {
            let existing = byName[service.name]
            let resolvesImage = resolvesImages(service)
            // Without a digest, a new build changes nothing in the spec.
            let restarts =
                resolvesImage && service.spec.namesImage(among: built) && existing?.spec.pinnedImage.digest == nil
            let follows = (service.restartsWith ?? []).contains { key in
                restartsDependents && services.contains { $0.service.key == key && $0.replacesTasks(built: built) }
            }
            let isForced = restarts || follows || state.failed.contains(existing?.id ?? "")
            try Self.at(service.place) {
                try add(service, existing, objects, &ports, resolvesImage: resolvesImage, isForced: isForced)
            }
        }
        for index in services.indices where restoring.contains(services[index].service.name) {
            services[index].restore()
        }
        StackPorts.addHandovers(to: &services)
        let names = Set(stack.services.compactMap(\.spec.name))
        leftOver = present.filter { !names.contains($0.name ?? "") && !$0.spec.isOneTimeCommand }
        var later = state
        let changed = Set(services.compactMap(\.existing?.id))
        // A rollback would return to what runs now.
        for index in later.services.indices where changed.contains(later.services[index].id) {
            later.services[index].previousSpec = later.services[index].spec
        }
        outdatedFiles = later.outdatedFiles(of: stack)
    }

    /// A copy of the changes that does not count these services as left over.
    package func sparing(_ names: [String]) -> StackChanges {
        var changes = self
        changes.leftOver.removeAll { names.contains($0.name ?? "") }
        return changes
    }

    /// Puts the file and the line before the message of a failure.
    private static func at(_ place: Place?, _ body: () throws -> Void) throws {
        do { try body() } catch var failure as Failure {
            if let place { failure.message = "\(place): \(failure.message)" }
            throw failure
        }
    }

    private mutating func add(_ network: StackNetwork, of stack: String, _ state: StackState) throws {
        // Each node has it.
        if network.isExternal, NetworkAttachmentConfig.predefined.contains(network.name) { return }
        guard let present = state.networks.first(where: { $0.networkName == network.name }) else {
            guard !network.isExternal else {
                throw Failure(
                    "the network \(network.name) is marked as external, but it does not exist or "
                        + "you lack permission to read it",
                    hint:
                        "If it exists, ask an administrator to run "
                        + "'clusterctl stack configure \(stack) --network \(network.name)'. "
                        + "Otherwise run 'clusterctl network create \(network.name)' to create it.")
            }
            return networks.append(network)
        }
        guard !network.isExternal else { return }
        let subnets = Set((present.ipam.config ?? []).compactMap(\.subnet))
        let wanted = (network.ipam?.config ?? []).compactMap(\.subnet)
        let hasSubnets = wanted.allSatisfy { subnets.contains(IPv6Prefix($0)?.description ?? $0) }
        let hasIPv6 = network.hasIPv6 || wanted.contains { IPv6Prefix($0) != nil }
        let isSame =
            present.isInternal == network.isInternal && present.attachable == network.isAttachable
            && network.options.allSatisfy { present.options[$0.key] == $0.value }
            && present.isEncrypted == Network.isEncrypted(network.options)
            && present.enableIPv6 == hasIPv6 && hasSubnets
        if !isSame {
            warnings.append(
                "the network \(network.name) keeps its settings, which differ from the files. Networks cannot be changed: "
                    + "remove the stack first")
        }
    }

    private mutating func add(_ file: StackFile, _ objects: ObjectNames) throws {
        let kind = FileKind(file.kind)
        if file.isExternal {
            _ = try objects.files(kind).find(file.spec.name)
            return
        }
        guard let present = objects.files(kind).named(file.spec.name) else {
            return files.append(file)
        }
        guard file.hasOwnName,
            present.spec.labels?[Label.fileDigest.name] != file.spec.labels?[Label.fileDigest.name]
        else { return }
        throw Failure(
            "the \(kind.rawValue) \(file.spec.name) exists with other content, or was made by another program",
            hint: "Leave out its 'name', so that each content has a name of its own, or change the name.")
    }

    private mutating func add(
        _ service: StackService, _ existing: Service?, _ objects: ObjectNames, _ ports: inout StackPorts,
        resolvesImage: Bool, isForced: Bool
    ) throws {
        var spec = objects.naming(service.spec)
        guard let existing else {
            try ports.publish(service.portRanges, in: &spec)
            return services.append(ServiceChange(service: service, existing: nil, spec: spec, differences: []))
        }
        let name = existing.name ?? ""
        // Managers give it the mode of its main service.
        if spec.group != nil { spec.mode = existing.spec.mode }
        guard existing.spec.labels?[Stack.nameLabel] == spec.labels?[Stack.nameLabel] else {
            throw Failure("the service \(name) exists and does not belong to this stack")
        }
        guard existing.modeText == Service(id: "", createdAt: .zero, spec: spec).modeText else {
            throw Failure(
                "\(name) is \(existing.modeText), which cannot be changed",
                hint: "Run 'clusterctl service rm \(name)' and deploy again.")
        }
        spec = spec.keepingScale(of: existing.spec)
        let label = Label.replicas.name
        if let written = existing.spec.labels?[label], written == spec.labels?[label],
            let replicas = existing.spec.mode?.replicated, replicas != spec.mode?.replicated
        {
            warnings.append(
                "\(name) keeps its \(replicas.replicas ?? 1) replicas. The files still say \(written), as when it was scaled"
            )
            spec.mode?.replicated = replicas
        }
        try ports.publish(service.portRanges, in: &spec)
        let image = Stack.imageLabel
        // An image that somebody has set by hand since is another one than the files name.
        if let written = spec.labels?[image], existing.spec.labels?[image] == written, !resolvesImage,
            let pinned = existing.spec.taskTemplate.containerSpec?.image,
            PinnedImage(pinned).isSame(as: spec.labels?[Label.updatedImage.name] ?? written)
        {
            spec.taskTemplate.containerSpec?.image = pinned
            spec.keepPlatforms(of: existing.spec)
        }
        spec.taskTemplate.forceUpdate = existing.spec.taskTemplate.forceUpdate
        let former = objects.naming(existing.spec)
        let differences = try SpecDifference.list(former, spec)
        if differences.isEmpty, !isForced { return unchanged.append(existing) }
        // Other clients write the same settings in another form or order, which managers may take for a change.
        if !differences.contains(where: \.replacesTasks) {
            (spec.taskTemplate, spec.endpointSpec) = (former.taskTemplate, former.endpointSpec)
        }
        if isForced { spec.taskTemplate.forceUpdate = (spec.taskTemplate.forceUpdate ?? 0) &+ 1 }
        services.append(ServiceChange(service: service, existing: existing, spec: spec, differences: differences))
    }
}

extension ServiceSpec {
    /// The volumes and folders that its containers write to.
    var writtenPlaces: [String] {
        (taskTemplate.containerSpec?.mounts ?? []).filter { $0.readOnly != true }.compactMap {
            $0.volumeName ?? $0.folder
        }
    }

    /// Keeps the platforms that `docker stack deploy` has read from the image. Removing them would replace all tasks.
    fileprivate mutating func keepPlatforms(of former: ServiceSpec) {
        guard taskTemplate.placement?.platforms == nil, former.labels?[Label.platform.name] == nil,
            let platforms = former.taskTemplate.placement?.platforms
        else { return }
        var placement = taskTemplate.placement ?? Placement()
        placement.platforms = platforms
        taskTemplate.placement = placement
    }
}

extension PinnedImage {
    /// Whether a file that names an image means this one, whatever it stands for now.
    fileprivate func isSame(as written: String) -> Bool {
        let other = PinnedImage(written)
        return familiarName == other.familiarName && (other.digest == nil || other.digest == digest)
    }
}
