import Access
import ContainerTestSupport
import HTTP
import Images
import Platform
import Synchronization
import Testing

@testable import Engine

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct LocalNetworkRoutesTests {
    /// The cluster's networks. Who has gone gets no place on them.
    private final class Cluster: OverlayNetworking {
        /// Of containers that were renamed.
        let names = Mutex<[String]>([])
        let isUnreachable = Mutex(false)

        func connect(_ container: OverlayMember) async throws -> OverlayPlace {
            try Task.checkCancellation()
            if isUnreachable.withLock({ $0 }) { throw EngineError(.runtime, "no manager answers") }
            return OverlayPlace(
                endpoints: container.endpoints.enumerated().map { number, endpoint in
                    OverlayPlace.Endpoint(
                        networkID: endpoint.network, networkName: endpoint.network,
                        address: IPv4Prefix(address: IPv4Address(10, 9, UInt8(number), 2), length: 24),
                        interface: "eth\(number)")
                })
        }

        func rename(_ containerID: String, to name: String) async throws { names.withLock { $0.append(name) } }
        func disconnect(_ containerID: String) async {}
    }

    private func withRoutes(_ body: (NodeEngine, Router) async throws -> Void) async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let loop = try EventLoop(name: "network-routes")
        defer { loop.stop() }
        let host = try NetworkNamespace.create(at: folder.path + "/host")
        defer { try? host.remove() }
        var configuration = NodeEngine.Configuration(
            engineID: "n1", dataDirectory: folder.path + "/data", runDirectory: folder.path + "/run")
        configuration.cgroupParent = "/martlet-test/\(Identifier.random().prefix(8))"
        configuration.hostNamespace = host
        let node = try await NodeEngine.open(configuration, loop: loop)
        let routes = APIRoutes { routes in
            ContainerRoutes(node: node).register(in: &routes)
        }
        var router = Router(unchecked: routes.all)
        LocalNetworkRoutes(node: node).register(in: &router)
        try await body(node, router)
        for record in await node.containers.list() { try await node.containers.remove(record.id, force: true) }
    }

    /// A container on a network of the cluster.
    private func run(_ name: String, on node: NodeEngine, _ router: Router) async throws {
        _ = try await node.images.load(archive: TestImage.archive.get())
        let wish = #"{"Image":"\#(TestImage.tag)","Cmd":["sleep","1000"],"HostConfig":{"NetworkMode":"net0"}}"#
        _ = try await router.respond(
            to: HTTPRequest(.post, "/containers/create?name=\(name)", body: HTTPBody(wish)))
        _ = try await router.respond(to: HTTPRequest(.post, "/containers/\(name)/start"))
    }

    @Test("the cluster hears of a container's new name")
    func renamedContainer() async throws {
        try await withRoutes { node, router in
            let cluster = Cluster()
            await node.use(cluster)
            try await run("web", on: node, router)
            _ = try await router.respond(to: HTTPRequest(.post, "/containers/web/rename?name=shop"))
            #expect(cluster.names.withLock { $0 } == ["shop"])
        }
    }

    @Test("a container that cannot join a network has no interface there")
    func networkThatCannotBeJoined() async throws {
        try await withRoutes { node, router in
            let cluster = Cluster()
            await node.use(cluster)
            try await run("web", on: node, router)
            _ = try await router.respond(to: HTTPRequest(.post, "/networks/create", body: HTTPBody(#"{"Name":"own"}"#)))
            func connect() async -> HTTPStatus? {
                let request = HTTPRequest(.post, "/networks/own/connect", body: HTTPBody(#"{"Container":"web"}"#))
                return try? await router.respond(to: request).status
            }
            let path = try await node.containers.find("web").specification.network.namespacePath
            let sandbox = NetworkNamespace.open(try #require(path))
            func interfaces() throws -> String { try sandbox.run { try Files.readText("/proc/thread-self/net/dev") } }
            cluster.isUnreachable.withLock { $0 = true }
            let refused = await connect()
            #expect(refused != .ok)
            let before = try interfaces()
            #expect(!before.contains("eth1"))
            cluster.isUnreachable.withLock { $0 = false }
            let joined = await connect()
            #expect(joined == .ok)
            let after = try interfaces()
            #expect(after.contains("eth1"))
        }
    }

    @Test("a client that leaves does not leave its container half connected")
    func aClientThatLeaves() async throws {
        try await withRoutes { node, router in
            await node.use(Cluster())
            try await run("web", on: node, router)
            func networks() async throws -> [String]? {
                try await node.containers.find("web").specification.network.place?.endpoints.map(\.networkName)
            }
            #expect(try await networks() == ["net0"])
            for (action, expected) in [("connect", ["net0", "net1"]), ("disconnect", ["net0"])] {
                let request = Task {
                    while !Task.isCancelled { await Task.yield() }
                    return try await router.respond(
                        to: HTTPRequest(.post, "/networks/net1/\(action)", body: HTTPBody(#"{"Container":"web"}"#))
                    ).status
                }
                request.cancel()
                #expect(try await request.value == .ok)
                #expect(try await networks() == expected)
            }
        }
    }
}
