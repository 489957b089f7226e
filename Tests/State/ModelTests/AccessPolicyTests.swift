import Foundation
import Model
import Testing

@Suite struct AccessPolicyTests {
    @Test func unknownKindIsRejectedWithTheListOfKinds() throws {
        let rule = Data(#"{"kind": "cow", "access": "read"}"#.utf8)
        #expect {
            try JSONDecoder().decode(AccessPolicy.Rule.self, from: rule)
        } throws: { error in
            guard case .dataCorrupted(let context) = error as? DecodingError else { return false }
            return context.debugDescription.hasPrefix("must be one of *, service, task")
                && context.debugDescription.hasSuffix("not 'cow'")
        }
    }

    @Test func rulesSurviveEncoding() throws {
        let text = #"{"access":"write","kind":"key","prefix":"app\/"}"#
        let rule = try JSONDecoder().decode(AccessPolicy.Rule.self, from: Data(text.utf8))
        #expect(rule.kind == .key && rule.access == .write)
        #expect(try JSONDecoder().decode(AccessPolicy.Rule.self, from: JSONEncoder().encode(rule)) == rule)
    }
}
