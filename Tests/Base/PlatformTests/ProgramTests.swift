import Platform
import Testing

@Suite(.timeLimit(.minutes(10))) struct ProgramTests {
    private func failure(of script: String) async throws -> Program.Failure? {
        let loop = try EventLoop(name: "programs")
        return await #expect(throws: Program.Failure.self) { try await Program("sh").run("-c", script, loop: loop) }
    }

    @Test func missingProgramNamesItsPackage() {
        let failure = #expect(throws: Program.Failure.self) {
            try Program("no-such-program", package: "tools").require()
        }
        #expect(
            failure?.kind == .missing
                && failure?.description == "no-such-program is not installed. Run 'apt install tools'")
    }

    @Test func failureHasTheFirstMessageWithoutPasswords() async throws {
        let failure = try await failure(
            of: "echo 'cannot reach https://me:secret@git.test/' >&2; echo later >&2; exit 1")
        #expect(
            failure?.kind == .other && failure?.description.hasPrefix("sh has failed: cannot reach https://") == true)
        #expect(
            failure?.complaint.hasSuffix("later") == true
                && "\(failure?.description ?? "")\(failure?.complaint ?? "")".contains("secret") == false)
    }

    @Test(.enabled(if: Program("python3").path != nil))
    func programThatChangesFilesIsKilledWithItsParent() async throws {
        let loop = try EventLoop(name: "programs")
        defer { loop.stop() }
        // 2 is PR_GET_PDEATHSIG.
        let script = "from ctypes import *; n = c_int(); CDLL(None).prctl(2, byref(n)); print(n.value)"
        #expect(try await Program("python3", diesWithParent: true).run("-c", script, loop: loop) == "9")
        #expect(try await Program("python3").run("-c", script, loop: loop) == "0")
    }

    @Test func fullDiskIsToldApart() async throws {
        #expect(try await failure(of: "echo 'write: No space left on device' >&2; exit 1")?.kind == .diskFull)
    }
}
