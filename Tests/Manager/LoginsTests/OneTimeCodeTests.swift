import Platform
import Testing

@testable import Logins

@Suite struct OneTimeCodeTests {
    private let key = Array("12345678901234567890".utf8)

    /// RFC 6238, appendix B, with the last six digits.
    @Test(arguments: [(59, "287082"), (1_111_111_109, "081804"), (1_234_567_890, "005924"), (20_000_000_000, "353130")])
    func codesAreThoseOfTheStandard(seconds: Int64, code: String) {
        #expect(OneTimeCode.step(of: code, key: key, at: Timestamp(seconds: seconds)) == seconds / 30)
    }

    @Test func codeWorksOnceAndOnlyNearItsTime() {
        let step = { (seconds: Int64, last: Int64) in
            OneTimeCode.step(of: "081 804", key: key, at: Timestamp(seconds: 1_111_111_109 + seconds), after: last)
        }
        #expect([-60, -30, 30, 60].map { step($0, 0) != nil } == [false, true, true, false])
        #expect(step(0, 1_111_111_109 / 30) == nil)
        #expect(OneTimeCode.step(of: "", key: key, at: Timestamp(seconds: 59)) == nil)
    }
}
