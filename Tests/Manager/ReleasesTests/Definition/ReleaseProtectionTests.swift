import Compose
import ControlAPI
import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Stacks

@Suite struct ReleaseProtectionTests {
    private static let label = "martlet.route.allow"

    private func files(allow: String?, more: String = "") -> String {
        StackUsers.compose("shop", labels: allow.map { "\(Self.label): \($0)" } ?? "", more: more)
    }

    @Test func rollbackClosesARouteThatAReleaseHasWidened() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", files(allow: "192.0.2.0/24"))
            let plan = try await users.deploy("shop", files(allow: "0.0.0.0/0"))
            #expect(plan.hazards == ["the route shop.test gets a wider allow, which admits more visitors"])
            #expect(try await users.rollBack("shop", to: 1).hazards.isEmpty)
            #expect(try users.spec("shop_web").labels?[Self.label] == "192.0.2.0/24")
        }
    }

    @Test func rollbackSaysThatItKeepsAStricterProtection() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", files(allow: "10.0.0.0/8"))
            try await users.deploy("shop", files(allow: "10.1.0.0/16"))
            try await users.rollBack("shop", to: 1)
            #expect(try users.spec("shop_web").labels?[Self.label] == "10.1.0.0/16")
            let notes = try users.snapshot.spec(of: try #require(users.site.releases.last)).keptProtections
            #expect(notes.count == 1 && notes[0].hasPrefix("the route shop.test keeps its allow, which is stricter"))
        }
    }

    @Test func protectionThatIsTakenOutOfTheOverrideIsGone() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", files(allow: nil))
            try await users.edit("shop") { $0.edit("services: {web: {deploy: {labels: {\(Self.label): 10.0.0.0/8}}}}") }
            let plan = try await users.edit("shop") { $0.edit("") }
            #expect(plan.hazards == ["the route shop.test loses its allow, and is open to everybody"])
            #expect(try users.spec("shop_web").labels?[Self.label] == nil)
        }
    }

    @Test(arguments: [nil, "0.0.0.0/0"])
    func failedReleaseLeavesNoRouteOpen(allow: String?) async throws {
        let site = try await ReleaseCluster()
        try await site.deploy(files(allow: "192.0.2.0/24"))
        // Without a planner, a service with a replica never runs.
        try await site.deploy(files(allow: allow, more: "worker: {image: 'app:1'}"))
        #expect(site.states == ["1 done", "2 failed"])
        #expect(site.services["shop_web"]?.spec.labels?[Self.label] == "192.0.2.0/24")
        #expect(site.releases[1].failure?.contains("shop_web have the protections of release 1 again") == true)
    }
}
