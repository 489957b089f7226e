import Channels
import Discovery
import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Daemon

/// A worker's discovery API, with a real manager behind it.
@Suite(.timeLimit(.minutes(15)), .enabled(if: TestManager.canRun, "needs root, runc and conmon"))
struct WorkerDiscoveryTests {
    private struct Worker {
        let node: DiscoveryNode
        let id: String

        func ask(_ method: HTTPMethod, _ target: String, _ body: String = "", token: String? = nil) async throws
            -> (status: Int, text: String)
        {
            let headers: HTTPHeaders = token.map { ["X-Consul-Token": $0] } ?? [:]
            let request = HTTPRequest(method, target, headers: headers, body: HTTPBody(body))
            let answer = await node.respond(onPort: request)
            return (
                answer.status.code, String(decoding: try await answer.body.collect(upTo: 1 << 20), as: UTF8.self)
            )
        }
    }

    private static func run(_ body: (TestManager, Worker) async throws -> Void) async throws {
        try await TestManager.run { manager in
            let joined = try await manager.admit(.worker)
            try await joined.channel.send(json: JoinerMessage.ready)
            _ = try await joined.channel.receive(json: JoinHostMessage.self)
            joined.channel.close()
            let node = DiscoveryNode(loop: manager.loops.discovery)
            let links = ClusterLinks(CurrentCredentials(joined.credentials), loop: manager.outside)
            let endpoint = ManagerEndpoint(nodeID: manager.identity.nodeID, address: manager.address)
            node.setStarting(false)
            node.changeWay {
                $0.reach = ManagerReach(links: links) { endpoint }
                $0.nodeID = joined.id
            }
            node.follow()
            try await body(manager, Worker(node: node, id: joined.id))
            await node.stopFollowing()
        }
    }

    @Test func aWorkerAnswersForTheWholeCluster() async throws {
        try await Self.run { manager, worker in
            try await eventually { worker.node.catalog.current.node(id: worker.id) != nil }
            #expect(worker.node.ownNode.name == "new")
            #expect(try await worker.ask(.put, "/v1/kv/a", "1").text == "true")
            #expect(try await worker.ask(.get, "/v1/kv/a?raw").text == "1")
            // The session is of the node that was asked.
            let session = try await worker.ask(.put, "/v1/session/create", "{}")
            #expect(session.status == 200)
            try await eventually {
                try await worker.ask(.get, "/v1/session/node/new").text.contains("\"Node\":\"new\"")
            }
            let external = #"{"Node":"ext","Address":"192.0.2.9","Service":{"Service":"db","Port":5432}}"#
            #expect(try await worker.ask(.put, "/v1/catalog/register", external).text == "true")
            // Whoever registers a service finds it, at once.
            #expect(worker.node.catalog.current.instances(of: "db").map(\.address) == ["192.0.2.9"])
            let front = #"{"Name":"front","Service":{"Service":"db"}}"#
            #expect(try await worker.ask(.post, "/v1/query", front).status == 200)
            #expect(worker.node.catalog.current.queries.digest != "")
            #expect(try await worker.ask(.get, "/v1/query/front/execute").text.contains("192.0.2.9"))
            for query in ["", "?consistent"] {
                try await eventually {
                    try await worker.ask(.get, "/v1/catalog/service/db" + query).text.contains("192.0.2.9")
                }
            }
        }
    }

