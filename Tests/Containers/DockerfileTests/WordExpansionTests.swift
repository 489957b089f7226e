import TestSupport
import Testing

@testable import Dockerfile

struct WordExpansionTests {
    private static let values = ["x": "one", "empty": "", "path": "/a/b/c.tar.gz", "y_1": "two"]

    private func expand(_ word: String) throws -> String {
        try WordExpansion(escape: UInt8(ascii: "\\")) { Self.values[$0] }.expand(word)
    }

    @Test(
        "variables, quotes and escapes, as the Dockerfile reference has them",
        arguments: [
            ("$x", "one"), ("${x}s", "ones"), ("$xs", ""), ("$y_1", "two"), ("\\$x", "$x"), ("'$x'", "$x"),
            ("\"$x a\"", "one a"), ("\"\\$x \\a\"", "$x \\a"), ("a\\ b", "a b"), ("$", "$"), ("$/", "$/"), ("a$", "a$"),
            ("${x:-d}", "one"), ("${none:-d}", "d"), ("${empty:-d}", "d"), ("${empty-d}", ""), ("${none-d}", "d"),
            ("${x:+d}", "d"), ("${empty:+d}", ""), ("${empty+d}", "d"), ("${none:-${x}}", "one"),
            ("${none:-$x/${y_1}}", "one/two"), ("${path#*/}", "a/b/c.tar.gz"), ("${path##*/}", "c.tar.gz"),
            ("${path%.*}", "/a/b/c.tar"), ("${path%%.*}", "/a/b/c"), ("${path/b/X}", "/a/X/c.tar.gz"),
            ("${path//[ab]/X}", "/X/X/c.tXr.gz"), ("${x:?no}", "one"), ("a\\", "a"), ("\"a\\\"b\"", "a\"b"),
        ])
    func expansion(_ word: String, _ expected: String) throws { #expect(try expand(word) == expected) }

    @Test(
        "what cannot be replaced says why",
        arguments: [
            ("${none:?is needed}", "none: is needed"), ("${none?}", "none: is not allowed to be unset"),
            ("${empty:?}", "empty: is not allowed to be empty"), ("${x", "syntax error: missing '}'"),
            ("${}", "syntax error: bad substitution"), ("${x:=a}", "unsupported modifier (=) in substitution of x"),
            ("'a", "unexpected end of statement while looking for matching single-quote"),
        ])
    func problems(_ word: String, _ message: String) {
        let problem = #expect(throws: WordExpansion.Problem.self) { try expand(word) }
        #expect(problem?.description == message)
    }

    @Test("damaged and greedy words end")
    func damage() {
        #expect(throws: WordExpansion.Problem.self) { try expand(String(repeating: "${x:-", count: 10_000)) }
        let long = String(repeating: "a", count: 200_000)
        let expansion = WordExpansion(escape: 0x5C) { _ in long }
        #expect(throws: WordExpansion.Problem.self) { try expansion.expand("$a$a$a$a$a$a") }
        var random = Seeded(1)
        var accepted = 0
        for _ in 0..<5_000 {
            let bytes = (0..<12).map { _ in Array("$${}:-+?#%/x*\\'\" é".utf8).randomElement(using: &random) ?? 0 }
            if (try? expand(String(decoding: bytes, as: UTF8.self))) != nil { accepted += 1 }
        }
        #expect(accepted > 0)
    }
}
