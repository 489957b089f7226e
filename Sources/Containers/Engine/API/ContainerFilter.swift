import DockerAPI
import HTTP
import Images
import Overlay

/// Which containers `GET /containers/json` lists.
struct ContainerFilter {
    private static let names: Set<String> = [
        "ancestor", "before", "exited", "expose", "health", "id", "is-task", "isolation", "label", "name", "network",
        "publish", "since", "status", "volume",
    ]
    private let filters: QueryFilters
    private let names: [NamePattern]?
    private let exitCodes: Set<Int32>?
    private let exposed: Set<ContainerPort>?
    private let published: Set<ContainerPort>?
    /// Only younger than this one, only older than this one.
    private let (since, before): (ContainerRecord?, ContainerRecord?)
    /// Images that `ancestor` means.
    private var ancestors: Set<ContentDigest> = []
    /// Whether containers count that do not run.
    let includesAll: Bool

    init(_ text: String?, in node: NodeEngine) async throws {
        let filters: QueryFilters
        do { filters = try QueryFilters(text, known: Self.names) } catch { throw EngineError(error) }
        self.filters = filters
        names = filters.patterns("name")
        do {
            try filters.check(
                "status", among: ["created", "running", "paused", "restarting", "removing", "exited", "dead"])
            try filters.check("health", among: ["starting", "healthy", "unhealthy", "none"])
            try filters.check("is-task", among: ["true", "false", "1", "0"])
        } catch { throw EngineError(error) }
        exitCodes = try filters["exited"].map { words in
            Set(try words.map { if let code = Int32($0) { code } else { throw Self.invalid("exited", $0) } })
        }
        let ports = { (name: String) in
            try filters[name].map { words in Set(try words.flatMap { try ContainerPort.list($0) }) }
        }
        exposed = try ports("expose")
        published = try ports("publish")
        since = try await Self.container("since", filters, node.containers)
        before = try await Self.container("before", filters, node.containers)
        includesAll = filters["status"] != nil
        for name in filters["ancestor"] ?? [] {
            guard let base = try? await node.images.image(named: name) else { continue }
            ancestors.formUnion(await node.images.list().filter { $0.isBased(on: base) }.map(\.id))
        }
    }

    private static func invalid(_ name: String, _ value: String) -> HTTPError {
        HTTPError(.badRequest, "invalid filter '\(name)=\(value.prefix(100))'")
    }

    private static func container(
        _ name: String, _ filters: QueryFilters, _ engine: ContainerEngine
    ) async throws -> ContainerRecord? {
        guard let value = filters[name]?.last else { return nil }
        return try await engine.find(value)
    }

    func matches(_ record: ContainerRecord) -> Bool {
        let specification = record.specification
        if let since, record.createdAt <= since.createdAt { return false }
        if let before, record.createdAt >= before.createdAt { return false }
        if let exitCodes, record.isAlive || record.exit == nil || !exitCodes.contains(record.exitCode) { return false }
        return has("id") { record.id.hasPrefix($0) }
            && (names?.contains { $0.matches(record.name) || $0.matches("/" + record.name) } ?? true)
            && has("status") { $0 == record.engineState }
            && has("health") { $0 == record.health?.status.rawValue ?? "none" }
            && has("is-task") { ["true", "1"].contains($0) == !record.isStandalone }
            && has("isolation") { ["", "default"].contains($0) }
            && has("volume") { name in
                specification.mounts.contains { $0.target == name || $0.source == name || $0.volumeName == name }
            }
            && has("network") { name in
                EngineNetworkSettings.networks(of: record).contains {
                    $0.key == name || !name.isEmpty && $0.value.networkID.hasPrefix(name)
                }
            }
            && hasPorts(record)
            && (filters["ancestor"] == nil || ancestors.contains(record.image))
            && filters.matchLabels(specification.labels)
    }

    private func has(_ name: String, _ isMet: (String) -> Bool) -> Bool {
        filters[name]?.contains(where: isMet) ?? true
    }

    private func hasPorts(_ record: ContainerRecord) -> Bool {
        exposed.map { !record.filteredPorts.exposed.isDisjoint(with: $0) } ?? true
            && published.map { !record.filteredPorts.published.isDisjoint(with: $0) } ?? true
    }
}

extension ContainerRecord {
    /// The ports by which `expose` and `publish` find a container. Published ports are those of the host.
    var filteredPorts: (exposed: Set<ContainerPort>, published: Set<ContainerPort>) {
        let place = specification.network.place
        let published = Set(
            (place?.ports ?? []).map { ContainerPort(number: $0.hostPort, transport: $0.container.transport) })
        guard let options = specification.standalone?.network else {
            return (Set(place?.exposedPorts ?? []), published)
        }
        func ports(_ texts: some Sequence<String>) -> Set<ContainerPort> {
            Set(texts.flatMap { (try? ContainerPort.list($0)) ?? [] })
        }
        return (
            ports(options.portBindings.keys).union(ports(options.exposedPorts)).union(place?.exposedPorts ?? []),
            published
        )
    }
}

extension Image {
    /// Whether it is that image, or continues its layers and its history.
    fileprivate func isBased(on base: Image) -> Bool {
        let (steps, baseSteps) = (configuration.history ?? [], base.configuration.history ?? [])
        return id == base.id
            || layers.starts(with: base.layers) && steps.count > baseSteps.count
                && zip(steps, baseSteps).allSatisfy { $0.created == $1.created && $0.createdBy == $1.createdBy }
    }
}
