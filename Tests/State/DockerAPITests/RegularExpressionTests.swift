import DockerAPI
import Glibc
import TestSupport
import Testing

@Suite struct RegularExpressionTests {
    private static let strict = RegularExpression.Rules(bytes: 512, steps: 2_000, capturesGroups: true)
    private static let lenient = RegularExpression.Rules(bytes: 512, steps: 2_000, isLenient: true)

    private func expression(_ pattern: String) throws -> RegularExpression {
        try RegularExpression(pattern, Self.strict)
    }

    @Test(arguments: [
        ("", "abc", true), ("b", "abc", true), ("^b", "abc", false), ("c$", "abc", true), ("^abc$", "abc", true),
        ("^a.c$", "a\u{e9}c", true), ("^.$", "\n", false), ("(?s)^.$", "\n", true), ("a|b|cd", "xcd", true),
        ("^(a|b)*$", "abba", true), ("^(?:ab)+$", "aba", false), ("^a?b$", "b", true), ("^a{2,3}$", "aaaa", false),
        ("^a{2,}$", "aaaa", true), ("^a{2}$", "aa", true), ("a{2", "a{2", true), ("^a+?$", "aaa", true),
        (#"^\d+\.\d+$"#, "1.22", true), (#"^\w+\s\W$"#, "ab_1 !", true), (#"\bweb\b"#, "my-web-1", true),
        (#"\bweb\b"#, "myweb", false), (#"^\Bx"#, "x", false), ("^[a-c_-]+$", "a-b_c", true), ("^[^a-c]$", "b", false),
        ("^[]a]+$", "]a", true), (#"^[\d.]+$"#, "10.0", true), (#"^[^\s]$"#, " ", false), ("(?i)WEB", "my Web", true),
        ("(?i:w)EB", "wEB", true), ("(?i:w)EB", "web", false), ("(?i)[a-c]", "B", true), ("()", "", true),
        (#"^[\D]$"#, "x", true), (#"^[\Dx1]$"#, "1", true), (#"^[\w-.]+$"#, "a-b.c", true), (#"^[\w-.]$"#, ",", false),
        (#"a\_b"#, "a_b", true), ("^[[:upper:][:digit:]_]+$", "A_1", true), ("[[:^alpha:]]", "ab", false),
        ("(?i)[[:^lower:]]", "A", false),
    ])
    func aPatternMatches(pattern: String, text: String, expected: Bool) throws {
        for rules in [Self.strict, Self.lenient] {
            #expect(try RegularExpression(pattern, rules).matches(text) == expected, "\(pattern) \(text)")
        }
    }

    @Test(arguments: [
        ("^a{2}{3}$", "aaaaaa", "aaaa"), ("^a**$", "aa", "b"), ("^a{1,1500}b", "ab", "b"), ("a)", "a)", "a"),
        (#"^\q\é$"#, "qé", "q"), ("{2}", "{2}", "2"),
    ])
    func onlyLenientRulesAcceptWhatGoRefuses(pattern: String, matching: String, other: String) throws {
        let lenient = try RegularExpression(pattern, .init(bytes: 512, steps: 4_096, isLenient: true))
        #expect(lenient.matches(matching) && !lenient.matches(other))
        #expect(throws: RegularExpression.Failure.self) { try expression(pattern) }
    }

    @Test func aCountWithoutLowerBoundIsTextInGoAndARepetitionInPOSIX() throws {
        #expect(try expression("^a{,2}$").matches("a{,2}"))
        #expect(try RegularExpression("^a{,2}$", Self.lenient).matches("aa"))
    }

    @Test(arguments: [
        "(", ")", "a)", "[a", "*", "a**", "a{2}{3}", "a{3,2}", "a{2000}", "[b-a]", #"\"#, #"\p{L}"#, "(?P<n>a)",
        "[[:letter:]]", "(a{1000}){1000}", String(repeating: "(", count: 100) + String(repeating: ")", count: 100),
        "((((()){1000}){1000}){1000}){1000}", String(repeating: "a", count: 600),
    ])
    func invalidPatternIsRefused(pattern: String) {
        #expect(throws: RegularExpression.Failure.self) { try expression(pattern) }
    }

    private static let groups: [(String, String, [String]?)] = [
        ("b(.)", "abcbd", ["bc", "c"]), ("x", "abc", nil), ("^(a+)(a*)$", "aaa", ["aaa", "aaa", ""]),
        ("^(a+?)(a*)$", "aaa", ["aaa", "a", "aa"]), ("^(a??)(a*)$", "a", ["a", "", "a"]),
        ("^(?:(a)|(b))+$", "ab", ["ab", "a", "b"]), ("(a|ab)(c|bcd)", "abcd", ["abcd", "a", "bcd"]),
        ("((a)b)?c", "c", ["c", "", ""]),
        ("(?i)^WEB-(.{1,2}?)(.*)", "web-\u{e9}1x", ["web-\u{e9}1x", "\u{e9}", "1x"]),
        (#"^geo-(.*?)-([^\-]+?)$"#, "geo-my-db-v1", ["geo-my-db-v1", "my-db", "v1"]), ("(a*)*", "b", ["", ""]),
        ("a(b{2,3})", "abbbb", ["abbb", "bbb"]), ("()", "", ["", ""]),
    ]

    /// As Go's `FindStringSubmatch` has them.
    @Test(arguments: groups)
    func groupsTakeWhatIsPreferred(pattern: String, text: String, expected: [String]?) throws {
        #expect(try expression(pattern).groups(in: text) == expected, "\(pattern) \(text)")
    }

    /// A matcher that tries one way after the other would not come back.
    @Test func noPatternTakesLong() throws {
        let text = String(repeating: "a", count: 2_000) + "b"
        #expect(try !expression("^(a+)+$").matches(text))
        #expect(try !expression("^(a|a|aa)*$").matches(text))
        #expect(try expression("^(a|a|aa)*$").groups(in: text) == nil)
        #expect(
            try !expression("^" + String(repeating: "a?", count: 100) + String(repeating: "c", count: 10)).matches(
                text))
    }

    /// Log options were matched by regcomp(3), so stored ones must keep their meaning.
    @Test func lenientRulesAgreeWithPOSIXOnTheCommonSyntax() throws {
        let classes = "alnum alpha blank cntrl digit graph lower print punct space upper xdigit".split(separator: " ")
        let atoms = ["a", "b", ".", "[ab]", "[^a]", "[]a-]", #"\w"#, #"\."#, #"\q"#] + classes.map { "[[:\($0):]]" }
        let counts = ["", "", "", "*", "+", "?", "{2}", "{1,2}", "{,2}", "{2,}", "{2}{2}", "**"]
        var random = Seeded(29)
        func pick(_ choices: [String]) -> String { choices[Int.random(in: 0..<choices.count, using: &random)] }
        func sequence(depth: Int) -> String {
            (0..<Int.random(in: 1...2, using: &random)).map { _ in
                let isGroup = depth > 0 && Int.random(in: 0..<4, using: &random) == 0
                return (isGroup ? "(\(sequence(depth: depth - 1))|\(pick(atoms)))" : pick(atoms)) + pick(counts)
            }.joined()
        }
        let characters = ["a", "a", "b", "q", "F", "G", "1", ".", "-", "]", "_", "~", " ", "\t", "\u{7f}"]
        var matches = 0
        for _ in 0..<500 {
            let pattern = pick(["", "^"]) + sequence(depth: 1) + pick(["", "$"])
            let own = try RegularExpression(pattern, Self.lenient)
            var posix = regex_t()
            try #require(regcomp(&posix, pattern, REG_EXTENDED | REG_NOSUB) == 0, "\(pattern)")
            defer { regfree(&posix) }
            for length in 0..<12 {
                let text = (0..<length / 2).map { _ in pick(characters) }.joined()
                let expected = regexec(&posix, text, 0, nil, 0) == 0
                #expect(own.matches(text) == expected, "\(pattern) \(text)")
                if expected { matches += 1 }
            }
        }
        #expect((1_000...5_000).contains(matches), "both answers are frequent")
    }

    @Test func damagedPatternsAreRefusedOrMatchAlikeInBothMachines() async throws {
        let corpus = Self.groups.map(\.0) + [#"^[[:alpha:]\d-]{2,5}\b$"#, "(?is:a|b)*?c{3,}"]
        let spice = ["(", ")", "[", "]", "[:", ":]", "{", "}", "{999999999}", "\\", "|", "*", "(?", "-", "\u{e9}"]
        let mutator = Mutator(corpus.map { Array($0.utf8) }, spice: spice.map { Array($0.utf8) }, seed: 29)
        try await mutator.feed(atLeast: 2_000) { bytes, _ in
            let pattern = String(decoding: bytes, as: UTF8.self)
            var accepted = 0
            for rules in [Self.strict, Self.lenient] {
                guard let expression = try? RegularExpression(pattern, rules) else { continue }
                accepted += 1
                for text in ["", "abcd", "web-\u{e9}1x"] {
                    #expect(expression.matches(text) == (expression.groups(in: text) != nil), "\(pattern) \(text)")
                }
            }
            return accepted == 2
        }
    }
}
