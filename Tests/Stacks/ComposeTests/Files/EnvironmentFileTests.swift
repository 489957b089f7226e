import TestSupport
import Testing

@testable import Compose

struct EnvironmentFileTests {
    private func values(_ text: String, isRaw: Bool = false) throws -> [String: String?] {
        let file = try EnvironmentFile(Array(text.utf8), file: ".env", isRaw: isRaw) { $0 == "HOME" ? "/root" : nil }
        return Dictionary(file.entries.map { ($0.name, $0.value) }) { $1 }
    }

    @Test(arguments: [
        ("A=1", "1"), ("A = 1 ", "1"), ("export A=1", "1"), ("A=", ""), ("A=x y # note", "x y"), ("A=x#y", "x#y"),
        ("A='x # $HOME'", "x # $HOME"), ("A='it\\'s'", "it's"), ("A=\"a\\nb\\t\\\"\\$c\"", "a\nb\t\"$c"),
        ("A=$HOME/x", "/root/x"), ("A=\"${HOME}\" # note", "/root"), ("B=2\nA=$B", "2"),
        ("\u{FEFF}# first\r\n\r\nA=1\r\n", "1"),
        ("A='two\nlines'", "two\nlines"), ("A=a=b", "a=b"), ("A=5$", "5$"), ("A=pa$5word", "pa$5word"),
        ("A=\"^a+$ $(date)\"", "^a+$ $(date)"),
        // The further forms that the parser of Docker Compose accepts.
        ("A: 1", "1"), ("A : 1 # note", "1"), ("A:1", "1"), ("export A: 'x y'", "x y"), ("A: \"x\\ty\" # note", "x\ty"),
        ("A: b=c", "b=c"), ("A=1:2", "1:2"), ("A: http://h:1/", "http://h:1/"), ("A:", ""), ("\texport\tA=1", "1"),
        ("exported=2\nA=$exported", "2"), ("a.b-c[1]=2\nA=1", "1"), ("A=\"x#y\"#note", "x#y"),
        ("A=\"two\r\nlines\"\r\n", "two\r\nlines"), ("A=${X:-y z}", "y z"), ("A=\"${X:-y}${HOME:+z}\"", "yz"),
        ("A=\"\\a\\b\\f\\v\\\\\\0123\\0999\\q\"", "\u{7}\u{8}\u{C}\u{B}\\S\\0999\\q"), ("A='C:\\x\\\\'", "C:\\x\\\\"),
        ("A=\\t", "\\t"),
    ])
    func valuesAreRead(text: String, value: String) throws {
        #expect(try values(text)["A"] == value)
    }

    @Test func linesMayEndWithACarriageReturnAlone() throws {
        let text = "# note\rA=1\rB='x\ry'\rC=3\r"
        #expect(try values(text) == ["A": "1", "B": "x\ry", "C": "3"])
        #expect(try values("A=1\rB=2\n", isRaw: true) == ["A": "1", "B": "2"])
        #expect(
            try EnvironmentFile(Array(text.utf8), file: ".env") { _ in nil }.entries.map(\.place.line) == [2, 3, 5])
    }

    @Test func otherEncodingsThanUTF8AreRefused() {
        let problem = { (bytes: [UInt8]) -> String in
            do {
                _ = try EnvironmentFile(bytes, file: ".env") { _ in nil }
                return ""
            } catch { return "\(error)" }
        }
        for bytes: [UInt8] in [[0xFF, 0xFE, 65, 0, 61, 0, 49, 0], [0xFE, 0xFF, 0, 65, 0, 61, 0, 49]] {
            #expect(problem(bytes) == ".env:1: the file is UTF-16. Save it as UTF-8")
        }
        #expect(
            problem(Array("A=1\nB=".utf8) + [0xE9]) == ".env:2: the variable B is not UTF-8. Save the file as UTF-8")
        #expect(problem(Array("A=1\n# ".utf8) + [0xE9]) == "")
    }

    @Test func aNameAloneHasNoValue() throws {
        #expect(try values("A\nB=1")["A"] == .some(nil))
    }

    @Test func rawValuesStayAsTheyAre() throws {
        #expect(try values("A='x' $HOME # y", isRaw: true)["A"] == "'x' $HOME # y")
        #expect(try values("A:B=1", isRaw: true) == ["A:B": "1"])
    }

    /// scenarios.md, Compose files, 3: dollar signs in a password.
    @Test func vanishingPartsAreReported() throws {
        let hash = "$2a$10$abcd/efgh"
        #expect(try values("KEY='\(hash)'")["KEY"] == hash)
        let file = try EnvironmentFile(Array("# one\nKEY=\(hash)".utf8), file: ".env") { _ in nil }
        #expect(file.entries.map(\.value) == ["$2a$10/efgh"])
        #expect(file.notices.map(\.place) == [Place(file: ".env", line: 2)])
        #expect(file.notices.first?.message.hasPrefix("the variable abcd has no value") == true)
    }

    @Test func expansionIsLimitedForTheWholeFile() {
        let doubling = "A=x\n" + String(repeating: "A=$A$A\n", count: 20)
        #expect(throws: ComposeError.self) { try values(doubling + String(repeating: "B=$A\n", count: 100)) }
    }

    @Test(arguments: [("A=1\nFOO$ bar", 2), ("=x", 1), ("A='x", 1), ("\nA=\"x\" y", 2), ("two words=1", 1)])
    func errorsSayWhere(text: String, line: Int) {
        #expect {
            try values(text)
        } throws: { error in
            (error as? ComposeError)?.place == Place(file: ".env", line: line)
        }
    }

    @Test func damagedFilesNeverTrap() {
        var random = Seeded(7)
        let pieces = [
            "A", "=", "'", "\"", "\\", "$", "{", "}", "\n", "#", " ", "export ", ":", "0123", "é", "\r", "\u{0}",
        ]
        var accepted = 0
        for _ in 0..<5_000 {
            let text = (0..<Int.random(in: 0..<20, using: &random)).map { _ in
                pieces.randomElement(using: &random) ?? ""
            }
            let file = try? EnvironmentFile(Array(text.joined().utf8), file: ".env") { _ in nil }
            if file?.entries.isEmpty == false { accepted += 1 }
        }
        #expect(accepted > 0)
    }
}
