import Access
import ContainerTestSupport
import DockerAPI
import Foundation
import HTTP
import Images
import Platform
import Testing

@testable import Builder
@testable import Engine

/// A node with the routes for builds, and contexts for them.
struct BuildSite: Sendable {
    let node: NodeEngine
    let builder: ImageBuilder
    let routes: [APIRoute]
    let router: Router
    let folder: TestFolder
    let loop: EventLoop

    /// The answer to `POST /build`.
    struct Answer {
        var text = ""
        var image: String?
        var error: String?
        var code: Int?
    }

    /// Runs a test on a node with the test image.
    static func with(time: any TimeSource = SystemTime(), _ body: (BuildSite) async throws -> Void) async throws {
        let folder = try TestFolder()
        let loop = try EventLoop(name: "build-test", time: time)
        let site = try await open(folder, loop)
        _ = try await site.node.images.load(archive: TestImage.archive.get())
        do { try await body(site) } catch {
            await site.close()
            throw error
        }
        await site.close()
    }

    static func open(_ folder: TestFolder, _ loop: EventLoop) async throws -> BuildSite {
        var configuration = NodeEngine.Configuration(
            engineID: "n1", dataDirectory: folder.path + "/data", runDirectory: folder.path + "/run")
        configuration.cgroupParent = "/martlet-test/\(Identifier.random().prefix(8))"
        let node = try await NodeEngine.open(configuration, loop: loop)
        let builder = ImageBuilder(engine: node)
        let routes = APIRoutes { routes in
            BuildRoutes(builder: builder).register(in: &routes)
            ImageRoutes(node: node, parseChanges: ConfigurationChanges.parse).register(in: &routes)
            UsageRoutes(node: node, buildCache: builder.cacheUsage).register(in: &routes)
        }
        let router = Router(unchecked: routes.all)
        return BuildSite(node: node, builder: builder, routes: routes.all, router: router, folder: folder, loop: loop)
    }

    private func close() async {
        for record in await node.containers.list() {
            Issue.record("container \(record.name) was left")
            try? await node.containers.remove(record.id, force: true)
        }
        loop.stop()
        folder.remove()
    }

    /// What `docker build` sends: a Dockerfile and other files.
    static func context(_ dockerfile: String, _ fill: (inout TarBuilder) -> Void = { _ in }) -> [UInt8] {
        var tar = TarBuilder()
        tar.add("Dockerfile", text: dockerfile)
        fill(&tar)
        return tar.finished
    }

    func start(
        _ context: [UInt8], _ query: [(String, String?)] = [], headers: HTTPHeaders = HTTPHeaders()
    ) async throws -> HTTPResponse {
        try await router.respond(
            to: HTTPRequest(
                .post, "/v1.41/build", query: [("networkmode", "none")] + query, headers: headers,
                body: HTTPBody(context)))
    }

    func build(
        _ context: [UInt8], _ query: [(String, String?)] = [], headers: HTTPHeaders = HTTPHeaders()
    ) async throws -> Answer {
        let response = try await start(context, query, headers: headers)
        var answer = Answer()
        for line in try await response.body.collect(upTo: 64 << 20).split(separator: 10) where line.count > 2 {
            let message = try #require(try JSONSerialization.jsonObject(with: Data(line)) as? [String: Any])
            answer.text += message["stream"] as? String ?? ""
            if let aux = message["aux"] as? [String: String] { answer.image = aux["ID"] }
            if let error = message["error"] as? String {
                answer.error = error
                answer.code = (message["errorDetail"] as? [String: Any])?["code"] as? Int
            }
        }
        return answer
    }

    /// Builds, and expects that it succeeds.
    func made(_ context: [UInt8], _ query: [(String, String?)] = []) async throws -> (image: Image, text: String) {
        let answer = try await build(context, query)
        #expect(answer.error == nil)
        let id = try #require(answer.image, "\(answer.text)")
        return (try await node.images.image(named: id), answer.text)
    }

    /// What a command prints in a container of an image.
    func run(_ image: Image, _ script: String, user: String? = nil) async throws -> [String] {
        var specification = ContainerSpecification(
            id: Identifier.randomHex(bytes: 32), name: Identifier.random(), image: image.id.description,
            network: ContainerNetwork(namespacePath: nil, hosts: "", resolverConfiguration: "", isIsolated: true))
        specification.entrypoint = ["/bin/sh", "-c", script]
        specification.user = user
        _ = try await node.containers.create(specification)
        try await node.containers.start(specification.id)
        _ = try await node.containers.wait(specification.id)
        var cursor = node.containers.logReader(specification.id).cursor(.init()) { true }
        var lines: [String] = []
        while let more = try await cursor.next() { lines += more.map { String(decoding: $0.bytes, as: UTF8.self) } }
        try await node.containers.remove(specification.id, force: true, withVolumes: true)
        return lines
    }

    /// The names in an image's topmost layer, as tar lists them.
    func members(_ image: Image, layer: Int? = nil) async throws -> [String] {
        let blobs = try await node.images.stepLayers(of: image)
        let blob = try #require(layer.map { blobs[$0] } ?? blobs.last).blob
        let tar = Process()
        tar.executableURL = URL(fileURLWithPath: "/bin/tar")
        tar.arguments = ["tf", node.images.content.path(blob)]
        let output = Pipe()
        tar.standardOutput = output
        try tar.run()
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        tar.waitUntilExit()
        #expect(tar.terminationStatus == 0)
        return text.split(separator: "\n").map(String.init)
    }
}
