import Images
import Platform

/// Links of containers on the default network (`--link`). Elsewhere a link is only a name: see `LocalNetworks.linkedNames`.
extension ContainerEngine {
    /// Refuses links to containers that do not exist.
    func checkLinks(of specification: ContainerSpecification) throws(EngineError) {
        for link in Self.links(of: specification) where (try? find(link.container)) == nil {
            let name = link.container.prefix(200)
            // By "not found" the docker command would understand the image, and pull it.
            throw EngineError(.invalid, "could not get container for \(name): No such container: \(name)")
        }
    }

    /// Variables about linked containers for a container that is about to start.
    ///
    /// - Throws: `EngineError.conflict` where one of them does not run.
    func linkVariables(of record: ContainerRecord) async throws -> [String] {
        var result: [String] = []
        for link in Self.links(of: record.specification) {
            let other = try find(link.container)
            let place = other.specification.network.place
            guard other.isAlive,
                let endpoint = place?.endpoints.first(where: { $0.networkName == LocalNetwork.defaultName })
            else {
                throw EngineError(
                    .conflict,
                    "Cannot link to a non running container: /\(other.name) AS /\(record.name)/\(link.alias)")
            }
            let image = try? await images.image(named: other.image.description)
            let configuration = EngineContainerConfiguration(other.specification, image?.configuration.execution)
            result += link.variables(
                for: record.name, address: endpoint.address.address, ports: place?.exposedPorts ?? [],
                environment: configuration.environment)
        }
        return result
    }

    /// Removes a link. Its name stops resolving at once, and its variables go with the next start.
    func removeLink(_ alias: String, of id: String) async throws {
        _ = try await enterNetworkChange(of: id)
        defer { networkChanges.leave(id) }
        var record = try record(id)
        guard var options = record.specification.standalone?.network,
            let place = options.links.firstIndex(where: { ContainerLink($0).alias == alias })
        else { throw EngineError(.notFound, "container \(record.name) has no link \(alias.prefix(200))") }
        options.links.remove(at: place)
        record.specification.standalone?.network = options
        try await change(record, options.endpoints)
    }

    private static func links(of specification: ContainerSpecification) -> [ContainerLink] {
        guard let standalone = specification.standalone, standalone.networkMode == LocalNetwork.defaultName else {
            return []
        }
        return (standalone.network?.links ?? []).map { ContainerLink($0) }
    }
}
