import TestSupport
import Testing

@testable import clusterctl

@Suite struct JSONElementsTests {
    private func elements(_ text: String, pieces: Int = .max, limit: Int = 100) throws -> [String] {
        var reader = JSONElements(limit: limit)
        var found: [String] = []
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            found += try reader.take(Array(rest.prefix(pieces))).map {
                "\($0.line):\(String(decoding: $0.bytes, as: UTF8.self))"
            }
            rest = rest.dropFirst(pieces)
        }
        try reader.finish()
        return found
    }

    @Test(arguments: [1, 2, 3, .max])
    func arrayIsCutWhereverItsBytesAre(pieces: Int) throws {
        let text = "[\n {\"a\": \"],\\\"}\", \"b\": [1, {}]} ,\n\n 2,\"x\" ]\n"
        #expect(
            try elements(text, pieces: pieces) == ["2:{\"a\": \"],\\\"}\", \"b\": [1, {}]}", "4:2", "4:\"x\""])
        #expect(try elements(" [ ] ", pieces: pieces).isEmpty)
    }

    @Test(
        arguments: [
            ("", 1, "there is no JSON array"), ("{}", 1, "must begin with '['"), ("[1", 1, "has no end"),
            ("[1,\n]", 2, "an element is missing"), ("[\n,1]", 2, "an element is missing"),
            ("[1]\n[", 2, "after the array"),
            ("[\n}]", 2, "one bracket too many"),
            ("[\n\"\(String(repeating: "x", count: 200))\"]", 2, "longer than 100B"),
        ] as [(String, Int, String)])
    func mistakeNamesItsLine(_ text: String, _ line: Int, _ message: String) {
        let error = #expect(throws: JSONElements.Mistake.self) { try elements(text) }
        #expect(error?.line == line && error?.message.contains(message) == true, "\(String(describing: error))")
    }

    @Test func damagedArraysNeverTrap() async throws {
        let corpus = [#"[{"key":"a","value":"\""},[1,2]]"#, "[]", " [ 1 , \"\\u0041\" ]"].map { Array($0.utf8) }
        let mutator = Mutator(corpus, spice: ["[", "]", "{", "\"", "\\", ","].map { Array($0.utf8) }, seed: 7)
        try await mutator.feed(atLeast: 5_000) { bytes, _ in
            (try? elements(String(decoding: bytes, as: UTF8.self), pieces: 7))?.isEmpty == false
        }
    }
}
