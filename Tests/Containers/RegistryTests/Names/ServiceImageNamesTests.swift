import ContainerTestSupport
import Engine
import HTTP
import Images
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Registry

/// What the image of a service means on the manager that was asked.
@Suite(.timeLimit(.minutes(15)), .enabled(if: canRunContainers)) struct ServiceImageNamesTests {
    private struct Answer: Decodable {
        var id: String?
        var warnings: [String]?
        enum CodingKeys: String, CodingKey {
            case id = "ID"
            case warnings = "Warnings"
        }
    }

    /// Deploys an image. Answers what the leader was told of it, what the user is told, and what docker's client would write.
    ///
    /// - Parameter domain: given a registry that has nothing.
    private static func deploy(
        _ image: (_ domain: String) -> String, isUpdate: Bool = false, runsElsewhere: Bool = false,
        registry answers: @escaping HTTPHandler = { _ in HTTPResponse(.notFound) }
    ) async throws -> (told: String?, warnings: [String], described: String?) {
        let folder = try TemporaryDirectory("names")
        let loop = try EventLoop(name: "names", time: HandClock())
        defer { loop.stop() }
        let registry = HTTPServer(loop: loop) { try await answers($0) }
        let domain = "\(try registry.listen(on: .ipv4(.loopback, 0)))"
        let name = image(domain)
        let engine = try await NodeEngine.open(
            .init(
                engineID: Identifier.random(), dataDirectory: folder.file("data"), runDirectory: folder.file("run")),
            loop: loop)
        // An archive without a file.
        try Files.write(folder.file("root.tar"), [UInt8](repeating: 0, count: 1024))
        _ = try await engine.images.importRootFileSystem(
            folder.file("root.tar"), reference: try ImageReference("\(domain)/here:1"))
        let told = Mutex<String?>(nil)
        var leader = Router()
        leader.get("/cluster/images") { _ in try .json([ClusterImage]()) }
        let spec = ServiceSpec(
            name: "web", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: name + former)))
        let service = Service(id: "s1", createdAt: WallClock.now(), spec: spec)
        leader.get("/services/s1") { _ in try .json(service) }
        leader.get("/services") { _ in try .json(runsElsewhere ? [service] : []) }
        for path in ["/services/create", "/services/{id}/update"] {
            leader.post(path) { request in
                told.withLock { $0 = request.headers[PinnedImage.field] }
                return HTTPResponse(.created, body: HTTPBody(#"{"ID":"s1","Warnings":null}"#))
            }
        }
        let answering = leader
        let names = ServiceImageNames(
            images: ClusterImages(engine: engine, loop: loop) { _ in 0 },
            leader: answering.respond, pushed: { _ in nil })
        var manager = Router()
        for path in ["/services/create", "/services/{id}/update"] {
            manager.post(path) { try await names.respond(to: $0) }
        }
        let body = #"{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"\#(name)"}}}"#
        let response = try await manager.respond(
            to: HTTPRequest(.post, isUpdate ? "/services/s1/update" : "/services/create", body: HTTPBody(body)))
        #expect(response.status == .created)
        let answer = try await response.decode(Answer.self)
        #expect(answer.id == "s1")
        let described = try? await names.describe(name, nil).descriptor.digest
        return (told.withLock { $0 }, answer.warnings ?? [], described.map { "\(name)@\($0)" })
    }

    private static let former = "@sha256:" + String(repeating: "0a", count: 32)

    @Test func anImageThatWasMadeHereRunsIfItsRegistryHasNone() async throws {
        let (image, warnings, described) = try await Self.deploy { "\($0)/here:1" }
        #expect(image?.contains("/here:1@sha256:") == true && image == described && warnings.isEmpty)
    }

    @Test func anImageThatIsNowhereIsWarnedOf() async throws {
        let (image, warnings, described) = try await Self.deploy { "\($0)/nowhere:1" }
        #expect(image?.hasSuffix("/nowhere:1") == true && described == nil && warnings.count == 1)
        #expect(warnings.first?.contains("No node has the image 127.0.0.1:") == true)
        #expect(warnings.first?.contains("clusterctl image load") == true)
    }

    /// scenarios.md, Updates and rollbacks, 8: the service keeps its digest. Its nodes have the image, but not under the tag.
    @Test func aServiceKeepsItsImageWhereTheRegistryHasNone() async throws {
        let (image, warnings, _) = try await Self.deploy({ "\($0)/app:1" }, isUpdate: true)
        #expect(image?.hasSuffix("/app:1" + Self.former) == true && warnings.count == 1)
        #expect(warnings.first?.contains("the one that the cluster already has is used") == true)
    }

    @Test func aNewServiceGetsTheImageOfAnotherWhereTheRegistryIsAway() async throws {
        let (image, warnings, _) = try await Self.deploy({ "\($0)/app:1" }, runsElsewhere: true)
        #expect(image?.hasSuffix("/app:1" + Self.former) == true && warnings.count == 1)
    }

    @Test func serviceKeepsItsImageIfTheRegistryNamesANewBuildAndLimitsItsDownload() async throws {
        let limited: HTTPHandler = { request in
            request.method == .head || request.path == "/v2/"
                ? HTTPResponse(.ok, headers: ["Docker-Content-Digest": "sha256:" + String(repeating: "0b", count: 32)])
                : HTTPResponse(HTTPStatus(429), headers: ["Retry-After": "3600"])
        }
        let (image, warnings, _) = try await Self.deploy({ "\($0)/app:1" }, isUpdate: true, registry: limited)
        #expect(image?.hasSuffix("/app:1" + Self.former) == true)
        #expect(warnings.first?.hasPrefix("The registry does not send the newer") == true)
    }
}
