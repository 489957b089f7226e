import Access
import Agent
import Backups
import Builder
import ControlAPI
import Discovery
import Engine
import HTTP
import Manager
import Model
import NetworkPolicy
import Planning
import Platform
import Proxy
import Registry
import Stacks
import Store
import Volumes

/// Every route of a node: those about itself, those about containers, and those that the leader answers.
enum EngineAPIRoutes {
    static func routes(of node: LocalNode) -> [APIRoute] {
        let (engine, sharesImages) = (node.agent.engine, node.configuration.sharesImages)
        let cluster = node.makeForwarding()
        let networks = NetworkRoutes(node: node, cluster: cluster)
        let csi = CSIVolumeForwarding(node: node, cluster: cluster)
        let names = node.makeImageNames()
        let registries =
            sharesImages ? PushPullRoutes(node: engine, describe: names.describe) : PushPullRoutes(node: engine)
        var own = APIRoutes { routes in
            SystemRoutes(node: node).register(in: &routes)
            CallerRoutes(node: node).register(in: &routes)
            ChangeRoutes(node: node).register(in: &routes)
            SwarmRoutes(node: node).register(in: &routes)
            BackupRoutes(node: node).register(in: &routes)
            DataKeyRoutes(node: node).register(in: &routes)
            ContainerRoutes(node: engine).register(in: &routes)
            BuildRoutes(builder: node.builder).register(in: &routes)
            ImageRoutes(node: engine, parseChanges: ConfigurationChanges.parse).register(in: &routes)
            EventRoutes(events: engine.containers.events).register(in: &routes)
            VolumeRoutes(node: engine, policy: { policy(of: $0, on: node) }, others: csi.list).register(in: &routes)
            UsageRoutes(node: engine, buildCache: node.builder.cacheUsage).register(in: &routes)
            registries.register(in: &routes)
            node.images.register(in: &routes)
            networks.register(in: &routes)
            node.doctor.register(in: &routes)
            node.git.register(in: &routes)
            MissingCalls.register(in: &routes)
        }
        let createImage = RouteList(own.node.all).route(.post, "/images/create").handler
        ProjectFileRoutes(node: node, cluster: cluster, createImage: createImage).register(in: &own)
        let containers = own.container.all.map(ContainerForwarding(node: node).forwarded)
        let leader = Manager.routes.forwarded { try await cluster.respond(to: $0) }
        var routes = RouteList(own.node.all + containers + leader)
        let commands = TokenCommands(
            calls: node.discovery.calls, tokens: { node.discovery.tokens }, containers: Router(unchecked: containers),
            time: node.time)
        let start = routes.route(.post, "/exec/{exec}/start")
        routes.intercept(start.method, start.pattern) { try await commands.start($0, by: start) }
        networks.intercept(in: &routes)
        csi.intercept(in: &routes)
        if sharesImages {
            routes.intercept(.post, "/services/create") { try await names.respond(to: $0) }
            routes.intercept(.post, "/services/{id}/update") { try await names.respond(to: $0) }
            routes.intercept(.post, "/cluster/services/plan") { try await names.plan($0) }
            let releases = ReleaseImages(names: names, cluster: cluster)
            routes.intercept(.post, "/cluster/stacks/{name}/releases") { try await releases.respond(to: $0) }
        } else {
            routes.intercept(.get, "/cluster/images") { _ in
                throw HTTPError(.notImplemented, "this node runs with --share-images off. Ask another manager")
            }
        }
        for pattern in NewSettings.patterns {
            let handler = routes.route(.post, pattern).handler
            routes.intercept(.post, pattern) { request in
                try await handler(NewSettings.current.check(request) { await node.membership?.manager?.store.snapshot })
            }
        }
        networks.interceptServices(in: &routes)
        return routes.all.map(ImageGuard(node: node).guarding)
    }

    /// The policy of the token with which the gate admitted a request; nil without a token. A token that is gone allows nothing.
    private static func policy(of request: HTTPRequest, on node: LocalNode) -> AccessPolicy? {
        request.headers[AccessToken.callerField].map {
            node.discovery.tokens?.view(ofToken: $0)?.policy ?? AccessPolicy(rules: [])
        }
    }

