import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite(.timeLimit(.minutes(10))) struct ResticLockTests {
    @Test(arguments: [
        ("Load(<lock/0a>, 0, 0) returned error, retrying after 1s: file does not exist", true),
        ("Load(<lock/0a>, 0, 0) returned error, retrying after 1s: The specified key does not exist.", true),
        ("Load(<lock/0a>, 0, 0) returned error, retrying after 1s: connection lost", false),
        ("Load(<data/0a>, 0, 0) returned error, retrying after 1s: file does not exist", false),
        ("Remove(<lock/0a>) returned error, retrying after 1s: file does not exist", false),
    ])
    func onlyTheDownloadOfAMissingLockCountsAsAStall(line: String, isStall: Bool) {
        #expect(Restic.retriesMissingLock(line + "\n") == isStall)
    }

    @Test(.enabled(if: Probe.hasProgram("restic"), "needs restic"))
    func backupStartsAgainInsteadOfRetryingALockThatIsGone() async throws {
        let test = try await TestRepository()
        // restic lists a dangling link, and then cannot read it. The link is removed once restic has run into it.
        let lock = "target/volumes/locks/" + String(repeating: "a", count: 64)
        try await test.shell("ln -s gone \(lock)")
        let (restic, logs) = (test.restic, test.restic.host.resticDirectory)
        async let backup = restic.run(["backup", "--quiet", "--stdin"], input: Array("rows".utf8))
        // Later versions do not retry, and fail if the link stays.
        try await test.shell(
            """
            if restic version | grep -q '^restic 0.1[0-6]'; then
                for _ in $(seq 1200); do grep -rqs 'Load(<lock/' '\(logs)' && break; sleep 0.05; done
            fi
            rm \(lock)
            """)
        let output = try await backup
        #expect(!Restic.retriesMissingLock(output.stderrText))
        #expect(try await restic.snapshots().count == 1)
        #expect(try await !restic.hasLocks())
    }
}
