import Glibc
import Platform
import Testing

@testable import DockerAPI

@Suite struct FilterTests {
    @Test(arguments: [("true", true), ("1", true), ("0", false), ("False", false)])
    func flags(text: String, isSet: Bool) throws {
        #expect(try QueryFilters(#"{"dangling":["\#(text)"]}"#)?.flag("dangling") == isSet)
    }

    @Test(arguments: [#"{"dangling":["maybe"]}"#, #"{"dangling":["true","false"]}"#])
    func invalidFlagIsRefused(text: String) {
        #expect(throws: OptionRefusal.self) { try QueryFilters(text)?.flag("dangling") }
    }

    @Test func labelsAreFoundByTheirBytes() {
        let labels = ["\u{C9}": "\u{E9}"]
        #expect(LabelSelector.matches("\u{C9}", labels) && LabelSelector.matches("\u{C9}=\u{E9}", labels))
        for other in ["E\u{301}", "E\u{301}=\u{E9}", "\u{C9}=e\u{301}"] {
            #expect(!LabelSelector.matches(other, labels))
        }
    }

    @Test func unusedObjectsAreChosenByAgeAndLabels() throws {
        let now = Timestamp(seconds: 10_000)
        let filters = try PruneFilters(#"{"until":["1h"],"label":["a"],"label!":["keep=1"]}"#, now: now)
        #expect(filters.match(createdAt: Timestamp(seconds: 6_400), labels: ["a": ""]))
        #expect(!filters.match(createdAt: Timestamp(seconds: 6_401), labels: ["a": ""]))
        #expect(!filters.match(createdAt: .zero, labels: [:]))
        #expect(!filters.match(createdAt: .zero, labels: ["a": "", "keep": "1"]))
        #expect(throws: OptionRefusal.self) { try PruneFilters(#"{"until":["soon"]}"#, now: now) }
        #expect(throws: OptionRefusal.self) { try PruneFilters(#"{"name":["x"]}"#, now: now) }
    }

    @Test(
        arguments: [
            ("2001-09-09Z", 999_993_600), ("2001-09-09+02:00", 999_986_400), ("2001-09-09T01Z", 999_997_200),
            ("2001-09-09T01:46-01:00", 1_000_003_560), ("2001-09-09T1Z", nil), ("2001-09", nil), ("2001-13-01", nil),
        ] as [(String, Int64?)])
    func untilTakesShortDates(text: String, seconds: Int64?) {
        #expect(PruneFilters.instant(text, now: .zero)?.seconds == seconds)
    }

    @Test(arguments: ["2001-09-09", "2001-09-09T00:00", "2001-09-09T00:00:00.5"])
    func untilWithoutAZoneIsTheTimeOfTheHost(text: String) throws {
        var (seconds, fields) = (time_t(try #require(PruneFilters.instant(text, now: .zero)).seconds), tm())
        localtime_r(&seconds, &fields)
        #expect([fields.tm_year, fields.tm_mon, fields.tm_mday, fields.tm_hour, fields.tm_min] == [101, 8, 9, 0, 0])
    }
}
