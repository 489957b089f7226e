public import Access
import DockerAPI
public import HTTP
public import Model
import Platform

/// The Engine API's routes for volumes of this node.
public struct VolumeRoutes: Sendable {
    /// Returns further elements of `GET /volumes`.
    public typealias Others = @Sendable (HTTPRequest) async throws -> [any Encodable & Sendable]

    private static let filters: Set<String> = ["dangling", "driver", "label", "name"]
    private static let pruneFilters: Set<String> = ["all", "label", "label!"]
    private static let notOfNode = EngineError(.unsupported, "only the managers of a cluster have cluster volumes")

    let node: NodeEngine
    private let policy: @Sendable (HTTPRequest) -> AccessPolicy?
    private let others: Others
    private var engine: ContainerEngine { node.containers }
    private var volumes: VolumeStore { node.containers.volumes }

    /// - Parameters:
    ///   - policy: finds the policy of a request's token; nil for a caller without one.
    ///   - others: finds the cluster volumes for a list.
    public init(
        node: NodeEngine, policy: @escaping @Sendable (HTTPRequest) -> AccessPolicy?,
        others: @escaping Others = { _ in [] }
    ) {
        (self.node, self.policy, self.others) = (node, policy, others)
    }

    /// Adds `/volumes` to the API.
    public func register(in routes: inout APIRoutes) {
        routes.node.get("/volumes", .read(.volume, .byLabels)) { try await list($0) }
        routes.node.change(.post, "/volumes/create", .write(.volume, .all, reach: .possible).auditingName) {
            try await create($0)
        }
        routes.node.change(.post, "/volumes/prune", .write(.volume, .all, reach: .never)) { try await prune($0) }
        // The daemon forwards it to the leader.
        routes.node.on(.put, "/volumes/{name}", .write(.volume, .all, reach: .never)) { _ in throw Self.notOfNode }
        routes.node.get("/volumes/{name...}", .read(.volume, .byLabels)) { try await inspect($0) }
        routes.node.change(.delete, "/volumes/{name...}", .write(.volume, .byLabels, reach: .never)) {
            try await remove($0)
        }
    }

    /// Whether the caller has the access to a volume with these labels.
    private func allows(_ access: AccessPolicy.Access, _ labels: [String: String]?, _ request: HTTPRequest) -> Bool {
        policy(request)?.allows(access, .volume, labels: labels) ?? true
    }

    private func remove(_ request: HTTPRequest) async throws -> HTTPResponse {
        let (name, force) = (try request.capture("name"), request.query.flag("force"))
        let labels = volumes.volume(name)?.labels
        if allows(.write, labels, request) {
            // Containers come first, because their message names them.
            if labels != nil, engine.containerVolumes.users(of: name).isEmpty {
                try engine.containerVolumes.needs.checkRemoval(of: name)
            }
            try await engine.containerVolumes.remove(name, force: force)
        } else if allows(.read, labels, request) {
            throw HTTPError(
                .forbidden,
                "Permission denied: the token lacks write permission on volume \(name.prefix(200)) with its labels")
        } else if !force {
            throw VolumeStore.missing(name)
        }
        return HTTPResponse(.noContent)
    }

    private func list(_ request: HTTPRequest) async throws -> HTTPResponse {
        let filters = try QueryFilters(request, known: Self.filters)
        let isDangling = try filters.truth("dangling")
        let names = filters.patterns("name")
        var found: [EngineVolume] = []
        for volume in try await all() where allows(.read, volume.labels, request) {
            guard filters["driver"]?.contains(volume.driver) ?? true,
                names?.contains(where: { $0.matches(volume.name) }) ?? true, filters.matchLabels(volume.labels)
            else { continue }
            if let isDangling, isUnused(volume.name) != isDangling { continue }
            found.append(volume)
        }
        return try .json(EngineVolumeList(volumes: found + (try await others(request))))
    }

    /// Whether neither a container nor a service needs the volume.
    private func isUnused(_ name: String) -> Bool {
        engine.containerVolumes.users(of: name).isEmpty
            && volumes.volume(name).map(engine.containerVolumes.needs.protects) != true
    }

    /// Volumes made here, and those that plugins know besides.
    private func all() async throws -> [EngineVolume] {
        let made = volumes.all
        var found = made.map { EngineVolume($0, mountpoint: mountpoint(of: $0)) }
        let names = Set(made.map(\.name))
        for plugin in await volumes.plugins.all() {
            for volume in (try? await plugin.volumes()) ?? [] {
                if names.contains(volume.name) {
                    for place in found.indices
                    where found[place].name == volume.name && found[place].driver == plugin.name {
                        found[place].mountpoint = volume.mountpoint ?? ""
                    }
                } else {
                    found.append(Self.shown(volume, plugin))
                }
            }
        }
        return found
    }

