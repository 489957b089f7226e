import Model
import Testing

@testable import Dispatcher

struct ReportedConditionsTests {
    @Test func noConditionsAreStoredAsNil() { #expect(Registrations.limited([]) == nil) }

    @Test func repeatedAndOversizedConditionsAreLimited() throws {
        let accents = "e" + String(repeating: "\u{301}", count: 10_000)
        let reported =
            [
                NodeCondition(.diskFull, message: accents), NodeCondition(.diskFull, message: "again"),
                NodeCondition(.init(rawValue: accents), message: "long kind"),
            ] + (0..<100).map { NodeCondition(.init(rawValue: "kind\($0)"), message: "unknown") }
        let kept = try #require(Registrations.limited(reported))
        #expect(kept.prefix(2).map(\.kind.rawValue) == ["disk-full", "kind0"])
        #expect(kept.count <= Registrations.Limits.conditions)
        #expect(kept[0].message.unicodeScalars.count == Registrations.Limits.problemCharacters)
    }
}
