import Testing

@testable import Engine

@Suite struct ConmonVersionTests {
    @Test(arguments: ["2.0.25", "2.0.30-dev", "2.0.9", "1.9.99"])
    func anOldVersionIsRefusedWithAdvice(version: String) {
        let error = #expect(throws: EngineError.self) {
            try Conmon.checkVersion("conmon version \(version)\ncommit: unknown\n", of: "/usr/bin/conmon")
        }
        #expect(error?.message.hasPrefix("/usr/bin/conmon has version \(version),") == true)
        #expect(error?.message.hasSuffix("Install conmon 2.0.31 or newer") == true)
    }

    @Test(arguments: ["2.0.31", "2.0.100", "2.1.6", "2.1.12+ds1", "3.0.0", "", "2", "main", "99999999999999999999.0.0"])
    func newAndUnknownVersionsAreAccepted(version: String) {
        #expect(throws: Never.self) {
            try Conmon.checkVersion("conmon version \(version)\ncommit: 1a2b3c\n", of: "/usr/bin/conmon")
        }
    }
}
