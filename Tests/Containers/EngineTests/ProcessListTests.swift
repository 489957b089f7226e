import Glibc
import Platform
import Testing

@testable import Engine

struct ProcessListTests {
    private static let hasPs: Bool = (try? Program("ps", package: "procps").require()) != nil

    private func read(_ pids: [Int32], _ options: String) async throws -> ProcessList? {
        let loop = try EventLoop(name: "ps")
        defer { loop.stop() }
        return try await ProcessList.read(pids, options: options.split(byte: " ").map(String.init), loop: loop)
    }

    @Test("the lines of ps, threads too; the last column keeps its spaces")
    func lines() throws {
        let table = """
            UID   PID  PPID CMD
            root   12     1 sleep 1 2
            -       -     - -
            broken
            """
        let list = try ProcessList(table)
        #expect(list.titles == ["UID", "PID", "PPID", "CMD"])
        #expect(list.processes == [["root", "12", "1", "sleep 1 2"], ["-", "-", "-", "-"]])
    }

    @Test("a table without process IDs is refused", arguments: ["", "CMD\nsh\n", "\n\n"])
    func refused(_ table: String) {
        #expect(throws: EngineError.self) { try ProcessList(table) }
    }

    @Test(.enabled(if: hasPs), arguments: ["-e -o pid", "ax -o pid", "-A -o pid=REAL -o ppid=PID"])
    func optionsDoNotAddProcesses(_ options: String) async throws {
        #expect(try await read([getpid()], options)?.processes.map(\.first) == ["\(getpid())"])
    }

    @Test(.enabled(if: hasPs), arguments: ["-p 1", "--pid 1", "1", "-q 1", "q 1", "-u root", "-N", "--ppid 1"])
    func otherSelectionsAreRefused(_ options: String) async {
        await #expect(throws: EngineError.self) { try await read([getpid()], options) }
    }

    @Test(.enabled(if: hasPs)) func manyProcessesAreListedAndExitedOnesAreSkipped() async throws {
        // Above the kernel's highest process ID.
        let exited = Array(Int32(5_000_000)..<5_000_600)
        let list = try await read([getppid()] + exited + [getpid()], "-o pid")
        #expect(list?.processes == [["\(getppid())"], ["\(getpid())"]])
        #expect(try await read(exited, "-o pid") == nil)
    }
}
