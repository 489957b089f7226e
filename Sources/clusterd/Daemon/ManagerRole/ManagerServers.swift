import Agent
import Discovery
import Engine
import HTTP
import Manager
import Planning
import Platform
import Registry
import Store
import Volumes

/// HTTP handlers of a manager for other nodes, and of the leader for the cluster's state.
struct ManagerServers: Sendable {
    /// Connections of all nodes for the catalog and the discovery API: each has one at least.
    private static let discoveryConnections = 65_536

    /// The cluster's half of the Engine API.
    let router: Router
    /// For commands about containers of other nodes, while this manager leads.
    let nodes: NodeConnections
    /// Answers nodes that lack an image.
    let images: HTTPServer
    /// Answers nodes about the catalog, and in the place of their discovery ports.
    let discovery: HTTPServer
    /// Answers restic on workers that may only add backups.
    let backups: HTTPServer

    init(_ manager: Manager, store: Store, ownID: String, _ environment: MembershipEnvironment) {
        let loop = environment.loops.cluster
        nodes = NodeConnections(loop: loop) { try await manager.callContainers(ofNode: $0) }
        let own =
            environment.configuration.sharesImages
            ? DistributionRoutes(images: environment.agent.engine.images) : nil
        let relay = ImageRelay(manager: manager, own: own, ownID: ownID, time: loop.time) { [nodes] in
            nodes.client(of: $0, name: $0)
        }
        let registry = RepositoryRoutes(ClusterRepositories(images: environment.images) { (store, false, ownID) })
        images = HTTPServer(loop: loop) { request in
            if let response = try await registry.respond(toManager: request) { return response }
            return try await relay.respond(to: request)
        }
        backups = HTTPServer(loop: loop) { [gateway = environment.volumes?.gateway] request in
            guard let gateway, let (repository, access) = store.snapshot.backupAccess(of: request.peer.nodeID ?? "")
            else {
                throw HTTPError(.forbidden, "this node has no backup to make or to restore")
            }
            return try await gateway.respond(to: request, in: repository, with: access)
        }
        var limits = HTTPLimits()
        limits.connections = Self.discoveryConnections
        discovery = HTTPServer(
            loop: loop, limits: limits, render: { DiscoveryAPI.failure($0, knowsLeader: false) },
            handler: DiscoveryHost(
                node: environment.discovery, manager: manager, store: store,
                feed: CatalogFeed(environment.discovery.catalog, loop: loop) { store.revision }
            ).respond)
        var router = manager.router(nodeClient: nodes.client, planWithImage: environment.planWithImage)
        TaskContainerCalls(manager: manager, connections: nodes)
            .register(EngineAPIRoutes.containerRoutes(of: environment.agent.engine), in: &router)
        self.router = router
    }
}