    @Test func aNodeRegistersWhatIsItsOwn() async throws {
        try await Self.run { manager, worker in
            try await eventually { worker.node.catalog.current.node(id: worker.id) != nil }
            let own = CatalogService(node: "new", id: "db-1", name: "db", port: 5432)
            try await worker.node.writer.write([.put(.service(own))])
            #expect(worker.node.catalog.current.instances(of: "db").map(\.service) == [own])
            let others = try #require(worker.node.catalog.current.nodes.first { $0.id != worker.id })
            let error = await #expect(throws: HTTPError.self) {
                try await worker.node.writer.write([.removeNode(others.name)])
            }
            #expect(error?.status == .forbidden)
        }
    }

    @Test func theLeaderRefusesATaskThatItDoesNotHaveAndClientsCannotUseTheNodesPaths() async throws {
        try await Self.run { _, worker in
            try await eventually { worker.node.catalog.current.node(id: worker.id) != nil }
            let task = try TaskAccessTests.caller(stack: "shop", on: worker.id)
            let answer = await worker.node.respond(to: HTTPRequest(.put, "/v1/kv/martlet/stacks/shop/a"), of: task)
            let error = try await HTTPError(answer)
            #expect(error.status == .forbidden && error.message.contains("does not run on this node"))
            for path in ["/task/t1/v1/kv/martlet/stacks/shop/a", DiscoveryHost.catalogPath] {
                let request = HTTPRequest(.get, path, headers: ["Authorization": "Bearer made-up"])
                #expect(await worker.node.respond(onPort: request).status == .notFound)
            }
        }
    }

    /// What those may do who show no token is known here; managers know the others.
    @Test func tokensHoldOnWorkers() async throws {
        try await Self.run { manager, worker in
            try await eventually { worker.node.worker.copy?.standing != nil }
            let secret = "secret"
            let reader = AccessToken(
                id: "reader", createdAt: WallClock.now(), name: "reader", hash: AccessToken.hash(of: secret),
                policy: AccessPolicy(rules: [.init(kind: .service, access: .read)]))
            let anonymous = AccessToken(
                id: "none", createdAt: WallClock.now(), name: AccessToken.anonymous, hash: "",
                policy: AccessPolicy(rules: [.init(kind: .key, access: .read, prefix: "open/")]))
            try await manager.write {
                try $0.put(reader)
                try $0.put(anonymous)
            }
            try await eventually { !worker.node.isOpen }
            let word = AccessToken.word(id: "reader", secret: secret)
            #expect(try await worker.ask(.get, "/v1/catalog/nodes").status == 403)
            #expect(try await worker.ask(.get, "/v1/catalog/nodes", token: word).status == 200)
            #expect(try await worker.ask(.get, "/v1/catalog/nodes", token: "mt-no-token").status == 403)
            #expect(try await worker.ask(.put, "/v1/kv/a", "1").status == 403)
            #expect(try await worker.ask(.get, "/v1/kv/open/a").status == 404)
            #expect(try await worker.ask(.put, "/v1/agent/service/register", "{}").status == 403)
            #expect(try await worker.ask(.put, "/v1/agent/service/register", "{}", token: word).status == 403)
        }
    }

    private struct NoCommands: CheckCommandRunner {
        func run(
            _ command: [String], inContainer container: String, timeout: Duration, outputLimit: Int
        ) async throws -> CheckCommandOutput { throw HTTPError(.notFound, "there are no containers") }
    }

    /// The manager knows the token, and only the worker knows which service an ID is that of.
    @Test func aTokenForOneServiceHoldsOnWorkers() async throws {
        try await Self.run { manager, worker in
            try await eventually { worker.node.catalog.current.node(id: worker.id) != nil }
            let folder = try TemporaryDirectory("services")
            let node = worker.node
            let services = try LocalServices(
                directory: folder.file("services"), node: { node.ownNode }, catalog: node.catalog, writer: node.writer,
                runner: NoCommands(), loop: node.loop)
            let checks = Task { await services.run() }
            defer { checks.cancel() }
            node.changeWay { $0.services = services }
            let other = #"{"Name":"db","Check":{"TTL":"60s"}}"#
            #expect(try await worker.ask(.put, "/v1/agent/service/register", other).status == 200)
            let rules: [AccessPolicy.Rule] = [
                .init(kind: .catalog, access: .write, key: "web", part: .service),
                .init(kind: .catalog, access: .read, prefix: "", part: .node),
            ]
            let token = AccessToken(
                id: "web", createdAt: WallClock.now(), name: "web", hash: AccessToken.hash(of: "secret"),
                policy: AccessPolicy(rules: rules))
            try await manager.write { try $0.put(token) }
            let word = AccessToken.word(id: "web", secret: "secret")
            func status(_ method: HTTPMethod, _ path: String, _ body: String = "") async throws -> Int {
                try await worker.ask(method, "/v1/" + path, body, token: word).status
            }
            // Once the manager knows the token. Before, there is no access control.
            try await eventually { try await status(.get, "kv/a") == 403 }
            #expect(try await status(.put, "agent/service/register", #"{"Name":"web"}"#) == 200)
            #expect(try await status(.get, "agent/services") == 200)
            #expect(try await status(.put, "agent/check/pass/service:db") == 403)
            #expect(try await status(.put, "agent/service/deregister/db") == 403)
            #expect(try await status(.put, "agent/service/deregister/web") == 200)
            #expect(try await worker.ask(.get, "/v1/health/service/db", token: word).text == "[]")
        }
    }
}
