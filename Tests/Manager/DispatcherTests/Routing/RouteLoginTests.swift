import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Users

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct RouteLoginTests {
    private var world: World
    private let login = ["martlet.route.login": "true"]

    private var table: ProxyTable { AssignmentPlan(world.snapshot).proxies.table }

    init() throws {
        world = try .withTeamsAndDomains()
        try world.changeProxy {
            $0.dashboardHost = "cluster.test"
            $0.readsTraefikLabels = true
        }
    }

    /// Adds a user whose browser has visited these hosts, each with the user's name as the hash of its cookie.
    private mutating func add(_ name: String, _ role: Role, visiting hosts: [String]) throws {
        try world.commit { transaction in
            try transaction.save(User(id: name, createdAt: transaction.now, name: name), roles: [role])
            _ = try transaction.openSession(of: name)
            var token = try #require(transaction.get(AccessToken.self, name))
            token.sessions?[0].visits = hosts.compactMap { RouteHost($0) }.map { .init(host: $0, hash: name) }
            try transaction.put(token)
        }
    }

    @Test mutating func readersOfAStackEnterItsPreviewsAndNoOtherStack() throws {
        try world.commit { transaction in
            var settings = StackSettings(of: "shop-new", at: transaction.now)
            settings.preview = .init(parent: "shop", branch: "new", expiresAt: transaction.now)
            try transaction.put(settings)
        }
        let stacks = ["shop", "shop-new", "blog"]
        for stack in stacks {
            try world.route(stack, "\(stack).test:80", labels: login.merging([StackLabel.name: stack]) { $1 })
        }
        try add("rob", Role(.viewer, stacks: ["shop"]), visiting: stacks.map { "\($0).test" })
        #expect(
            table.visitors?.mapValues(\.routes) == [
                "ROB@shop.test": ["shop.test"], "ROB@shop-new.test": ["shop-new.test"], "ROB@blog.test": [],
            ])
    }

    @Test mutating func removalReachesATableThatBuildsOnTheFormerOne() throws {
        try world.route("web", "a.test:80", labels: login)
        try add("rob", Role(.viewer), visiting: ["a.test"])
        let former = AssignmentPlan(world.snapshot)
        try world.commit { $0.delete(try #require($0.get(User.self, "rob"))) }
        var node = former.proxies.table
        #expect(node.visitors?.count == 1)
        for changes in AssignmentPlan(world.snapshot, after: former).proxies.changes(since: node) {
            node.apply(changes)
        }
        #expect(node.visitors == nil)
    }

    @Test mutating func everyRouteThatMayGetTheCookieHidesIt() throws {
        try world.route("web", "a.x.test/app:80", labels: login.merging(["martlet.routes.open": "b.test:80"]) { $1 })
        try world.route("other", "a.x.test:80,a.x.test/.martlet/enter:80,*.x.test:80,*:80,c.x.test:80")
        let hiding = table.routes.filter { $0.value.route.options.hidesLogin == true }.keys.sorted()
        #expect(hiding == ["*", "*.x.test", "a.x.test", "a.x.test/app", "b.test"])
        #expect(table.routes.keys.filter { $0.contains(".martlet") } == ["a.x.test/.martlet"])
    }

    @Test(
        arguments: [
            (nil, nil, false, true), ("red", "red", true, true), (nil, "red", false, false),
            ("red", "blue", false, false),
            ("red", nil, false, true), ("red", nil, true, false),
        ] as [(String?, String?, Bool, Bool)])
    mutating func forwardAuthNamesOnlyServicesOfATrustedOwner(
        team: String?, authTeam: String?, isGuarded: Bool, isServed: Bool
    ) throws {
        try world.route(
            "auth", "auth.shared.test:80", as: authTeam, labels: isGuarded ? ["martlet.route.allow": "10.0.0.0/8"] : [:]
        )
        try world.route(
            "app", "app.shared.test:80", as: team, labels: ["martlet.route.forward-auth": "http://auth/verify"])
        let route = try #require(table.routes["app.shared.test"]?.route)
        #expect((route.problem == nil) == isServed && (route.options.forwardAuth?.route != nil) == isServed)
    }

    @Test(
        arguments: [(nil, nil, true), ("red", "red", true), (nil, "red", false), ("red", nil, false)]
            as [(String?, String?, Bool)])
    mutating func middlewareOfAnotherServiceCountsForTheSameOwnerOnly(team: String?, definer: String?, isServed: Bool)
        throws
    {
        let router = [
            "traefik.http.routers.a.rule": "Host(`shared.test`)", "traefik.http.routers.a.middlewares": "office",
        ]
        try world.route(
            "app", nil, as: team,
            labels: router.merging(["traefik.http.services.a.loadbalancer.server.port": "80"]) { $1 })
        try world.settle()
        var plan = AssignmentPlan(world.snapshot)
        #expect(plan.proxies.table.routes["shared.test"]?.route.problem != nil)
        try world.route(
            "edge", nil, as: definer, labels: ["traefik.http.middlewares.office.ipallowlist.sourcerange": "10.0.0.0/8"])
        plan = AssignmentPlan(world.snapshot, after: plan)
        let entry = try #require(plan.proxies.table.routes["shared.test"])
        #expect(
            entry.route.options.allowedRanges == (isServed ? ["10.0.0.0/8"] : nil)
                && entry.targets.count == (isServed ? 2 : 0))
        try world.route("edge", nil, as: definer)
        #expect(AssignmentPlan(world.snapshot, after: plan).proxies.table.routes["shared.test"]?.route.problem != nil)
    }
}
