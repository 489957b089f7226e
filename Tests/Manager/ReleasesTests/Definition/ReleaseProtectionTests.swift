import Compose
import ControlAPI
import HTTP
import Model
import Platform
import Store
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Stacks

@Suite struct ReleaseProtectionTests {
    private static let label = "martlet.route.allow"

    private static let pause = "\nx-martlet: {failure_action: pause}"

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
            #expect(notes[0].hasSuffix("'clusterctl service update shop_web --label-add \(Self.label)=VALUE'"))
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

    @Test(arguments: StackUsers.Way.allCases, [false, true])
    func protectionFromTheOverrideSurvivesTheRenamingOfItsService(way: StackUsers.Way, isFile: Bool) async throws {
        func files(service: String, labels: String) -> String {
            "services: {\(service): {image: 'app:1', deploy: {replicas: 0, labels: {martlet.route: 'shop.test:80', \(labels)}}}}"
        }
        try await StackUsers.run { users in
            try await users.deploy("shop", files(service: "web", labels: "\(Self.label): 10.0.0.0/8"), by: way)
            try await users.edit("shop") { override in
                guard isFile else {
                    return try override.set(["deploy", "labels", Self.label], of: "web", to: "10.1.0.0/16")
                }
                override.edit("services: {web: {deploy: {labels: ['\(Self.label)=10.1.0.0/16']}}}")
            }
            for _ in 1...2 {
                let renamed = files(service: "front", labels: "\(Self.label): 10.0.0.0/8")
                #expect(try await users.deploy("shop", renamed, by: way).hazards.isEmpty)
                #expect(try users.spec("shop_front").labels?[Self.label] == "10.1.0.0/16")
            }
        }
    }

    /// Two services, of which one has the route.
    private func files(routeAt holder: String) -> String {
        let services = ["a", "b"].map { name in
            let labels = name == holder ? "martlet.route: 'shop.test:80'" : ""
            return "\(name): {image: 'app:1', labels: {\(labels)}, deploy: {replicas: 0}}"
        }
        return "services: {\(services.joined(separator: ", "))}"
    }

    @Test(arguments: [false, true])
    func protectionMovesWithItsRouteToAnotherService(isByHand: Bool) async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", files(routeAt: "a"))
            if isByHand {
                try await users.update("shop_a") { $0.labels?[Self.label] = "10.1.0.0/16" }
            } else {
                try await users.edit("shop") {
                    try $0.set(["deploy", "labels", Self.label], of: "a", to: "10.1.0.0/16")
                }
            }
            for (holder, other) in [("b", "a"), ("b", "a"), ("a", "b")] {
                let plan = try await users.deploy("shop", files(routeAt: holder))
                #expect(plan.hazards.isEmpty && plan.setBack.isEmpty)
                try await users.edit("shop") { try $0.set(["environment", "ROUTE"], of: "a", to: holder) }
                #expect(try users.spec("shop_\(holder)").labels?[Self.label] == "10.1.0.0/16")
                #expect(try users.spec("shop_\(other)").labels?[Self.label] == nil)
            }
        }
    }

    @Test func newProtectionForAServiceWithoutARouteIsRefused() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", files(routeAt: "a"))
            let failure = await #expect(throws: Failure.self) {
                try await users.edit("shop") {
                    try $0.set(["deploy", "labels", Self.label], of: "b", to: "10.1.0.0/16")
                }
            }
            #expect(failure?.message.contains("it needs the label martlet.route") == true)
        }
    }

    @Test func renamedServiceLosesAProtectionThatOnlyItsFilesHad() async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", files(allow: "10.0.0.0/8"))
            try await users.edit("shop") { try $0.set(["deploy", "labels", "tier"], of: "web", to: "a") }
            try await users.deploy("shop", files(allow: nil).replacing("  web:", with: "  front:"))
            #expect(try users.spec("shop_front").labels?[Self.label] == nil)
        }
    }

    @Test(arguments: [nil, "0.0.0.0/0"])
    func failedReleaseLeavesNoRouteOpen(allow: String?) async throws {
        let site = try await ReleaseCluster()
        try await site.deploy(files(allow: "192.0.2.0/24"))
        // Without a planner, a service with a replica never runs.
        try await site.deploy(files(allow: allow, more: "worker: {image: 'app:1'}") + Self.pause)
        #expect(site.states == ["1 done", "2 failed"])
        #expect(site.services["shop_web"]?.spec.labels?[Self.label] == "192.0.2.0/24")
        #expect(site.releases[1].failure?.contains("shop_web have the protections of release 1 again") == true)
    }

    @Test(arguments: [nil, "0.0.0.0/0"])
    func upgradeRestoresAProtectionThatWasWidenedByHand(allow: String?) async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", files(allow: "192.0.2.0/24"), by: .template)
            try await users.update("shop_web") { $0.labels?[Self.label] = allow }
            try await users.edit("shop") { $0.edit("services: {web: {environment: {A: b}}}") }
            #expect(try users.spec("shop_web").labels?[Self.label] == allow)
            try await users.deploy("shop", files(allow: "192.0.2.0/24"), by: .template)
            #expect(try users.spec("shop_web").labels?[Self.label] == "192.0.2.0/24")
        }
    }

    @Test func failedReleaseClosesOnlyItsPortBesideAProtectedRoute() async throws {
        let site = try await ReleaseCluster()
        let labels = "\(Self.label): 192.0.2.0/24"
        try await site.deploy(StackUsers.compose("shop", labels: labels))
        let ports = "ports: ['10.0.0.5:8080:80', '2222:22']"
        try await site.deploy(
            StackUsers.compose("shop", labels: labels, web: ports, more: "worker: {image: 'app:1'}") + Self.pause)
        #expect(site.states == ["1 done", "2 failed"])
        let spec = try #require(site.services["shop_web"]?.spec)
        #expect(spec.endpointSpec?.ports?.map(\.publishedPort) == [2222])
        #expect(spec.labels?[Label.portAddresses.name] == nil)
    }

    @Test(arguments: [false, true])
    func editThatReplacesAReleaseDoesNotKeepWhatThatHasOpened(fails: Bool) async throws {
        try await StackUsers.run { users in
            try await users.deploy("shop", files(allow: "192.0.2.0/24"))
            // Nobody leads, so the release stays under way. The update stands in for its rollout.
            try await users.site.send(StackUsers.compose("shop", web: "ports: ['8080:80']"))
            let opened = try ReleaseCluster.spec(StackUsers.compose("shop", web: "ports: ['8080:80']"))
            try await users.update("shop_web") { spec in
                spec.labels?[Self.label] = nil
                spec.endpointSpec = opened.stack.services[0].spec.endpointSpec
            }
            let engine = users.site.engine()
            let override = "services: {web: {environment: {A: b}, deploy: {replicas: \(fails ? 1 : 0)}}}"
            let draft = try await engine.edit(of: "shop", reason: "edit") { settings in
                settings.override = StackOverride()
                settings.override?.edit(override)
            }
            var edit = try await engine.continuation(of: draft).release
            edit.timeoutNanoseconds = 100_000_000
            try await engine.call(.post, EngineClient.releases(of: "shop"), json: edit)
            try await users.site.lead()
            #expect(users.site.states.prefix(3) == ["1 done", "2 replaced", fails ? "3 failed" : "3 done"])
            #expect(try users.spec("shop_web").labels?[Self.label] == "192.0.2.0/24")
            #expect(try users.spec("shop_web").endpointSpec?.ports ?? [] == [])
        }
    }
}
