import Testing

@testable import Stacks

@Suite struct PushReportTests {
    private func packet(_ text: String) -> String {
        "\(String(0x10004 + text.utf8.count, radix: 16).dropFirst())\(text)"
    }

    private func output(_ line: String, hasBands: Bool) -> [UInt8] {
        let report = packet("unpack ok\n") + packet(line + "\n") + "0000"
        let packets = [packet("\u{2}ng a failed to update ref\n"), packet("\u{1}"), packet("\u{1}" + report), "0000"]
        return Array((hasBands ? packets.joined() : report).utf8)
    }

    @Test(
        arguments: [
            ("failed to update ref", true), ("reference already exists", true),
            ("unable to migrate objects to permanent storage", true),
            ("pre-receive hook declined", false), ("unpacker error", false),
        ], [true, false])
    func onlyAFailureAfterTheDeploymentBecomesASuccess(failure: (String, Bool), hasBands: Bool) {
        let given = output("ng refs/heads/main \(failure.0)", hasBands: hasBands)
        let expected = failure.1 ? output("ok refs/heads/main", hasBands: hasBands) : given
        var report = PushReport { failure.1 }
        let whole = report.feed(given)
        let bytewise = given.flatMap { report.feed([$0]) }
        #expect(whole == expected && bytewise == expected)
    }

    @Test(arguments: ["no packets!!", "-00100030004", "000a\u{1}ffffx"]) func garbagePassesUnchanged(text: String) {
        var report = PushReport { true }
        let passed = report.feed(Array(text.utf8))
        #expect(passed == Array(text.utf8))
    }
}
