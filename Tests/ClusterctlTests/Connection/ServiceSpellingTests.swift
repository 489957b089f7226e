import APIClient
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import clusterctl

/// The story `daily` tries the spellings in a project's directory.
@Suite(.timeLimit(.minutes(15))) struct ServiceSpellingTests {
    private static func service(_ name: String, of stack: String? = nil, container: String? = nil) -> Service {
        var labels: [String: String] = [:]
        labels[StackLabel.name] = stack
        labels[Label.containerName.name] = container
        let spec = ServiceSpec(
            name: name, labels: labels, taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "demo:1")))
        return Service(id: "id-\(name)", createdAt: Timestamp(seconds: 0), spec: spec)
    }

    private static let services = [
        service("shop_web", of: "shop"), service("shop_db", of: "shop", container: "postgres"),
        service("shop_cache", of: "shop"), service("shop_worker-1", of: "shop"), service("cache"),
        service("shop-staging_web", of: "shop-staging"),
        service("shop-staging_db", of: "shop-staging", container: "postgres"),
    ]

    private func match(_ text: String, in stack: String?) throws -> ServiceSpelling.Match? {
        try ServiceSpelling(text).match(among: Self.services, in: stack)
    }

    @Test(arguments: ["web", "shop/web", "shop_web", "shop-web-1"])
    func eachSpellingFindsTheService(_ text: String) throws {
        #expect(try match(text, in: "shop")?.name == "shop_web")
    }

    @Test func onlyTheShortNameDependsOnTheStack() throws {
        #expect(try match("web", in: "shop-staging")?.name == "shop-staging_web")
        #expect(try match("web", in: "blog") == nil)
        #expect(try match("web", in: nil) == nil)
        #expect(try match("shop/web", in: "shop-staging")?.name == "shop_web")
        #expect(try match("shop-staging-web-1", in: nil)?.name == "shop-staging_web")
    }

    @Test func serviceWithTheExactNameTakesPrecedence() throws {
        #expect(try match("cache", in: "shop")?.name == "cache")
        #expect(try match("cache.1", in: "shop")?.task == "cache.1")
        #expect(try match("shop/cache", in: "shop")?.name == "shop_cache")
    }

    @Test func numberSelectsAReplica() throws {
        #expect(try match("shop-web-2", in: nil)?.task == "shop_web.2")
        #expect(try match("web.2", in: "shop")?.task == "shop_web.2")
        #expect(try match("shop-worker-1-3", in: nil)?.task == "shop_worker-1.3")
        #expect(try match("worker-1", in: "shop")?.task == nil)
        #expect(try ServiceSpelling("web.2").service(among: Self.services, in: "shop") == nil)
    }

    @Test func containerNameOfSeveralStacksNeedsTheStack() throws {
        #expect(try match("postgres", in: "shop")?.name == "shop_db")
        let failure = #expect(throws: Failure.self) { try match("postgres", in: nil) }
        #expect(failure?.hint == "Use shop-staging_db or shop_db.")
    }

    @Test(arguments: [
        "", "/", "shop/", "/web", "shop/web/1", "shop-web-0", "shop-web-99999999999999999999", "-1", ".1",
    ])
    func malformedNameFindsNothing(_ text: String) throws { #expect(try match(text, in: "shop") == nil) }

    private func daemonWithShop() async throws -> StandInDaemon {
        let daemon = try StandInDaemon()
        let label = "\(StackLabel.name)=shop"
        let made = await daemon.run("service", "deploy", "shop_web", "--image", "demo:1", "--label", label, "-d")
        #expect(made.status == 0, "\(made)")
        return daemon
    }

    @Test(arguments: ["shop/web", "shop_web", "shop-web-1"])
    func commandsTakeEachSpelling(_ name: String) async throws {
        let daemon = try await daemonWithShop()
        #expect(await daemon.run("scale", "\(name)=2", "-d").output.hasPrefix("shop_web scaled to 2\n"))
        #expect(await daemon.run("service", "logs", name).output.hasPrefix("shop_web.1."))
        #expect(await daemon.run("stack", "logs", "shop", name).output.hasPrefix("shop_web.1."))
        #expect(await daemon.run("task", "ls", "--service", name).output.contains("shop_web.2"))
        #expect(await daemon.run("service", "rm", name).output == "shop_web\n")
    }

    @Test func removalTakesNeitherATaskNorAServiceOfAnotherProject() async throws {
        let daemon = try await daemonWithShop()
        for name in ["web", "shop_web.1", "shop/web.1"] { #expect(await daemon.run("service", "rm", name).status == 1) }
        #expect(daemon.state.withLock { $0.services.count } == 1)
    }

    @Test func logsFindsServicesByTheirStack() async throws {
        let daemon = try await daemonWithShop()
        for words in [["shop/web"], ["--stack", "shop", "web"], ["-a", "shop"]] {
            #expect(await daemon.run(["logs"] + words).output.hasPrefix("shop_web.1."), "\(words)")
        }
        #expect(await daemon.run("logs", "--stack", "shop", "db").error.contains("the stack shop has no service db"))
        #expect(await daemon.run("logs", "shop/db").error == "clusterctl: No such container: shop/db\n")
    }
}
