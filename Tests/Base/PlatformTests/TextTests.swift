import Platform
import Testing

/// Swift's own `split`, `==` and `hasPrefix` go by visible characters. Each case here has another result with them.
@Suite struct TextTests {
    @Test func separatorsBeforeAccentsAndVowelSignsAreFound() {
        for value in ["\u{301}a", "\u{E33}", "\u{1F3FD}", "\u{200D}x"] {
            let (name, rest) = "KEY=\(value)".cut(byte: "=")
            #expect(name == "KEY" && rest.map { Array($0.utf8) } == Array(value.utf8))
            #expect("KEY=\(value)".split(byte: "=").count == 2)
            #expect("/\(value)".hasPrefix(bytes: "/") && "/\(value)".contains(byte: "/"))
            #expect("/\(value)".after(bytes: "/")?.utf8.count == value.utf8.count)
        }
    }

    @Test func splitsLikeTheStandardLibrary() {
        for text in ["", "a", ":", "a:b", ":a::b:", "::"] {
            for omits in [true, false] {
                for limit in [0, 1, 2, .max] {
                    let expected = text.split(separator: ":", maxSplits: limit, omittingEmptySubsequences: omits)
                    #expect(text.split(byte: ":", maxSplits: limit, omittingEmptySubsequences: omits) == expected)
                }
            }
        }
        #expect("a:b:c".lastIndex(byte: ":") == "a:b:c".lastIndex(of: ":") && "abc".lastIndex(byte: ":") == nil)
    }

    @Test func linesMayEndAsOnWindows() {
        #expect("a\r\n\r\nb\rc\n".lines == ["a", "", "b\rc", ""])
        #expect("a\u{2028}b\u{B}c".lines == ["a\u{2028}b\u{B}c"])
    }

    @Test func longerSeparatorsAndWhiteSpaceAreFound() {
        #expect("unix:///x".cut(bytes: "://") == ("unix", "/x") && "x".cut(bytes: "://").after == nil)
        #expect("\u{E8}::\u{E9}b".cut(bytes: ":\u{E9}") == ("\u{E8}:", "b") && "ab".cut(bytes: "") == ("", "ab"))
        #expect(" a\t\u{301}b\r\n".words == ["a", "\u{301}b"] && " ".words.isEmpty)
    }

    @Test func composedAndDecomposedLettersDiffer() {
        #expect("\u{C9}" == "E\u{301}" && !"\u{C9}".hasSameBytes(as: "E\u{301}"))
        #expect("a".hasSameBytes(as: "a"[...]))
    }

    @Test func dictionariesRefuseToTakeOneNameForAnother() throws {
        #expect(try Dictionary(named: [("a", "1"), ("\u{C9}", "1"), ("a", "2")]) == ["a": "2", "\u{C9}": "1"])
        #expect(throws: LookalikeName("E\u{301}")) { try Dictionary(named: [("\u{C9}", "1"), ("E\u{301}", "2")]) }
        #expect(["\u{C9}": "1"][bytes: "\u{C9}"] == "1" && ["\u{C9}": "1"][bytes: "E\u{301}"] == nil)
    }

    @Test func trimmingLeavesAccentsAlone() {
        #expect(" \t a b\r\n".trimmed == "a b")
        #expect(Array("a \u{301}".trimmed.utf8) == Array("a \u{301}".utf8))
    }

    @Test func savedTextSkipsAByteOrderMarkAndNamesWrongLines() throws {
        #expect(try SavedText([0xEF, 0xBB, 0xBF] + Array("a\r\nb".utf8)).lines == ["a", "b"])
        #expect(throws: SavedText.Mistake.notUTF8(line: 2)) { try SavedText(Array("a\n".utf8) + [0xE9, 10]) }
        #expect(throws: SavedText.Mistake.utf16) { try SavedText([0xFF, 0xFE, 0x61, 0]) }
    }

    @Test func suggestionsAreNear() {
        #expect(Suggestion.distance("deploy", "depoly") == 1)
        #expect(Suggestion.distance("", "abc") == 3)
        #expect(Suggestion.nearest(to: "xyz", among: ["ls", "rm"]) == nil)
        #expect(Suggestion.nearest(to: "insp", among: ["ls", "inspect"]) == "inspect")
        #expect(Suggestion.nearest(to: String(repeating: "x", count: 1000), among: ["ls"]) == nil)
    }
}
