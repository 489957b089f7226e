import HTTP
import Platform
import TestSupport
import Testing

@testable import Daemon

/// Calls every route as every kind of caller, and compares what the gate does with `rights.txt`.
@Suite(.timeLimit(.minutes(15))) struct RightsTableTests {
    private static let path = Files.parent(of: #filePath) + "/rights.txt"

    @Test func gateAdmitsTheCallersOfTheTable() async throws {
        let directory = try TemporaryDirectory("rights")
        let probe = try RightsProbe(auditPath: directory.file("audit.log"))
        for line in try Files.readText(Self.path).lines where !line.isEmpty && !line.hasPrefix("#") {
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
