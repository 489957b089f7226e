import HTTP
import Platform
import Synchronization
import TestSupport

@testable import Discovery

/// The catalog's API over a catalog of its own, into which registrations go at once: a node without a cluster.
final class CatalogDesk: CatalogWriter, LeaderContact {
    let keeper: CatalogKeeper
    let knowsLeader = true
    let lastContact = Duration.milliseconds(12)
    let loop: EventLoop

    /// - Parameter clock: by which questions wait.
    init(_ clock: HandClock = HandClock()) throws {
        loop = try EventLoop(name: "desk", time: clock)
        keeper = CatalogKeeper(loop: loop)
    }

    deinit { loop.stop() }

    func write(_ changes: [CatalogChange]) async throws { apply(changes) }

    func apply(_ changes: [CatalogChange]) { keeper.apply(changes, at: keeper.current.revision + 1) }

    /// Two nodes; `web` is healthy on the first and has a problem on the second.
    func fill() {
        let web = CatalogService(
            node: "host1", id: "web-1", name: "web", tags: ["blue"], address: "10.1.0.7", port: 8080,
            meta: ["version": "2"], taggedAddresses: ["lan": ServiceAddress(address: "10.1.0.7", port: 80)])
        var second = web
        (second.node, second.id, second.tags, second.meta, second.taggedAddresses) = ("host2", "web-2", [], [:], [:])
        second.address = ""
        apply([
            .put(
                .node(
                    CatalogNode(
                        id: "n1", name: "host1", address: "10.0.0.1", taggedAddresses: ["lan": "10.0.0.1"],
                        meta: ["rack": "a"]))),
            .put(.node(CatalogNode(name: "host2", address: "10.0.0.2"))), .put(.service(web)), .put(.service(second)),
            .put(.check(CatalogCheck(node: "host1", id: "serfHealth", name: "Serf", status: .passing))),
            .put(
                .check(
                    CatalogCheck(
                        node: "host2", id: "http", name: "HTTP", status: .warning, notes: "n", output: "slow \"x\"",
                        serviceID: "web-2", type: "http"))),
        ])
    }

    func ask(
        _ method: HTTPMethod, _ target: String, _ body: String = "", within rights: CatalogRights = .all
    ) async throws -> Answer {
        let response = await CatalogAPI(keeper: keeper, writer: self, node: "host2").respond(
            to: HTTPRequest(method, target, body: HTTPBody(body)), knowing: self, within: rights)
        return Answer(
            response: response, text: String(decoding: try await response.body.collect(upTo: 1 << 26), as: UTF8.self))
    }

    /// The names of the nodes whose entries an answer has, in its order.
    func nodes(_ target: String) async throws -> [String] {
        let text = try await ask(.get, target).text
        return text.split(separator: "\"Node\":\"").dropFirst().map { String($0.prefix { $0 != "\"" }) }
    }
}
