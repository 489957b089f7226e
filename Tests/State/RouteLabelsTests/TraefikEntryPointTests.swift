import Model
import Testing

@testable import RouteLabels

@Suite struct TraefikEntryPointTests {
    private static let label = "martlet.traefik.entrypoint.mail"

    private func labels(_ entryPoint: String = "mail", port: Int = 25, _ more: [String: String] = [:]) -> [String:
        String]
    {
        [
            "traefik.tcp.routers.a.rule": "HostSNI(`*`)", "traefik.tcp.routers.a.entryPoints": entryPoint,
            "traefik.tcp.services.a.loadbalancer.server.port": "\(port)",
        ].merging(more) { $1 }
    }

    @Test func routerGivesTheSameRouteAsMartletsLabels() {
        let more = [
            Self.label: "2525", "traefik.tcp.services.a.loadbalancer.proxyProtocol.version": "2",
            "traefik.tcp.routers.a.middlewares": "m", "traefik.tcp.middlewares.m.ipallowlist.sourcerange": "10.0.0.0/8",
        ]
        let own = RouteSet([
            "martlet.route": "2525:25/tcp", "martlet.route.proxy-protocol": "v2", "martlet.route.allow": "10.0.0.0/8",
        ])
        #expect(RouteSet(labels("mail", more)).routes == own.routes && own.routes.count == 1)
    }

    @Test(
        arguments: [
            ([:], "\(label)=PORT"), ([label: "443"], "port for HTTP"), ([label: "x"], "'x'"),
            ([label: "25", "traefik.tcp.routers.a.tls.certresolver": "a"], "terminates TLS"),
            ([label: "25", "traefik.tcp.routers.a.middlewares": "m@file"], "not defined"),
            ([label: "25", "traefik.tcp.services.a.loadbalancer.sticky": "true"], "only for HTTP"),
        ] as [([String: String], String)])
    func routerThatCannotBeServedOpensNoPort(more: [String: String], words: String) {
        let set = RouteSet(labels("mail", more))
        #expect(set.routes.isEmpty && set.notes.first?.contains(words) == true, "\(set)")
    }

    @Test(
        arguments: [
            ("mail", 25, [:], ["25/tcp"]), ("tcp-2222", 22, [:], ["2222/tcp"]), ("mqtt-2", 1883, [:], ["1883/tcp"]),
            ("ssh", 22, [:], []), ("db", 5432, [:], []), ("websecure", 25, [:], []), ("mail", 25, [label: "off"], []),
            ("mail", 25, ["martlet.route": "2525:25/tcp"], ["2525/tcp"]), ("mail", 25, ["traefik.enable": "false"], []),
        ] as [(String, Int, [String: String], [String])])
    func deploymentChoosesOnlySafePorts(entryPoint: String, port: Int, more: [String: String], places: [String]) {
        var spec = ServiceSpec(
            name: "a", labels: labels(entryPoint, port: port, more), taskTemplate: TaskSpec(containerSpec: nil))
        TraefikEntryPoints.addLabels(to: &spec)
        #expect(RouteSet(spec.labels ?? [:]).routes.map(\.place) == places)
    }
}
