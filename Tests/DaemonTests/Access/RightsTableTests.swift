import Access
import Agent
import ContainerTestSupport
import Engine
import HTTP
import Platform
import Registry
import TestSupport
import Testing

@testable import Daemon

/// Calls every route as every kind of caller, and compares what the gate does with `rights.txt`.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15))) struct RightsTableTests {
    private static func rows() throws -> [Substring] {
        try Files.readText(Files.parent(of: #filePath) + "/rights.txt").lines.filter {
            !$0.isEmpty && !$0.hasPrefix("#")
        }
    }

    /// Runs the body with a node that is in no cluster, and that listens nowhere.
    private func withNode(sharesImages: Bool = true, _ body: (LocalNode) async throws -> Void) async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let loops = try Loops(time: SystemTime())
        defer { for loop in [loops.api, loops.discovery, loops.cluster, loops.peers, loops.agent] { loop.stop() } }
        var settings = NodeEngine.Configuration(
            engineID: "n1", dataDirectory: folder.path + "/data", runDirectory: folder.path + "/run")
        settings.cgroupParent = "/martlet-test/\(Identifier.random().prefix(8))"
        let agent = NodeAgent(engine: try await NodeEngine.open(settings, loop: loops.agent), loop: loops.agent)
        var configuration = DaemonConfiguration()
        configuration.dataDirectory = settings.dataDirectory
        configuration.sharesImages = sharesImages
        try await body(LocalNode(configuration: configuration, agent: agent, loops: loops))
    }

    @Test(arguments: [true, false]) func everyRouteHasARow(sharesImages: Bool) async throws {
        let listed = Set(try Self.rows().map { String($0.cut(byte: "|").before).trimmed })
        try await withNode(sharesImages: sharesImages) { node in
            let missing = EngineAPIRoutes.routes(of: node).map { "\($0.method) \($0.pattern)" }.filter {
                !listed.contains($0)
            }
            #expect(missing == [])
        }
    }

    @Test func gateAdmitsTheCallersOfTheTable() async throws {
        let directory = try TemporaryDirectory("rights")
        try await withNode { node in
            let gate = EngineAPIRoutes.gate(of: node, audit: nil)
            let probe = try RightsProbe(auditPath: directory.file("audit.log")) { request in
                request.path.hasPrefix("/v2/") ? RepositoryRoutes.rights(for: request) : gate.route(request).rights
            }
            try await compareRows(with: probe)
        }
    }

    /// These paths match `/v{version}/...`.
    @Test func nounIsNoVersion() async throws {
        try await withNode { node in
            for path in ["/version/_ping", "/version/info"] {
                var request = HTTPRequest(.get, path)
                request.peer = HTTPPeer(entrance: .local(user: 0))
                let error = await #expect(throws: HTTPError.self) {
                    try await EngineAPIRoutes.gate(of: node, audit: nil).respond(to: request)
                }
                #expect(error?.status == .notFound)
            }
        }
    }

    private func compareRows(with probe: RightsProbe) async throws {
        for line in try Self.rows() {
            let cells = line.split(byte: "|").map { String($0).trimmed }
            let call = cells[0].split(byte: " ").map(String.init)
            let (method, path) = (HTTPMethod(call[0]), Self.example(of: call[1]))
            let seen = try await probe.row(method, path)
            #expect(seen == Array(cells.dropFirst()), "the gate says: \(cells[0]) | \(seen.joined(separator: " | "))")
            guard !path.hasPrefix("/v") || path.hasPrefix("/vo") else { continue }
            #expect(try await probe.row(method, "/v1.41" + path) == seen, "\(cells[0]) with a version")
        }
    }

    /// A path that matches a pattern.
    private static func example(of pattern: String) -> String {
        pattern.split(byte: "/", omittingEmptySubsequences: false).map { segment in
            segment.hasSuffix("...}") ? "a/b" : segment.hasPrefix("{") ? "a" : String(segment)
        }.joined(separator: "/")
    }
}