    /// The routes about single containers, as the node that has the container answers them.
    static func containerRoutes(of engine: NodeEngine) -> [APIRoute] {
        APIRoutes { ContainerRoutes(node: engine).register(in: &$0) }.container.all
    }

    /// The whole API of a node.
    static func gate(of node: LocalNode, audit: AuditLog?) -> AccessGate {
        let (table, discovery) = (Self.table(of: routes(of: node)), node.discovery)
        return AccessGate(
            audit: audit, calls: discovery.calls, isRootOfCluster: node.configuration.apiTLS == nil,
            tokens: { discovery.tokens },
            route: { request in
                // Consul's version is no version of the Engine API: managers and clusterctl ask both here.
                guard DiscoveryAPI.serves(request.path) else { return route(of: request, in: table) }
                return AccessGate.Route(rights: DiscoveryAPI.rights(for: request)) { await discovery.respond(to: $0) }
            })
    }

    private static func table(of routes: [APIRoute]) -> RouteTable<APIRoute> {
        var table = RouteTable<APIRoute>(prefixes: APIRoute.prefixes)
        for route in routes { table.add(route.method, route.pattern, route) }
        return table
    }

    private static func route(of request: HTTPRequest, in table: RouteTable<APIRoute>) -> AccessGate.Route {
        let match: RouteTable<APIRoute>.Match
        do { match = try table.match(request) } catch {
            if request.path.hasSuffix("/"), !request.path.hasSuffix("//"), request.path != "/" {
                let path = String(request.path.dropLast())
                let found = route(of: request.moved(to: path), in: table)
                return AccessGate.Route(rights: found.rights) { try await found.handler($0.moved(to: path)) }
            }
            let (rights, refusal) = (RouteRights.admin(.cluster, .all), error)
            return AccessGate.Route(rights: request.method.isSafe ? rights.unaudited : rights) { request in
                try checkVersion(request.path)
                throw refusal
            }
        }
        return AccessGate.Route(rights: match.value.rights(request)) { request in
            try checkVersion(request.path)
            return try await match.respond(to: request) { request in
                // `/v{version}` also matches `/version` and `/volumes`.
                if let version = request.captures["version"], APIVersion(version[...]) == nil {
                    throw HTTPError(.notFound, "page not found")
                }
                return try await match.value.handler(request)
            }
        }
    }

    /// First parts of paths that begin with a `v` and are no version.
    private static let nouns: Set<Substring> = ["version", "volumes"]

    /// `/v1.41/...`: between the oldest and the newest that are spoken, and spelled as one.
    static func checkVersion(_ path: String) throws {
        let first = path.dropFirst().prefix { $0 != "/" }
        guard first.first == "v", !nouns.contains(first) else { return }
        guard let version = APIVersion(first.dropFirst()), let oldest = APIVersion(EngineAPI.oldest[...]),
            let newest = APIVersion(EngineAPI.newest[...])
        else { throw HTTPError(.notFound, "page not found") }
        if version > newest {
            throw HTTPError(
                .badRequest,
                "client version \(first.dropFirst()) is too new. Maximum supported API version is \(EngineAPI.newest)")
        }
        if version < oldest {
            throw HTTPError(
                .badRequest,
                "client version \(first.dropFirst()) is too old. Minimum supported API version is \(EngineAPI.oldest), "
                    + "please upgrade your client to a newer version")
        }
    }
}

/// A version of the Engine API, `1.41`.
struct APIVersion: Comparable {
    let major: Int
    let minor: Int

    init?(_ text: Substring) {
        let parts = text.split(byte: ".", omittingEmptySubsequences: false)
        guard parts.count == 2, let major = Int(parts[0]), let minor = Int(parts[1]) else { return nil }
        self.major = major
        self.minor = minor
    }

    static func < (left: APIVersion, right: APIVersion) -> Bool {
        (left.major, left.minor) < (right.major, right.minor)
    }
}
