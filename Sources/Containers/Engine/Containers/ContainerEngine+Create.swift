import Access
import DockerAPI
import Images
import Platform

extension ContainerEngine {
    /// Creates a container: mounts its root and writes its bundle. Nothing runs yet.
    public func create(_ specification: ContainerSpecification) async throws -> ContainerRecord {
        try await create(specification, within: .unlimited)
    }

    /// Creates a container for a caller of the API, who may be kept from reaching the node.
    func create(_ specification: ContainerSpecification, within limit: ReachLimit) async throws -> ContainerRecord {
        try await checkDevices(of: specification)
        let (record, image) = try await enroll(try await findingMountedImages(of: specification), within: limit)
        let id = record.id
        do {
            try await checkPreviousData(of: record, image: image)
            let specification = try self.record(id).specification
            try await checkBindSources(of: specification, createsMissing: false)
            try await checkCopyTargets(of: specification)
            try await containerVolumes.create(for: specification)
            let bundle = try await bundle(specification, image)
            // The network of a standalone container is known only at its start, and so are the paths of plugins' volumes.
            let withFiles =
                specification.standalone == nil
                && !specification.mounts.contains { $0.type == "volume" && $0.volume?.path == nil }
            try await runOnThread(named: "bundle") {
                try Phase.mount.measure { try bundle.prepare(withFiles: withFiles) }
            }
            await compareAnonymousVolumes(of: try self.record(id))
            try await containerVolumes.fill(for: specification, areMounted: false)
        } catch {
            await undoCreation(of: record.specification)
            throw error
        }
        tell("create", id)
        return record
    }

    /// Takes the ID, the name and the image of a new container.
    private func enroll(_ specification: ContainerSpecification, within limit: ReachLimit) async throws -> (
        ContainerRecord, Image
    ) {
        let id = specification.id
        guard id.utf8.count == 64, id.utf8.allSatisfy(\.isLowercaseHexDigit) else {
            throw EngineError(.invalid, "\"\(id.prefix(80))\" is not a container ID")
        }
        let image = try await claimImage(specification.image)
        defer { imageUses.leave(image.id.description) }
        guard table[id] == nil else { throw EngineError(.conflict, "container \(id) already exists") }
        try refuseTaken(specification.name)
        var specification = try planMounts(
            of: settled(isolating(specification, ofToken: limit.isolation)), image.configuration)
        // No suspension lies between finding the other containers and this check.
        try limit.check(reach(of: specification, within: limit))
        if specification.standalone == nil {
            let exposed = (image.configuration.execution?.exposedPorts ?? [:]).keys
            specification.network.place?.exposedPorts = exposed.flatMap { (try? ContainerPort.list($0)) ?? [] }.sorted()
        }
        specification.resourceLimits = ResourceLimits.of(new: specification, defaults: configuration.defaultLimits)
        specification.labels.merge(image.configuration.execution?.labels ?? [:]) { own, _ in own }
        var record = ContainerRecord(
            specification: specification, image: image.id,
            arguments: try RuntimeConfigurationBuilder.arguments(specification, image.configuration.execution),
            stopSignal: try RuntimeConfigurationBuilder.stopSignal(specification, image.configuration.execution),
            createdAt: time.wall)
        record.healthCheck = try healthCheck(of: specification, image.configuration.execution)
        try record.prepareLog(imageEnvironment: image.configuration.execution?.environment ?? [])
        try table.insert(record)
        containerVolumes.register(specification)
        containerVolumes.reportUse(by: specification)
        return (record, image)
    }

    /// Removes what a failed creation has made.
    private func undoCreation(of specification: ContainerSpecification) async {
        let id = specification.id
        send(.removalBegan, to: id)
        do { try await clear(id) } catch {
            log.warning("cannot remove files of a container", ["container": id, "error": "\(error)"])
        }
        await containerVolumes.forget(specification, removesAnonymous: true)
        table.remove(id)
        containerVolumes.reportUse(by: specification)
    }

    func bundle(
        _ specification: ContainerSpecification, _ image: Image, linkVariables: [String] = []
    ) async throws -> ContainerBundle {
        var surroundings = surroundings(of: specification)
        surroundings.linkVariables = linkVariables
        return try ContainerBundle(
            specification: specification, image: image.configuration,
            layers: try await images.mountableLayers(of: image),
            paths: paths(specification.id), cgroupPath: cgroupPath(specification.id, specification.options),
            surroundings: surroundings, runtime: runtimes.wanted(by: specification))
    }
}
