import Platform
import Testing

@testable import Doctor

@Suite struct HelperProgramTests {
    @Test(arguments: [
        ("HAProxy version 2.6.12-1+deb12u2 2025/04/29", [2, 6, 12]),
        ("rsync  version 3.2.7  protocol version 32", [3, 2, 7]),
        ("btrfs-progs v6.2\n", [6, 2]), ("no version 7", []), ("99999999999999999999.1", []),
    ])
    func theVersionIsFoundInTheOutput(output: String, version: [Int]) {
        #expect(HelperProgram.version(in: output) == version)
    }

    @Test func aSlowProgramIsNotMissing() async throws {
        let loop = try EventLoop(name: "test")
        defer { loop.stop() }
        var program = HelperProgram(name: "sleep", package: "coreutils", versionFlag: "infinity", neededFor: "tests")
        #expect(await program.installedVersion(timeout: .milliseconds(1), loop: loop) == [])
        program.name = "no-such-program"
        #expect(await program.installedVersion(loop: loop) == nil)
    }

    @Test(
        arguments: [
            ("conmon", [2, 0, 25], [Finding.Severity.error]), ("conmon", [2, 1], []), ("haproxy", [2, 4], [.warning]),
            ("haproxy", [2, 10], []), ("restic", nil, [.warning]),
        ] as [(String, [Int]?, [Finding.Severity])])
    func missingAndOldProgramsAreFindings(name: String, version: [Int]?, severities: [Finding.Severity]) throws {
        var report = NodeReport(
            name: "a", version: "", system: "", ports: .init(cluster: 1, dataPath: 2, wireGuard: 3), addresses: [])
        try #require(HelperProgram.all.first { $0.name == name }).record(version, in: &report)
        #expect(report.findings.map(\.severity) == severities)
    }
}
