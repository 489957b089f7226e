import Access
import Agent
import Builder
import Engine
import HTTP
import Model
import Monitoring
import NetworkPolicy
import Platform
import Proxy
import Registry
import Stacks
import Volumes

/// The requests that the leader sends to a node. The leader has checked the caller's rights, so these routes state none.
enum LeaderRequestRoutes {
    static func handler(
        for agent: NodeAgent, _ builder: ImageBuilder, _ volumes: NodeVolumeWork?, _ doctor: NodeDoctor,
        _ git: GitHost, _ timeline: TimelineExchange, _ configuration: DaemonConfiguration, time: any TimeSource
    ) -> HTTPHandler {
        var router = Router(prefixes: APIRoute.prefixes)
        let builds = APIRoutes { BuildRoutes(builder: builder).register(in: &$0) }.node.all.filter {
            $0.pattern == "/build"
        }
        for route in EngineAPIRoutes.containerRoutes(of: agent.engine) + builds {
            router.on(route.method, route.pattern, route.handler)
        }
        if let volumes { NodeVolumeRoutes(volumes).register(in: &router) }
        git.register(forLeaderIn: &router)
        router.post(RouteProbe.path) { try .json(await $0.decode(RouteProbe.self).send()) }
        timeline.register(in: &router)
        router.post(NodeDoctor.prefix + "{step}") { try await doctor.respond(to: $0) }
        router.get(UnlistedConnection.nodePath) { _ in try .json(await doctor.unlistedConnections()) }
        router.post(AccessLog.Query.path) { try await configuration.proxyPlaces.accessLog.respond(to: $0, time: time) }
        router.post(LogSearch.path) { try await agent.logs.respond(to: $0.decode(LogSearch.self)) }
        router.post(LogRemoval.path) {
            try await agent.logs.carryOut($0.decode(LogRemoval.self))
            return HTTPResponse(.noContent)
        }
        router.post(UsageHistory.Query.path) {
            try await .json(agent.usage.series(for: $0.decode(UsageHistory.Query.self)))
        }
        router.get(AuditListing.nodePath) { _ in
            let reader = configuration.auditLogPath.map { AuditLogReader(path: $0) }
            return try .json(await runOnThread(named: "audit") { try reader?.newestEntries() ?? [] })
        }
        // The names of repositories have slashes, so the registry's protocol reads its own paths.
        let images = configuration.sharesImages ? DistributionRoutes(images: agent.engine.images) : nil
        return { [router] request in
            if let images, DistributionRoutes.serves(request.path) { return try await images.respond(to: request) }
            guard router.serves(request) else {
                throw HTTPError(
                    .forbidden, "managers may only ask about single containers, and for builds and images here")
            }
            return try await router.respond(to: request)
        }
    }
}
