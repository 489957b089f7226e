import Foundation
import Platform
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(15)), .enabled(if: Probe.canCreateNetworkNamespaces)) struct ThreadIsolationTests {
    /// The namespaces and user IDs of the calling thread.
    private static func settings() throws -> [String] {
        try ["net", "mnt"].map {
            try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/thread-self/ns/\($0)")
        }
            + Files.readText("/proc/thread-self/status").lines.filter { $0.hasPrefix("Uid:") }.map { String($0) }
    }

    @Test func wokenTaskKeepsTheSettingsOfTheProcess() async throws {
        let folder = try TemporaryDirectory()
        let namespace = try NetworkNamespace.create(at: folder.file("ns"))
        defer { try? namespace.remove() }
        let before = try Self.settings()
        let inside = try await namespace.perform {
            try ThreadIsolation.unshareMounts()
            try UserRange(root: 1 << 20).ownNewFiles()
            // Idle threads of the pool end after five seconds, so the task needs a new one.
            sleep(7)
            return try Self.settings()
        }
        #expect(Set(inside).subtracting(before).count == 3)
        #expect(try Self.settings() == before)
    }

    @Test func checkPassesOnlyIfTheRuntimeCallsTheHook() async throws {
        try await ThreadIsolation.verify()
        let startedElsewhere = Task {}
        await #expect(throws: ThreadIsolation.UnsupportedRuntime.self) {
            try await ThreadIsolation.verify { startedElsewhere }
        }
    }

    @Test func startedThreadHasTheSettingsOfTheProcess() async throws {
        let before = try Self.settings()
        let (results, sender) = AsyncStream.makeStream(of: [String].self)
        try await runOnThread(named: "isolated") {
            try ThreadIsolation.unshareMounts()
            startThread(named: "started") { sender.yield((try? Self.settings()) ?? []) }
        }
        var iterator = results.makeAsyncIterator()
        #expect(await iterator.next() == before)
    }
}
