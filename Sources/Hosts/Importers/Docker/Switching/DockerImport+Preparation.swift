import APIClient
import HTTP
import Model
import Platform

/// The work that is done while Docker still runs the application. All of it can be repeated.
extension DockerImport {
    /// The name of the container with which a node tries settings. It never runs.
    private static let trialName = "martlet-import-trial"
    /// An early copy that takes longer is repeated once, so that less is left for the last one.
    private static let longCopy = Duration.seconds(10)

    /// Creates everything but services and containers, and checks that those could run.
    func prepare(_ application: Application, _ inventory: Inventory) async throws {
        if !application.services.isEmpty { try await copyNodeLabels(inventory) }
        for (name, request) in application.networks {
            try await (name.map { try host($0).martlet.engine } ?? cluster).call(
                .post, ["networks", "create"], json: request)
        }
        for var file in application.files {
            if let (name, path) = file.source {
                let purpose = "read the secret \(file.spec.name); create it with 'clusterctl secret create'"
                file.spec.data = Base64Bytes(try await host(name).docker.shell.run(purpose, #"cat "$1""#, [path]))
            }
            try await cluster.call(.post, [file.kind.plural, "create"], json: file.spec)
        }
        for (name, request) in application.volumes {
            let isCopied = application.journal.volumes.contains {
                $0.host == name && $0.newName == request.string("Name")
            }
            try await host(name).martlet.engine.call(
                .post, ["volumes", "create"], json: isCopied ? request.removing("DriverOpts") : request)
        }
        for image in application.images { try await load(image) }
        for container in application.containers { try await rehearse(container) }
        guard !application.services.isEmpty else { return }
        let deployment = Deployment(
            removals: [], networks: [], secrets: [], configs: [],
            services: try await specs(of: application).map(\.owningVolumes))
        let plans = try await cluster.fetch(
            [String: ServicePlan].self, ["cluster", "services", "plans"], method: .post, json: deployment)
        if let step = plans.sorted(by: { $0.key < $1.key }).flatMap(\.value.steps).first(where: application.isStuck) {
            throw Failure("\(step.task) would not start in the cluster: \(step.reason ?? "no node can run it")")
        }
    }

    /// Copies volumes that are still in use.
    func copyEarly(_ volumes: [VolumeCopy], _ direction: VolumeCopy.Direction) async throws {
        for volume in volumes {
            let (pair, start) = (try host(volume.host), clock.monotonic)
            say("  copying \(volume)")
            try await volume.checkRoom(direction, on: pair)
            try await volume.copy(direction, on: pair, isLast: false)
            if clock.monotonic - start > Self.longCopy { try await volume.copy(direction, on: pair, isLast: false) }
        }
    }

    /// The specs of the services, with the cluster's IDs of secrets and configs and its digests of images.
    func specs(of application: Application) async throws -> [ServiceSpec] {
        let stored = [try await StoredFiles.load(.secret, cluster), try await StoredFiles.load(.config, cluster)]
        var specs: [ServiceSpec] = []
        for service in application.services {
            var spec = service.spec
            guard var container = spec.taskTemplate.containerSpec else { continue }
            for files in stored {
                let references = try files.kind.references(container).map { reference in
                    let file = try files.find(reference.name ?? "")
                    return files.kind.reference(file.id, file.spec.name, reference.file)
                }
                files.kind.set(references, in: &container)
            }
            if let image = application.images.first(where: { $0.id == service.imageID }) {
                let id = try await loadedID(of: image.id, on: host(image.host)) ?? image.id
                let digest = try await cluster.digest(ofNewImage: id, clock: clock)
                container.image = PinnedImage(name: PinnedImage(container.image).name, digest: digest).description
            }
            spec.taskTemplate.containerSpec = container
            specs.append(spec)
        }
        return specs
    }

    /// The request for a container. It keeps the name of its image unless that name means another image on the node.
    func request(for container: Application.Container) async throws -> JSONValue {
        let pair = try host(container.state.host)
        let id = try await loadedID(of: container.imageID, on: pair) ?? container.imageID
        let named = try await pair.martlet.engine.find("images", container.request.string("Image"), "json")
        return named?.string("Id") == id ? container.request : container.request.setting("Image", .string(id))
    }

    private func rehearse(_ container: Application.Container) async throws {
        let engine = try host(container.state.host).martlet.engine
        let trial = ContainerRequest.trial(of: try await request(for: container))
        let remove = {
            try await engine.open(.delete, ["containers", Self.trialName], query: [("v", "1")], accepting: [404])
        }
        _ = try await remove().body.collect(upTo: EngineClient.answerLimit)
        do {
            try await engine.call(.post, ["containers", "create"], query: [("name", Self.trialName)], json: trial)
        } catch let error as EngineError {
            throw Failure("the cluster refuses the container \(container.state.name): \(error.plainMessage)")
        }
        _ = try await remove()
    }

    /// Adds the labels that constraints may name. A label that a node already has keeps its value.
    private func copyNodeLabels(_ inventory: Inventory) async throws {
        for names in hosts.map(\.names) {
            let labels = inventory.swarm.nodes.first { $0.string("ID") == names.dockerID }?.labels("Spec.Labels") ?? [:]
            guard !labels.isEmpty else { continue }
            try await cluster.changeNode(names.nodeID) { $0.labels = labels.merging($0.labels ?? [:]) { $1 } }
        }
    }

    /// The node's ID for an image of Docker; nil if the node does not have it.
    ///
    /// With containerd's image store, Docker's ID is the digest of a manifest. The image is then found by a tag that `load` adds.
    private func loadedID(of id: String, on pair: HostPair) async throws -> String? {
        if let image = try await pair.martlet.engine.find("images", id, "json") { return image.string("Id") }
        return try await pair.martlet.engine.find("images", Self.alias(of: id), "json")?.string("Id")
    }

    private static func alias(of id: String) -> String { "imported.invalid/docker:\(id.suffix(64))" }

    private func load(_ image: Application.Image) async throws {
        let (source, pair) = (try host(image.source), try host(image.host))
        let engine = pair.martlet.engine
        var id = try await loadedID(of: image.id, on: pair)
        if id == nil {
            say("  copying the image \(image.tags.first ?? image.id) to \(pair.names.node)")
            let answer: [UInt8]
            if pair.names.isSameMachine, image.source == image.host, !pair.docker.shell.isLocal {
                answer = try await pair.docker.shell.run(
                    "copy an image on \(image.host)",
                    #"docker --host "unix://$1" save "$2" | clusterctl image load -q -i -"#,
                    [socket, image.id])
            } else {
                let archive = try await source.docker.engine.open(.get, ["images", image.id, "get"])
                answer = try await engine.open(
                    .post, ["images", "load"], query: [("quiet", "1")], headers: ["Content-Type": "application/x-tar"],
                    body: .stream(of: archive.body)
                ).body.collect(upTo: EngineClient.answerLimit)
            }
            let text = String(decoding: answer, as: UTF8.self)
            id = text.cut(bytes: "Loaded image ID: ").after.map { String($0.prefix("sha256:".count + 64)) }
            guard id != nil else { throw Failure("cannot copy the image \(image.id): \(text.suffix(400))") }
        }
        // A tag that the node already has may belong to one of the cluster's services.
        for tag in image.tags + (id == image.id ? [] : [Self.alias(of: image.id)])
        where try await engine.find("images", tag, "json") == nil {
            try await engine.call(.post, ["images", id ?? image.id, "tag"], query: [("repo", tag)])
        }
    }
}
