import Platform
import TestSupport
import Testing

@testable import Daemon

@Suite struct HostShutdownTests {
    /// A host that is busy with its shutdown answers late. Containers are stopped all the same.
    @Test(arguments: [("echo stopping; exit 1", true), ("echo running", false), ("echo degraded; exit 1", false)])
    func systemdSaysWhetherTheHostStops(answer: String, isUnderWay: Bool) async throws {
        let directory = try TemporaryDirectory("shutdown")
        let clock = HandClock()
        let loop = try EventLoop(name: "test-shutdown", time: clock)
        defer { loop.stop() }
        let (systemctl, asked) = (directory.file("systemctl"), directory.file("asked"))
        let script = "#!/bin/sh\ntouch \(asked)\nwhile [ -e \(asked) ]; do sleep 0.01; done\n\(answer)\n"
        // Written by another process: a program that this one has open for writing, any child may inherit, and then it does not start.
        _ = try await ChildProcess.run(
            .init("install", ["-m", "755", "/dev/stdin", systemctl]), input: Array(script.utf8), loop: loop)
        async let result = HostShutdown.isUnderWay(systemctl: systemctl, loop: loop)
        try await eventually { Files.exists(asked) }
        clock.advance(by: .seconds(19))
        try await loop.settle()
        try Files.unlink(asked)
        #expect(await result == isUnderWay)
    }

    @Test func aHostWithoutSystemdIsNotStopping() async throws {
        let loop = try EventLoop(name: "test-shutdown", time: HandClock())
        defer { loop.stop() }
        #expect(await !HostShutdown.isUnderWay(systemctl: "/nonexistent/systemctl", loop: loop))
    }
}
