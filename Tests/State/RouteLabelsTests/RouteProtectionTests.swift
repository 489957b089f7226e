import Model
import Platform
import Testing

@testable import RouteLabels

@Suite struct RouteProtectionTests {
    private static let office = "martlet.route.allow=192.0.2.0/24"

    /// A service of the stack `shop` with labels that spaces separate.
    private func service(_ key: String, _ labels: String) -> ServiceSpec {
        let pairs = labels.split(byte: " ").map { $0.cut(byte: "=") }.map {
            (String($0.before), String($0.after ?? ""))
        }
        return ServiceSpec(
            name: "shop_\(key)", labels: Dictionary(uniqueKeysWithValues: pairs + [(StackLabel.name, "shop")]),
            taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "app:1")))
    }

    private func router(_ middlewares: String, range: String = "192.0.2.0/24") -> String {
        "traefik.http.routers.r.rule=Host(`a.test`) traefik.http.services.r.loadbalancer.server.port=80"
            + (middlewares.isEmpty ? "" : " traefik.http.routers.r.middlewares=\(middlewares)")
            + (middlewares.contains("office")
                ? " traefik.http.middlewares.office.ipallowlist.sourcerange=\(range)" : "")
    }

    private func isWeaker(_ options: String, than others: String) throws -> Bool {
        let both = try [options, others].map { options in
            let labels = options.split(byte: " ").map { " martlet.route.\($0)" }.joined()
            let set = RouteSet(of: service("web", "martlet.route=a.test" + labels), ProxySettings())
            return RouteProtection(of: try #require(set.routes.first))
        }
        return RouteProtection.Kind.allCases.contains { both[0].isWeaker(than: both[1], in: $0) }
    }

    private func hazards(_ before: [ServiceSpec], _ after: [ServiceSpec]) -> [String] {
        RouteProtections(of: before).hazards(in: after)
    }

    /// The result of a deployment of `new`, whose definition was `former` before.
    private func deploying(_ new: [ServiceSpec], over running: [ServiceSpec], former: [ServiceSpec]) -> [ServiceSpec] {
        var specs = new
        RouteProtections(of: running).keep(
            in: &specs, definitions: (RouteProtections(of: former), RouteProtections(of: new)))
        return specs
    }

    @Test(arguments: [
        ("", "allow=0.0.0.0/0"), ("allow=10.0.0.0/8", "allow=10.1.0.0/16"), ("allow=10.0.0.1,::1", "allow=10.0.0.1"),
        ("allow=10.0.0.0/24", "allow=10.0.0.0/25,10.0.0.128/26"), ("allow=fd00::/8", "allow=fd00::/64"),
        ("login=jane,group:staff", "login=jane"), ("login=false", "login=true"), ("", "auth=users"),
        ("login=true login-exempt=/api", "login=true login-exempt=/api/public"),
        ("login=true login-exempt=/health", "login=true"), ("auth=users", "auth=users allow=10.0.0.0/8"),
    ])
    func valueThatAdmitsMoreIsWeaker(wide: String, narrow: String) throws {
        #expect(try isWeaker(wide, than: narrow) && !isWeaker(narrow, than: wide))
    }

    @Test(arguments: [
        ("allow=10.0.0.0/8", "allow=192.0.2.0/24"), ("allow=0.0.0.0/0", "allow=::/0"), ("auth=staff", "auth=guests"),
        ("login=jane", "login=group:staff"), ("login=true", "login=jane"),
        ("login=true", "forward-auth=http://sso/check"),
        ("forward-auth=http://sso/a", "forward-auth=http://sso/b"), ("auth=users", "allow=10.0.0.0/8"),
        ("login=true login-exempt=/api", "login=true login-exempt=/apix"),
    ])
    func valuesThatCannotBeComparedAreBothWeaker(one: String, other: String) throws {
        #expect(try isWeaker(one, than: other) && isWeaker(other, than: one))
    }

    @Test(arguments: [
        ("allow=10.0.0.0/24", "allow=10.0.0.128/25,10.0.0.0/25"), ("allow=10.0.0.1", "allow=10.0.0.1/32"),
        ("login=Jane,group:a", "login=group:a,jane"), ("auth=users", "auth=users.2"), ("", "login=false"),
    ])
    func otherSpellingIsNotWeaker(one: String, other: String) throws {
        #expect(try !isWeaker(one, than: other) && !isWeaker(other, than: one))
    }

    @Test(
        arguments: [
            ("martlet.route=a.test", "the route a.test loses its allow, and is open to everybody"),
            ("martlet.route=b.test", "the route b.test loses its allow, and is open to everybody"),
            (
                "martlet.route=a.test martlet.route.allow=0.0.0.0/0",
                "the route a.test gets a wider allow, which admits more visitors"
            ),
            (
                "martlet.route=a.test martlet.route.allow=10.0.0.1",
                "the route a.test gets another allow, which may admit other visitors"
            ),
            (
                "martlet.route=a.test \(office) martlet.routes.api=a.test/api",
                "the route a.test/api loses its allow, which it had from a.test, and is open to everybody"
            ),
            ("martlet.route=a.test martlet.route.allow=192.0.2.7", nil), ("martlet.route=a.test/shop \(office)", nil),
        ] as [(String, String?)])
    func weakerRouteIsAHazard(labels: String, hazard: String?) {
        let before = service("web", "martlet.route=a.test \(Self.office)")
        #expect(hazards([before], [service("web", labels)]) == [hazard].compactMap(\.self))
    }

    @Test func removedPathFallsToTheShorterRoute() {
        let (web, admin) = (
            service("web", "martlet.route=a.test"), service("admin", "martlet.route=a.test/admin \(Self.office)")
        )
        #expect(hazards([web, admin], [web]) == ["the route a.test/admin loses its allow, and is open to everybody"])
        #expect(hazards([admin], []).isEmpty)
    }

    @Test func exemptPathMayGetARouteOfItsOwn() {
        let web = service("web", "martlet.route=a.test martlet.route.login=true martlet.route.login-exempt=/api")
        #expect(hazards([web], [web, service("api", "martlet.route=a.test/api")]).isEmpty)
    }

    @Test func middlewaresOfTraefikAreCompared() {
        let before = [service("web", router("office"))]
        #expect(
            hazards(before, [service("app", router("office", range: "192.0.0.0/8"))]).first?.contains("wider") == true)
        #expect(hazards(before, [service("web", router("gzip@docker"))]).first?.contains("loses its allow") == true)
        #expect(hazards(before, [service("web", router("office,gzip@docker"))]).isEmpty)
        #expect(hazards([service("web", router("sso@docker"))], [service("web", router(""))]).count == 1)
    }

    @Test func protectionByHandFollowsItsHostAndPath() {
        let former = [service("web", "martlet.route=a.test")]
        let running = [service("web", "martlet.route=a.test \(Self.office)")]
        let new = [
            service("app", "martlet.routes.main=a.test"), service("api", "martlet.route=a.test/api"),
            service("web", "martlet.route=b.test"),
        ]
        let kept = deploying(new, over: running, former: former)
        #expect(kept[0].labels?["martlet.routes.main.allow"] == "192.0.2.0/24")
        #expect(kept[1].labels?["martlet.route.allow"] == "192.0.2.0/24" && kept[2] == new[2])
        #expect(hazards(running, kept).isEmpty && deploying(new, over: kept, former: new) == kept)
        #expect(RouteProtections(of: kept).differences(from: RouteProtections(of: new)).count == 2)
    }

    @Test func pathProtectedByHandKeepsARouteOfItsOwn() {
        let files = [service("web", "martlet.route=a.test:80")]
        let running = [
            service(
                "web", "martlet.route=a.test:80 martlet.routes.admin=a.test/admin:80 martlet.routes.admin.auth=users")
        ]
        #expect(deploying(files, over: running, former: files) == running)
        #expect(deploying(files, over: running, former: running) == files)
    }

    @Test func middlewareByHandFollowsARenamedService() {
        let kept = deploying(
            [service("app", router(""))], over: [service("web", router("office"))], former: [service("web", router(""))]
        )
        #expect(kept == [service("app", router("office"))])
    }

    @Test(arguments: [("192.0.2.7", "192.0.2.7"), ("0.0.0.0/0", "192.0.2.0/24"), ("10.0.0.0/8", "192.0.2.0/24")])
    func onlyAStricterValueIsKept(running: String, result: String) {
        let files = service("web", "martlet.route=a.test \(Self.office)")
        let present = service("web", "martlet.route=a.test martlet.route.allow=\(running)")
        #expect(deploying([files], over: [present], former: [files])[0].labels?["martlet.route.allow"] == result)
        #expect(files.keepingProtections(of: present, isAutomatic: true).labels?["martlet.route.allow"] == result)
    }

    @Test func rollbackOfAServiceKeepsTheNewestVersionOfItsPasswords() {
        let versions = ["users", "users.2"].map { service("web", "martlet.route=a.test martlet.route.auth=\($0)") }
        #expect(versions[0].keepingProtections(of: versions[1], isAutomatic: false) == versions[1])
    }

    @Test(arguments: ["web", "renamed"])
    func previewOnAnotherHostGetsTheProtection(key: String) {
        var preview = [service(key, "martlet.route=pr.test martlet.route.allow=0.0.0.0/0")]
        let stack = RouteProtections(of: [
            service("web", "martlet.route=a.test martlet.route.login=true \(Self.office)")
        ])
        #expect(stack.pass(toPreview: &preview).isEmpty)
        #expect(preview == [service(key, "martlet.route=pr.test martlet.route.login=true \(Self.office)")])
    }

    @Test func previewThatCannotHaveTheProtectionIsClosed() {
        var preview = [service("web", "martlet.route=a.test")]
        #expect(RouteProtections(of: [service("web", router("sso@docker"))]).pass(toPreview: &preview) == ["a.test"])
    }
}
