import CLinux
import DockerAPI
import Glibc
import Platform
import TestSupport
import Testing

@testable import Engine

@Suite(.timeLimit(.minutes(15)))
struct DetachScannerTests {
    /// scenarios.md, Containers and exec: one Ctrl-P in a shell under `run -it` → it reaches the shell within 0.5 s, and Ctrl-P
    /// Ctrl-Q still detaches.
    @Test("one Ctrl-P reaches the program within half a second, and both keys detach")
    func patience() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "keys", time: clock)
        defer { loop.stop() }
        var ends: [Int32] = [-1, -1]
        try checked(cl_pipe2(&ends, O_CLOEXEC), "pipe2")
        let program = try PipeEnd(owning: Descriptor(owning: ends[0]), for: .readable, loop: loop)
        let input = try PipeEnd(owning: Descriptor(owning: ends[1]), for: .writable, loop: loop)
        let scanner = DetachScanner(.standard, to: input, loop: loop)
        #expect(try await !scanner.write([16]))
        clock.advance(by: DetachScanner.patience)
        #expect(try await program.read() == [16])
        #expect(DetachScanner.patience < .milliseconds(500))
        #expect(try await !scanner.write([65, 16]))
        #expect(try await scanner.write([17]))
        #expect(try await program.read() == [65])

        let slow = DetachScanner(.standard, to: input, loop: loop)
        #expect(try await !slow.write([16]))
        clock.advance(by: .milliseconds(500))
        #expect(try await program.read() == [16])
        #expect(try await slow.write([17]))
    }
}
