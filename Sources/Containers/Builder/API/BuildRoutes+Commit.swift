import DockerAPI
import Engine
import HTTP
import Images
import Platform

/// `POST /commit`, which makes an image of a container.
extension BuildRoutes {
    func commit(_ request: HTTPRequest) async throws -> HTTPResponse {
        let query = request.query
        let record = try await node.containers.find(query["container"] ?? "")
        var names: [ImageReference] = []
        if let repository = query["repo"], !repository.isEmpty {
            let tag = query["tag"] ?? ""
            names = [try ImageReference(tag.isEmpty ? repository : "\(repository):\(tag)").withDefaultTag]
        }
        let body = try await request.decodeIfPresent(ImageConfiguration.Execution?.self) ?? nil
        let base = try await node.images.image(named: record.image.description)
        var image = base.configuration
        image.execution = try Self.execution(of: record, base.configuration.execution, body)
        image.execution = try ConfigurationChanges.apply(query.values(of: "changes"), to: image)
        if let author = query["author"], !author.isEmpty { image.author = author }
        let pauses = query.flag("pause", default: true) ? try await node.containers.pauseIfRunning(record.id) : false
        let made: Image
        do {
            made = try await store(image, record, base, comment: query["comment"], as: names)
            if pauses { try? await node.containers.unpause(record.id) }
        } catch {
            if pauses { try? await node.containers.unpause(record.id) }
            throw error
        }
        node.tell("commit", made)
        await node.containers.tell("commit", record.id, ["comment": query["comment"] ?? "", "imageID": "\(made.id)"])
        return try .json(["Id": made.id.description], status: .created)
    }

    /// Makes a layer of what the container has written, and an image with it.
    private func store(
        _ configuration: ImageConfiguration, _ record: ContainerRecord, _ base: Image, comment: String?,
        as names: [ImageReference]
    ) async throws -> Image {
        let (content, limit, upper) = (
            node.images.content, node.images.uploadLimit, node.containers.fileSystem(of: record.id).upper
        )
        return try await node.images.receiving {
            var layers = try await node.images.stepLayers(of: base)
            let lower = try await node.images.mountable(layers)
            let layer = try await runOnThread(named: "commit") {
                let folder = try StepFolder(in: builder.scratchDirectory)
                try ThreadIsolation.unshareMounts()
                let root = TemporaryRoot(lower, in: folder.path)
                try root.mount()
                let stubs = try MountStubs([], in: root.path)
                return try content.storeLayer(
                    upper, over: lower, stubs: stubs.missing, limit: limit, subject: "the container's layer")
            }
            if let layer { layers.append(layer) }
            var image = configuration
            let created = node.time.wall.description
            image.created = created
            image.rootFileSystem.diffIDs = layers.map(\.diffID)
            var entry = ImageConfiguration.History(
                createdBy: record.arguments.joined(separator: " "), comment: comment,
                emptyLayer: layer == nil ? true : nil)
            entry.created = created
            image.history = (image.history ?? []) + [entry]
            return try await node.images.make(image, layers: layers.map(\.blob), as: names)
        }
    }

    /// The container's configuration, overridden by the fields of the request.
    private static func execution(
        of record: ContainerRecord, _ image: ImageConfiguration.Execution?, _ requested: ImageConfiguration.Execution?
    ) throws -> ImageConfiguration.Execution {
        var result = try record.specification.execution(over: image)
        guard let requested else { return result }
        if let user = requested.user, !user.isEmpty { result.user = user }
        if let path = requested.workingDirectory, !path.isEmpty { result.workingDirectory = path }
        if let command = requested.command { result.command = command }
        if let entrypoint = requested.entrypoint { result.entrypoint = entrypoint }
        if let signal = requested.stopSignal, !signal.isEmpty { result.stopSignal = signal }
        if let check = requested.healthCheck { result.healthCheck = check }
        if let ports = requested.exposedPorts {
            result.exposedPorts = (result.exposedPorts ?? [:]).merging(ports) { $1 }
        }
        if let volumes = requested.volumes { result.volumes = (result.volumes ?? [:]).merging(volumes) { $1 } }
        if let labels = requested.labels { result.labels = (result.labels ?? [:]).merging(labels) { $1 } }
        if let settings = requested.environment {
            let names = Set(settings.map(ProcessEnvironment.name))
            let others = (result.environment ?? []).filter { !names.contains(ProcessEnvironment.name($0)) }
            result.environment = others + settings
        }
        return result
    }
}
