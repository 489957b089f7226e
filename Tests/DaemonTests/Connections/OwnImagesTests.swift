import Channels
import HTTP
import Images
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Daemon
@testable import Registry

/// A worker's port, where other nodes read images.
@Suite(.timeLimit(.minutes(15))) struct OwnImagesTests {
    private static let authority = CertificateAuthority.make(clusterID: "c1")

    /// A leader that knows the workers "w1" and "w2".
    private final class Leader: ImageNodes {
        private let client: HTTPClient
        private let server: HTTPServer
        private let count = Mutex(0)

        init(in folder: String, _ loop: EventLoop) throws {
            server = HTTPServer(loop: loop) { request in
                let member = String(request.path.dropFirst(ImageRelay.membersPath.count))
                return HTTPResponse(["w1", "w2"].contains(member) ? .noContent : .notFound)
            }
            client = HTTPClient(try server.listen(on: .unix(folder + "/leader")), loop: loop)
        }

        /// How often it was asked.
        var askedCount: Int { count.withLock { $0 } }

        func askLeader(_ request: HTTPRequest) async throws -> HTTPResponse {
            count.withLock { $0 += 1 }
            return try await client.send(request)
        }
        func node(_ id: String, at address: String) async throws -> HTTPClient { client }
    }

    private static func credentials(_ nodeID: String) throws -> CurrentCredentials {
        CurrentCredentials(try TestCertificates.credentials(of: authority, nodeID, .worker))
    }

    private static func client(of port: WorkerPort, as nodeID: String, _ loop: EventLoop) throws -> HTTPClient {
        let links = ClusterLinks(try credentials(nodeID), loop: loop)
        let worker = ManagerEndpoint(nodeID: "w1", address: "\(port.address)")
        return HTTPClient(host: "w1", loop: loop) { try await links.stream(.images, to: worker) }
    }

    /// The certificate of a node that was removed is still good.
    @Test func membersReadImagesAndNothingElse() async throws {
        let folder = try TemporaryDirectory("own-images")
        let loop = try EventLoop(name: "own-images", time: HandClock())
        defer { loop.stop() }
        let clock = HandClock()
        let leader = try Leader(in: folder.path, loop)
        let routes = DistributionRoutes(images: try ImageStore(directory: folder.file("images"), time: SystemTime()))
        let port = try WorkerPort(
            on: .ipv4(.loopback, 0), try Self.credentials("w1"), loop: loop, whereabouts: Whereabouts(),
            images: OwnImages(routes, nodes: leader, time: clock).respond
        ) { [] }
        defer { port.close() }
        for (nodeID, image, other) in [("w2", 200, 404), ("removed", 403, 403)] {
            let client = try Self.client(of: port, as: nodeID, loop)
            #expect(try await client.send(HTTPRequest(.get, "/v2/")).status.code == image)
            #expect(try await client.send(HTTPRequest(.get, "/containers/json")).status.code == other)
        }
        #expect(leader.askedCount == 3, "a confirmed member is cached")
        clock.advance(by: .seconds(60))
        #expect(try await Self.client(of: port, as: "w2", loop).send(HTTPRequest(.get, "/v2/")).status == .ok)
        #expect(leader.askedCount == 4, "the confirmation expires after a minute")
    }

    @Test func aNodeThatSharesNoImagesSaysSo() async throws {
        let loop = try EventLoop(name: "own-images", time: HandClock())
        defer { loop.stop() }
        let port = try WorkerPort(
            on: .ipv4(.loopback, 0), try Self.credentials("w1"), loop: loop, whereabouts: Whereabouts()
        ) { [] }
        defer { port.close() }
        let error = await #expect(throws: HTTPError.self) {
            _ = try await Self.client(of: port, as: "w2", loop).send(HTTPRequest(.get, "/v2/"))
        }
        #expect(error?.isUnsent == true && error?.description.contains("does not share its images") == true)
    }
}
