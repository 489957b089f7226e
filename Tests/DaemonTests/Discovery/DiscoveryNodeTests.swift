import DNS
import Discovery
import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import Daemon

@Suite struct DiscoveryNodeTests {
    private static func answer(_ node: DiscoveryNode) async throws -> String {
        let response = await node.respond(to: HTTPRequest(.get, "/v1/kv/a"))
        #expect(response.status == .internalServerError && response.headers["X-Consul-KnownLeader"] == "false")
        return String(decoding: try await response.body.collect(upTo: 1_000), as: UTF8.self)
    }

    /// A manager that was just started is not said to be none: somebody would make a cluster of it.
    @Test func aNodeThatStartsSaysSo() async throws {
        let loop = try EventLoop(name: "test", time: HandClock())
        defer { loop.stop() }
        let node = DiscoveryNode(loop: loop)
        #expect(try await Self.answer(node).hasPrefix("No cluster leader: this node is starting"))
        node.setStarting(false)
        #expect(try await Self.answer(node).hasPrefix("No cluster leader: this node is not in a cluster"))
        node.setLocked(true)
        #expect(try await Self.answer(node).contains("unlock"))
    }

    @Test func aWorkerKnowsWhichNodesAreManagers() async throws {
        let loop = try EventLoop(name: "test", time: HandClock())
        defer { loop.stop() }
        let node = DiscoveryNode(loop: loop)
        #expect(await node.managerIDs == [])
        node.changeWay { $0.managers = { [ManagerEndpoint(nodeID: "m1", address: "192.0.2.1:2377")] } }
        #expect(await node.managerIDs == ["m1"])
        node.leaveCluster()
        #expect(await node.managerIDs == [])
    }

    /// Browsers ask before they show a token.
    @Test func optionsNeedNeitherAClusterNorRights() async throws {
        let loop = try EventLoop(name: "test", time: HandClock())
        defer { loop.stop() }
        let node = DiscoveryNode(loop: loop)
        for (path, methods) in [("kv/a", "OPTIONS,GET,PUT,DELETE"), ("agent/service/register", "OPTIONS,PUT")] {
            let request = HTTPRequest(.options, "/v1/\(path)")
            for answer in [await node.respond(onPort: request), await node.respond(to: request)] {
                #expect(answer.status == .ok && answer.headers["Allow"] == methods)
            }
        }
        #expect(await node.respond(onPort: HTTPRequest(.options, "/v1/nothing")).headers["Allow"] == nil)
    }

    /// What is registered at a node without a cluster is known there.
    @Test func aNodeWithoutAClusterHasACatalogOfItsOwn() async throws {
        let loop = try EventLoop(name: "test", time: HandClock())
        defer { loop.stop() }
        let node = DiscoveryNode(loop: loop, name: "alone")
        await #expect(throws: HTTPError.self) { try await node.writer.write([.put(.node(node.ownNode))]) }
        node.setStarting(false)
        let service = CatalogService(
            node: "alone", id: "db", name: "db", tags: ["Main"], address: "192.0.2.7", port: 5432)
        try await node.writer.write([.put(.service(service))])
        let directory = CatalogDirectory(
            catalog: node.catalog, datacenter: "dc1", isOpen: { node.isOpen }, time: loop.time)
        #expect(directory.instances(of: "db", tag: "main")?.map(\.address) == ["192.0.2.7"])
        #expect(directory.instances(of: "db", tag: "other") == nil && directory.instances(of: "web", tag: nil) == nil)
        #expect(directory.node(named: "ALONE") != nil)
        #expect(directory.names(of: .ipv4(IPv4Address(192, 0, 2, 7))) == ["db.service.dc1"])
        node.leaveCluster()
        #expect(directory.instances(of: "db", tag: nil) == nil)
    }

