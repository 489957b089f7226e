import Platform
import TestSupport
import Testing

@testable import Engine

struct HookInputTests {
    /// Runs the hook as a runtime does, and writes its input late. Answers the hook's output, then the exit codes of both.
    private func run(_ hook: RuntimeConfiguration.Hook) async throws -> String {
        let script = #"{ sleep 0.2; printf '{"id": "a\\b $x"}'; } | "$@"; echo "${PIPESTATUS[*]}""#
        let arguments = ["-c", script, "runtime", hook.path] + (hook.args ?? []).dropFirst()
        let loop = try EventLoop(name: "hook")
        defer { loop.stop() }
        return try await ChildProcess.run(.init("/bin/bash", arguments), timeout: .seconds(120), loop: loop).stdoutText
    }

    @Test func hookThatEndsAtOnceDoesNotBreakThePipe() async throws {
        #expect(try await run(RuntimeConfiguration.Hook(path: "/bin/true").withBufferedInput) == "0 0\n")
    }

    @Test func hookKeepsItsNameArgumentsInputAndExitCode() async throws {
        let script = #"head -z -n 1 /proc/$$/cmdline | tr '\0' '\n'; echo "$1"; cat; exit 7"#
        let hook = RuntimeConfiguration.Hook(path: "/bin/sh", args: ["vendor", "-c", script, "zero", "$(a) *"])
        #expect(try await run(hook.withBufferedInput) == "vendor\n$(a) *\n{\"id\": \"a\\b $x\"}\n0 7\n")
    }

    @Test func onlyCrunHasAReleaseNumber() {
        #expect(OCIRuntime.crunRelease("crun version 1.8.1").map { $0 == (1, 8) } == true)
        #expect(OCIRuntime.crunRelease("crun version 1.17").map { $0 == (1, 17) } == true)
        #expect(OCIRuntime.crunRelease("runc version 1.1.5") == nil && OCIRuntime.crunRelease("crun version") == nil)
    }
}
