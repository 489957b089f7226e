import Glibc
import Platform
import Testing

@testable import clusterctl

@Suite struct TimeOptionTests {
    private func seconds(_ text: String) -> Double? {
        (try? LogQuery.unixTime(text, now: Timestamp(seconds: 1_000), Arguments(path: ["logs"]), option: "since"))
            .flatMap { Double($0) }
    }

    @Test(
        arguments: [
            ("10m", 400), ("0", 0), ("12.5", 12.5), ("1970-01-02Z", 86_400), ("1970-01-02+01:00", 82_800),
            ("1970-01-01T01Z", 3_600),
            ("1970-01-01T00:01-01:00", 3_660), ("1970-01-01T00:00:01.5Z", 1.5), ("1970-02-30", nil), ("1970-01", nil),
            ("today", nil), ("", nil),
        ] as [(String, Double?)])
    func dockersFormsAreRead(text: String, expected: Double?) { #expect(seconds(text) == expected) }

    @Test(arguments: [
        ("2026-07-03", 0), ("2026-07-03T18", 1_080), ("2026-01-03T18:30", 1_110), ("2026-07-03T18:30:15.5", 1_110),
    ])
    func aTimeWithoutAZoneIsLocal(text: String, minutes: Int) throws {
        var instant = time_t(try #require(seconds(text)))
        var local = tm()
        localtime_r(&instant, &local)
        #expect(local.tm_mday == 3)
        #expect(Int(local.tm_hour * 60 + local.tm_min) == minutes)
    }
}
