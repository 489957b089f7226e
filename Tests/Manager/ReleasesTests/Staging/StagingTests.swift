import APIClient
import Compose
import ControlAPI
import HTTP
import Model
import Platform
import RouteLabels
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Releases
@testable import Stacks

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct StagingTests {
    private static let name = "shop-staging"
    private static let file = StackUsers.compose("shop")

    /// Runs a test with the stack `shop` and its deployed staging stack.
    private func withStaging(_ body: (StackUsers) async throws -> Void) async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", Self.file)
            try await mark(Self.name, users)
            try await users.deploy(Self.name, Self.file)
            try await body(users)
        }
    }

    private func mark(_ stack: String, of production: String = "shop", _ users: StackUsers) async throws {
        try await users.site.engine().editSettings(of: stack) { settings in
            settings.staging = .init(of: production)
            settings.staging?.host = "staging.test"
        }
    }

    private func change(_ users: StackUsers, _ edit: (inout StackSettings.Staging) -> Void) async throws {
        try await users.site.engine().editSettings(of: Self.name) { settings in
            var staging = try #require(settings.staging)
            edit(&staging)
            settings.staging = staging
        }
    }

    private func beginRefresh(_ users: StackUsers) async throws {
        for service in users.snapshot.services(of: Self.name) {
            try await users.site.engine().call(.delete, ["services", service.id])
        }
        try await change(users) { $0.refreshID = "first" }
    }

    private func refusal(_ body: () async throws -> some Any) async -> String {
        do { _ = try await body() } catch { return "\(error)" }
        return "accepted"
    }

    @Test(arguments: [StackUsers.Way.files, .push]) func everyDeploymentIsIsolated(way: StackUsers.Way) async throws {
        try await withStaging { users in
            try await users.deploy(Self.name, StackUsers.compose("shop", web: "ports: ['8080:80']"), by: way)
            try await users.edit(Self.name) { try $0.set(["environment", "MODE"], of: "web", to: "test") }
            let spec = try users.spec("shop-staging_web")
            #expect(users.route(of: Self.name)?.host.text == "staging.test")
            #expect(spec.endpointSpec?.ports ?? [] == [])
            #expect(spec.taskTemplate.containerSpec?.mounts?.map(\.source) == ["shop-staging_data"])
            #expect(PreviewRules.outboundAccess(of: spec, users.snapshot) == nil)
        }
    }

    @Test func serviceThatUsesPartsOfProductionIsRefused() async throws {
        try await withStaging { users in
            let (own, original) = (try users.spec("shop-staging_web"), try users.spec("shop_web"))
            let cases: [(expected: String, change: (inout ServiceSpec) -> Void)] = [
                ("accepted", { _ in }),
                ("the volume shop_data", { $0.taskTemplate.containerSpec?.mounts?[0].source = "shop_data" }),
                ("the network shop_default", { $0.taskTemplate.networks = original.taskTemplate.networks }),
                ("host names that shop does not use", { $0.labels?["martlet.route"] = "shop.test/admin:80" }),
                ("no outbound access", { $0.taskTemplate.networks = nil }),
            ]
            for (expected, change) in cases {
                var spec = own
                change(&spec)
                #expect(await refusal { try StagingRules.check(spec, users.snapshot) }.contains(expected))
            }
        }
    }

    @Test func existingStackCannotBecomeAStagingStack() async throws {
        try await withStaging { users in
            try await users.deploy("blog", StackUsers.compose("blog"))
            #expect(await refusal { try await mark("blog", users) }.contains("cannot become a staging stack"))
            #expect(await refusal { try await mark("shop", of: Self.name, users) }.contains("cannot become"))
            #expect(await refusal { try await mark("more", of: Self.name, users) }.contains("is a copy of shop"))
            #expect(
                await refusal { try await change(users) { $0.production = "blog" } }.contains("staging stack of shop"))
        }
    }

    @Test func markOutlastsAClientThatDoesNotKnowIt() async throws {
        try await withStaging { users in
            try await users.site.engine().editSettings(of: Self.name) { $0.staging = nil }
            #expect(users.snapshot.get(StackSettings.self, Self.name)?.staging?.production == "shop")
        }
    }

    @Test func refreshCannotBeginWhileServicesRun() async throws {
        try await withStaging { users in
            #expect(await refusal { try await change(users) { $0.refreshID = "first" } }.contains("Refresh it again"))
        }
    }

    @Test func interruptedRefreshLeavesNoWayToARoute() async throws {
        try await withStaging { users in
            try await beginRefresh(users)
            #expect(users.snapshot.releases(of: Self.name).count == 1)
            try await users.deploy(Self.name, Self.file)
            #expect(users.route(of: Self.name) == nil)
            #expect(await refusal { try await users.rollBack(Self.name, to: 1) }.contains("can have no routes"))
        }
    }

    @Test func copiedDataIsServedOnlyThroughProtectedRoutes() async throws {
        try await withStaging { users in
            try await beginRefresh(users)
            try await change(users) { staging in
                staging.refreshID = nil
                staging.hasData = false
            }
            #expect(await refusal { try await users.deploy(Self.name, Self.file) }.contains("open to everybody"))
            try await change(users) { $0.allow = "192.0.2.0/24" }
            try await users.deploy(Self.name, Self.file)
            #expect(users.route(of: Self.name)?.options.allowedRanges == ["192.0.2.0/24"])
        }
    }

    @Test func deployerOfTheCopyAloneCannotAllowOutboundAccess() async throws {
        try await withStaging { users in
            try await users.add("tester", Role(.deployer, stacks: [Self.name], domains: []))
            let result = await refusal {
                try await users.site.engine(as: "tester").editSettings(of: Self.name) {
                    $0.staging?.allowsOutbound = true
                }
            }
            #expect(result.contains("Permission denied"))
            #expect(users.snapshot.get(StackSettings.self, Self.name)?.staging?.allowsOutbound == false)
        }
    }

    @Test func addressOfProductionsDatabaseIsRefusedAsAVariable() async throws {
        try await withStaging { users in
            var connection = StackConnection(client: "shop", provider: "pg", name: "shop", variable: "DATABASE_URL")
            connection.variables = ["DATABASE_URL"]
            try await users.store("DATABASE_URL", value: "postgres://shop:secret@pg_db/shop", in: "shop")
            try await users.store(
                StackConnection.listVariable, value: try StackConnection.text(of: [connection]), in: "shop")
            let result = await refusal {
                try await users.store("DB", value: "postgres://shop:secret@pg_db/shop?ssl=1", in: Self.name)
            }
            #expect(result.contains("cannot have the DATABASE_URL of shop"))
        }
    }
}