    private static func shown(_ volume: VolumePlugin.KnownVolume, _ plugin: VolumePlugin) -> EngineVolume {
        var known = Volume(name: volume.name)
        known.driver = plugin.name
        var result = EngineVolume(known, mountpoint: volume.mountpoint ?? "")
        result.createdAt = nil
        return result
    }

    private func create(_ request: HTTPRequest) async throws -> HTTPResponse {
        let body = try await request.decodeIfPresent(VolumeRequest.self)
        guard body?.clusterSpecification == nil else { throw Self.notOfNode }
        var volume = Volume(name: body?.name ?? "")
        volume.driver = body?.driver ?? ""
        volume.options = body?.options ?? [:]
        volume.labels = body?.labels ?? [:]
        if let mistake = BackupLabel.mistake(inVolumeLabels: volume.labels) { throw EngineError(.invalid, mistake) }
        var outline = ContainerOutline()
        outline.mounts = [
            .volume(volume.name, hasDriverOptions: !volume.options.isEmpty && volume.driver != VolumeSettings.driver)
        ]
        try ReachLimit(request).check(outline.reach)
        if volume.name.isEmpty {
            volume.name = Identifier.randomHex(bytes: 32)
            volume.labels[Volume.anonymousLabel] = ""
        }
        return try .json(await shown(try await engine.containerVolumes.create(volume)), status: .created)
    }

    private func mountpoint(of volume: Volume) -> String {
        volume.isLocal ? volumes.local.data(volume.name) : volumes.folder(of: volume) ?? ""
    }

    private func shown(_ volume: Volume) async -> EngineVolume {
        if volume.isLocal || volumes.driver(of: volume) != nil {
            return EngineVolume(volume, mountpoint: mountpoint(of: volume))
        }
        let plugin = try? await volumes.plugins.plugin(volume.driver)
        let known = try? await plugin?.volume(volume.name)
        var result = EngineVolume(volume, mountpoint: known?.mountpoint ?? "")
        if let plugin { result.scope = await plugin.scope() }
        return result
    }

    private func inspect(_ request: HTTPRequest) async throws -> HTTPResponse {
        let name = try request.capture("name")
        let made = volumes.volume(name)
        guard allows(.read, made?.labels, request) else { throw VolumeStore.missing(name) }
        if let made { return try .json(await shown(made)) }
        for plugin in await volumes.plugins.all() {
            if let known = try? await plugin.volume(name) { return try .json(Self.shown(known, plugin)) }
        }
        throw VolumeStore.missing(name)
    }

    /// Removes volumes that no container or service needs: since API 1.42 only anonymous ones, unless `all` is asked for. Those that
    /// pass to the next task of a stack go only with that filter.
    private func prune(_ request: HTTPRequest) async throws -> HTTPResponse {
        let filters = try QueryFilters(request, known: Self.pruneFilters)
        let isNew = ContainerRoutes.isVersion(request.captures["version"], atLeast: 42)
        let asksForAll = try filters.truth("all")
        let takesAll = asksForAll ?? !isNew
        if takesAll, case .unknown = engine.containerVolumes.needs {
            throw HTTPError(
                .serviceUnavailable,
                "no manager has reported to this node which volumes the services need, so none was removed. "
                    + "Try again when it is connected to one, or remove volumes by their names")
        }
        var result = EnginePruned<String>(key: "VolumesDeleted")
        for volume in volumes.all where volume.isLocal && (takesAll || volume.isAnonymous) {
            guard filters.matchLabels(volume.labels), !filters.excludeLabels(volume.labels),
                volume.owner == nil || asksForAll == true, isUnused(volume.name)
            else { continue }
            let size = await volumes.size(volume) ?? 0
            do {
                try await engine.containerVolumes.remove(volume.name)
            } catch let error as EngineError where error.code == .conflict || error.code == .notFound {
                // A container has taken it meanwhile, or somebody else was faster.
                continue
            }
            result.deleted.append(volume.name)
            result.reclaimed += size
        }
        return try .json(result)
    }
}

struct EngineVolumeList: Encodable {
    var volumes: [any Encodable]

    enum CodingKeys: String, CodingKey {
        case volumes = "Volumes"
        case warnings = "Warnings"
    }

    func encode(to encoder: any Encoder) throws {
        var members = encoder.container(keyedBy: CodingKeys.self)
        var list = members.nestedUnkeyedContainer(forKey: .volumes)
        for volume in volumes { try list.encode(volume) }
        try members.encode([String](), forKey: .warnings)
    }
}