    /// As Consul's DNS reads them.
    @Test func taggedAddressesAreThoseOfTheOtherKind() async throws {
        let loop = try EventLoop(name: "test", time: HandClock())
        defer { loop.stop() }
        let catalog = CatalogKeeper(loop: loop)
        let directory = CatalogDirectory(catalog: catalog, datacenter: "dc1", isOpen: { true }, time: loop.time)
        func service(_ name: String, _ address: String) -> CatalogChange {
            let tagged = ["lan_ipv4": ServiceAddress(address: "192.0.2.9", port: 80)]
            return .put(
                .service(
                    CatalogService(node: "n", id: name, name: name, address: address, taggedAddresses: tagged)))
        }
        let node = CatalogNode(name: "n", address: "192.0.2.1", taggedAddresses: ["lan_ipv6": "2001:db8::1"])
        catalog.apply(
            [.put(.node(node)), service("a", ""), service("b", "2001:db8::9"), service("c", "192.0.2.9")], at: 1)
        #expect(directory.node(named: "n")?.otherAddress == "2001:db8::1")
        for (service, other) in [("a", "2001:db8::1"), ("b", "192.0.2.9"), ("c", "")] {
            #expect(directory.instances(of: service, tag: nil)?.map(\.otherAddress) == [other], "\(service)")
        }
    }

    /// Nobody can show a token to DNS: a query with one of its own is answered all the same.
    @Test func preparedQueriesHaveNames() async throws {
        let loop = try EventLoop(name: "test", time: HandClock())
        defer { loop.stop() }
        let catalog = CatalogKeeper(loop: loop)
        var query = PreparedQuery(
            id: "q1", createdAt: .init(seconds: 1), name: "Front", selection: .init(service: "web"))
        (query.selection.near, query.timeToLive) = ("_ip", "1m30s")
        var open = query
        (open.id, open.queryName, open.tokenID) = ("q2", "open", "reader")
        let texts = try [query, open].map { String(decoding: try JSON.encode($0), as: UTF8.self) }
        let known = "[{\"query\":\(texts[0])},{\"query\":\(texts[1]),\"isAllowed\":true}]"
        catalog.apply(
            (1...2).flatMap { number -> [CatalogChange] in
                [
                    .put(.node(CatalogNode(name: "n\(number)", address: "10.0.0.\(number)"))),
                    .put(.service(CatalogService(node: "n\(number)", id: "web", name: "web", port: 80))),
                ]
            }, queries: try PreparedQueries(decoding: Array(known.utf8)), at: 1)
        for isOpen in [true, false] {
            let directory = CatalogDirectory(
                catalog: catalog, datacenter: "dc1", isOpen: { isOpen }, time: loop.time, node: "n1")
            let found = directory.choice(ofQuery: "front", for: HostAddress("10.0.0.2"))
            #expect(found?.entries.map(\.node) == (isOpen ? ["n2", "n1"] : nil))
            #expect(found?.timeToLive == (isOpen ? 90 : nil) && found?.nearest == (isOpen ? 1 : nil))
            #expect(directory.choice(ofQuery: "open", for: nil)?.entries.first?.node == "n1")
            #expect(directory.choice(ofQuery: "none", for: nil) == nil)
        }
    }

    /// scenarios.md, DNS, 14: a service whose instances are all critical exists, but has no addresses.
    @Test func criticalInstancesAreLeftOut() async throws {
        let loop = try EventLoop(name: "test", time: HandClock())
        defer { loop.stop() }
        let catalog = CatalogKeeper(loop: loop)
        let directory = CatalogDirectory(catalog: catalog, datacenter: "dc1", isOpen: { true }, time: loop.time)
        catalog.apply([.put(.node(CatalogNode(name: "n", address: "10.0.0.1")))], at: 1)
        for (id, status) in [("a", CatalogCheck.Status.passing), ("b", .warning), ("c", .critical)] {
            catalog.apply(
                [
                    .put(
                        .service(
                            CatalogService(
                                node: "n", id: id, name: "web", weights: .init(passing: 5, warning: 2)))),
                    .put(.check(CatalogCheck(node: "n", id: id, name: id, status: status, serviceID: id))),
                ], at: 2)
        }
        let entries = directory.instances(of: "web", tag: nil) ?? []
        #expect(entries.map(\.health) == [.passing, .warning] && entries.map(\.weight) == [5, 2])
        let revision = directory.revision
        catalog.apply([.put(.check(CatalogCheck(node: "n", id: "all", name: "all", status: .critical)))], at: 3)
        #expect(directory.instances(of: "web", tag: nil) == [] && directory.revision != revision)
    }
}
