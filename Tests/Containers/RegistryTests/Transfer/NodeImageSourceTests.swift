import ContainerTestSupport
import HTTP
import Images
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Registry

/// An image that comes from nodes that fail.
@Suite(.timeLimit(.minutes(15))) struct NodeImageSourceTests {
    private enum Fault: Sendable {
        /// The connection ends after so many bytes.
        case cut(Int)
        /// A byte is another one.
        case damage
        /// Nothing comes after so many bytes, and the connection stays.
        case silence(Int)
        /// The leader names the node, and nobody can connect to it.
        case closedPort
    }

    /// Serves a store's image through senders `n0`, `n1`, ..., the first of which have a fault each, for layers.
    private final class Cluster: ImageNodes {
        struct Unreachable: Error {}

        private struct State {
            var faults: [Fault]
            /// What the leader was asked for the layer, and what it was told.
            var asked: [String] = []
            /// Blobs that were read from the senders themselves.
            var direct = 0
            var fault: Fault?
        }

        private let routes: DistributionRoutes
        private let layer: String
        private let isDirect: Bool
        private let clock: HandClock
        private let state: Mutex<State>
        private let clients = Mutex<(leader: HTTPClient, node: HTTPClient, closed: HTTPClient)?>(nil)

        init(_ store: ImageStore, layer: ContentDigest, _ faults: [Fault], isDirect: Bool, _ clock: HandClock) {
            routes = DistributionRoutes(images: store)
            self.layer = layer.description
            self.isDirect = isDirect
            self.clock = clock
            state = Mutex(State(faults: faults))
        }

        var asked: [String] { state.withLock { $0.asked } }
        var directCount: Int { state.withLock { $0.direct } }

        func askLeader(_ request: HTTPRequest) async throws -> HTTPResponse {
            try await #require(clients.withLock { $0?.leader }).send(request)
        }
        func node(_ id: String, at address: String) async throws -> HTTPClient {
            try #require(clients.withLock { address == "closed" ? $0?.closed : $0?.node })
        }

        func start(in folder: String, _ loop: EventLoop) throws -> [HTTPServer] {
            let leader = HTTPServer(loop: loop) { [self] in try await lead($0) }
            let node = HTTPServer(loop: loop) { [self] in try await send($0) }
            clients.withLock { [loop] clients in
                clients = (
                    HTTPClient(.unix(folder + "/leader"), loop: loop), HTTPClient(.unix(folder + "/node"), loop: loop),
                    HTTPClient(host: "closed", loop: loop) { throw Unreachable() }
                )
            }
            _ = try leader.listen(on: .unix(folder + "/leader"))
            _ = try node.listen(on: .unix(folder + "/node"))
            return [leader, node]
        }

        private func lead(_ request: HTTPRequest) async throws -> HTTPResponse {
            let path = String(request.path.dropFirst(NodeImageSource.clusterPrefix.count))
            #expect(request.path == NodeImageSource.clusterPrefix + path)
            guard path.hasSuffix(layer) else {
                return request.method == .get
                    ? try await routes.respond(to: HTTPRequest(.get, path)) : HTTPResponse(.noContent)
            }
            guard request.method == .get else {
                let closed = request.query["closed"].map { " closed \($0)" } ?? ""
                state.withLock { $0.asked.append("\(request.method)\(closed)") }
                return HTTPResponse(.noContent)
            }
            let (sender, fault) = state.withLock { state in
                let avoided = request.query.values(of: "avoid").joined()
                state.asked.append("\(request.headers["Range"] ?? "whole") avoiding \(avoided)")
                state.fault = state.faults.isEmpty ? nil : state.faults.removeFirst()
                return ("n\(state.asked.count - 1)", state.fault)
            }
            if isDirect, !request.query.flag("relay") {
                let address = if case .closedPort? = fault { "closed" } else { "open" }
                return HTTPResponse(
                    HTTPStatus(307),
                    headers: [NodeImageSource.senderField: sender, NodeImageSource.addressField: address])
            }
            var onward = HTTPRequest(.get, path)
            onward.headers["Range"] = request.headers["Range"]
            var response = try await answer(onward)
            response.headers[NodeImageSource.senderField] = sender
            return response
        }

        private func send(_ request: HTTPRequest) async throws -> HTTPResponse {
            state.withLock { $0.direct += 1 }
            return try await answer(request)
        }

        private func answer(_ request: HTTPRequest) async throws -> HTTPResponse {
            var response = try await routes.respond(to: request)
            let length = response.body.length
            var bytes = try await response.body.collect(upTo: 64 << 20)
            switch state.withLock({ $0.fault }) {
            case .cut(let count):
                let part = Array(bytes.prefix(count))
                response.body = .stream(length: length) { writer in
                    try await writer.write(part)
                    throw CancellationError()
                }
            case .silence(let count):
                let part = Array(bytes.prefix(count))
                response.body = .stream(length: length) { [self] writer in
                    try await writer.write(part)
                    // Until another node is asked.
                    try await clock.advance(by: .seconds(1)) { asked.count >= 2 }
                    try await clock.sleep(for: .seconds(100))
                }
            case .damage:
                bytes[bytes.count / 2] ^= 1
                response.body = HTTPBody(bytes)
            case .closedPort, nil: response.body = HTTPBody(bytes)
            }
            return response
        }
    }

    /// - Parameter repairs: pulls from the same source that may fail before the last one.
    private func pull(
        with faults: [Fault], isDirect: Bool = false, repairs: Int = 0
    ) async throws -> (Result<Image, any Error>, asked: [String], direct: Int) {
        let folder = try TestFolder()
        defer { folder.remove() }
        let loop = try EventLoop(name: "relay")
        defer { loop.stop() }
        let store = try ImageStore(directory: folder.path + "/from", time: SystemTime())
        var tar = TarBuilder()
        tar.add("data", text: String(repeating: "0123456789", count: 30_000))
        try Files.write(folder.path + "/root.tar", tar.finished)
        let reference = try ImageReference("app:1")
        _ = try await store.importRootFileSystem(folder.path + "/root.tar", reference: reference)
        let manifest = try await store.manifest(of: "app:1")
        let layer = try #require(manifest.layers.first).digest
        // Only a node that is silent lets time pass.
        let clock = HandClock()
        let cluster = Cluster(store, layer: layer, faults, isDirect: isDirect, clock)
        let servers = try cluster.start(in: folder.path, loop)
        let target = try ImageStore(directory: folder.path + "/to", time: SystemTime())
        let wanted = reference.with(digest: manifest.digest)
        let source = NodeImageSource(wanted, through: cluster, time: clock)
        let pull = ImagePull(wanted, from: source, into: target, sharing: SharedDownloads())
        for _ in 0..<repairs { _ = try? await pull.run() }
        let result: Result<Image, any Error>
        do {
            let image = try await pull.run()
            // As a service names it.
            #expect(try await target.image(named: "app:1@\(manifest.digest)").id == image.id)
            #expect(image.tags.isEmpty, "a tag would go on to mean this image when the other node has a newer one")
            result = .success(image)
        } catch { result = .failure(error) }
        // The last word is not waited for.
        try await eventually { ["PUT", "DELETE"].contains(cluster.asked.last ?? "") }
        for server in servers { await server.shutdown(within: .milliseconds(100)) }
        return (result, cluster.asked, cluster.directCount)
    }

    @Test(arguments: [false, true]) func missingLayerComesFromAnotherNode(isDirect: Bool) async throws {
        let (image, asked, direct) = try await pull(with: [.cut(100_000)], isDirect: isDirect)
        _ = try image.get()
        #expect(asked == ["whole avoiding ", "bytes=100000- avoiding n0", "PUT"])
        #expect(direct == (isDirect ? 2 : 0))
    }

    @Test func aNodeThatHangsIsFollowedByAnother() async throws {
        let (image, asked, _) = try await pull(with: [.silence(100_000)], isDirect: true)
        _ = try image.get()
        // It goes on behind what had been read by then.
        #expect(asked.count == 3 && asked[1].hasSuffix(" avoiding n0") && asked.last == "PUT", "\(asked)")
    }

    /// The leader hands on what the node sends, and others need not try.
    @Test func aNodeWithAClosedPortSendsThroughTheLeader() async throws {
        let (image, asked, direct) = try await pull(with: [.closedPort], isDirect: true)
        _ = try image.get()
        #expect(asked == ["whole avoiding ", "DELETE closed n0", "whole avoiding ", "PUT"] && direct == 0)
    }

    @Test func damagedContentIsRefused() async throws {
        let (image, asked, _) = try await pull(with: [.damage])
        #expect(throws: ImageError.self) { try image.get() }
        #expect(asked == ["whole avoiding ", "DELETE"])
    }

    @Test func afterDamagedContentAnotherNodeIsAsked() async throws {
        let (image, asked, _) = try await pull(with: [.damage], repairs: 1)
        _ = try image.get()
        #expect(asked.contains("whole avoiding n0"), "\(asked)")
    }
}
