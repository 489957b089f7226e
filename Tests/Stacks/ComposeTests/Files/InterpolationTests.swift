import Testing

@testable import Compose

struct InterpolationTests {
    private let variables = ["A": "one", "EMPTY": "", "B_2": "two"]

    private func expand(_ text: String) throws -> (String, missing: [String]) {
        var interpolation = Interpolation { variables[$0] }
        return (try interpolation.expand(text), interpolation.missing)
    }

    @Test(arguments: [
        ("plain", "plain"), ("$A-$B_2", "one-two"), ("${A}x", "onex"), ("$$A", "$A"), ("$${A}", "${A}"),
        ("${X:-d}", "d"), ("${EMPTY:-d}", "d"), ("${EMPTY-d}", ""), ("${X-d}", "d"), ("${A:-d}", "one"),
        ("${A:+y}", "y"), ("${EMPTY:+y}", ""), ("${EMPTY+y}", "y"), ("${X+y}", ""), ("${A:?no}", "one"),
        ("${EMPTY?no}", ""), ("${X:-${Y:-${A}}}", "one"), ("${X:-a b}c", "a bc"), ("é${A}é", "éoneé"),
        ("^a+$", "^a+$"), ("$(date)", "$(date)"), ("pa$5word", "pa$5word"), ("$ $é$-$A", "$ $é$-one"), ("$$$", "$$"),
        (#"${X:-{"a":{}}}"#, #"{"a":{}}"#), (#"${A:-{"a":{}}}${A}"#, "oneone"), ("${X:-a{b}", "a{b"),
        ("${X:-{{.Task.Slot}}}", "{{.Task.Slot}}"), ("{${A}}", "{one}"),
    ])
    func variablesAreReplaced(text: String, result: String) throws {
        let (value, missing) = try expand(text)
        #expect(value == result)
        #expect(missing.isEmpty)
    }

    /// scenarios.md, Compose files, 4: defaults and replacements say nothing of missing variables.
    @Test func onlyNeededVariablesAreMissing() throws {
        #expect(try expand("${X:+${X},}B").missing.isEmpty)
        #expect(try expand("${X:+${X},}B").0 == "B")
        #expect(try expand("a$X-${Y}").missing == ["X", "Y"])
        #expect(try expand("a$X-${Y}").0 == "a-")
        #expect(try expand("${X:-$Y}").missing == ["Y"])
    }

    @Test(arguments: [
        ("${X:?set it}", "the variable X must have a value: set it"),
        ("${EMPTY:?}", "the variable EMPTY must have a value"), ("${A", "'${' without '}'"),
        ("${}", "'${}' does not begin with the name of a variable"),
        ("${5}", "'${5}' does not begin with the name of a variable"), ("${A/x/y}", "'${A/x/y}' is not supported"),
    ])
    func wrongTextsAreExplained(text: String, problem: String) {
        #expect {
            try expand(text)
        } throws: { error in
            (error as? Interpolation.Problem)?.message.hasPrefix(problem) == true
        }
    }

    @Test func lengthAndDepthAreLimited() {
        let long = String(repeating: "x", count: 1 << 20)
        var interpolation = Interpolation { _ in long }
        #expect(throws: Interpolation.Problem.self) {
            try interpolation.expand(String(repeating: "$A", count: 100))
        }
        let deep = String(repeating: "${X:-", count: 100) + String(repeating: "}", count: 100)
        #expect(throws: Interpolation.Problem.self) { try expand(deep) }
    }
}
