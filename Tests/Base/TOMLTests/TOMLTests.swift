import Foundation
import Platform
import TOML
import TestSupport
import Testing

@Suite struct TOMLTests {
    private static let documents = [
        "title = \"a\\tb\\u00e9\\U0001F600\" # note\n'k e y' = 'c:\\dir'\n\"\" = \"\"\n1.2 = true\n",
        "a = \"\"\"\nline \\\n   on\"\"\"\"\nb = '''\r\nx''y'''''\n",
        "n = [0, -17, +1_000, 0xdead_BEEF, 0o17, 0b101, 9223372036854775807]\nf = [1.5, -0.0, 6e2, 1_0.0_1E-3, -inf, nan]\n",
        "t = [1979-05-27T07:32:00Z, 1979-05-27 00:32:00.99-07:00, 2024-02-29, 07:32:00, 1979-05-27t07:32:00]\n",
        "[a.b.c]\nx = 1\n[a]\ny.z = 2\n[a.y.w]\n[ d . \"e\" ]\n",
        "[[p]]\nn = 1\n[p.q]\nm = 2\n[[p.r]]\n[[p]]\n[p.q]\n",
        "i = { a = 1, b.c = [ { d = {} } ], b.e = 'x' }\nl = [\n  1, # one\n  [],\n]\n",
    ].map { Array($0.utf8) }
    private static let spice = [
        "\"", "'", "\"\"\"", "\\", "\\u", "\n", "\r", "[", "]", "[[", "{", "}", ".", ",", "=", "_", "#", " ", "0", "e",
        "-", ":",
        "[a]\n", "[a.b]\n", "[[a]]\n", "[p]\n", "a.b = 1\n", "b.c.x = 1\n", "q.z = 1\n", "i.z = 1\n", "\u{7F}", "é",
    ].map { Array($0.utf8) }

    private static func description(of value: TOMLValue) -> String {
        switch value {
        case .table(let entries):
            "{"
                + entries.map { "\(Digest.hex($0.key.utf8))=\(description(of: $0.value))" }.sorted().joined(
                    separator: ",") + "}"
        case .array(let values): "[" + values.map(description).joined(separator: ",") + "]"
        case .string(let text): "s" + Digest.hex(text.utf8)
        case .boolean(let flag): "\(flag)"
        case .integer(let number): "i\(number)"
        case .float(let number): number.isNaN ? "nan" : "f\(number.bitPattern)"
        case .time: "time"
        }
    }

    /// Compares each document with Python's tomllib, and returns the number of those that both accept.
    private func compareWithPython(_ documents: [[UInt8]]) async throws -> Int {
        let input = documents.map { Data($0).base64EncodedString() + "\n" }.joined()
        let output = try await Program("python3").output(
            [Files.parent(of: #filePath) + "/describe.py"], input: Array(input.utf8), limit: 64 << 20,
            loop: EventLoop(name: "toml"))
        let expected = String(decoding: output.stdout, as: UTF8.self).words
        try #require(expected.count == documents.count)
        for (document, wanted) in zip(documents, expected) where wanted != "skip" {
            let own = (try? TOMLValue(document)).map(Self.description) ?? "error"
            #expect(own == wanted, "\(String(decoding: document, as: UTF8.self).debugDescription)")
        }
        return expected.count { $0.hasPrefix("{") }
    }

    @Test func valuesKeepTheirOrderAndTheirText() throws {
        let document = try TOMLValue(Array("z = 8_000\na = 1979-05-27 07:32:00\n[[m]]\nk = 'v'".utf8))
        #expect(document.table?.map(\.key) == ["z", "a", "m"])
        #expect(document["z"]?.text == "8000" && document["a"]?.text == "1979-05-27 07:32:00")
        #expect(document["m"]?.array?.first?["k"]?.text == "v")
    }

    @Test(arguments: [1, 2] as [UInt64]) func damagedDocumentsAreReadAsByPython(seed: UInt64) async throws {
        var mutator = Mutator(Self.documents, spice: Self.spice, seed: seed)
        #expect(try await compareWithPython(Self.documents) == Self.documents.count)
        #expect(try await compareWithPython((0..<10_000).map { _ in mutator.next() }) > 300)
    }

    @Test func damagedDocumentsGiveAValueOrALine() async throws {
        try await Mutator(Self.documents, spice: Self.spice, seed: 3).feed { bytes, _ in
            do throws(TOMLError) { _ = try TOMLValue(bytes) } catch {
                #expect((1...bytes.count { $0 == 10 } + 1).contains(error.line))
                return false
            }
            return !bytes.isEmpty
        }
    }

    @Test func errorsNameTheirLineAndTheLimit() {
        let tooDeep = "line 1: tables and arrays are nested deeper than 64 levels"
        let cases = [
            ("a = 1\n\na = 2", "line 3: 'a' is defined twice"),
            ("a = text", "line 1: expected a value. Text needs quotes"),
            ("\na = \"\"\"x\ny", "line 2: the quote is not closed"),
            ("a = " + String(repeating: "[", count: 10_000), tooDeep),
            (String(repeating: "a.", count: 10_000) + "a = 1", tooDeep),
            (String(repeating: "#", count: 1 << 20 + 1), "line 1: the file has more than 1 MiB"),
        ]
        for (text, message) in cases {
            #expect(#expect(throws: TOMLError.self) { try TOMLValue(Array(text.utf8)) }?.description == message)
        }
    }

    @Test func filesFromOtherEditorsGiveTheSameValuesOrNameTheCause() throws {
        let saved = try TOMLValue([0xEF, 0xBB, 0xBF] + Array("a = \"\"\"x\r\ny\"\"\"\r\n".utf8))
        #expect(saved["a"]?.text == "x\ny")
        #expect(
            #expect(throws: TOMLError.self) { try TOMLValue([0xFF, 0xFE, 97, 0]) }?.message.contains("UTF-") == true)
    }

    /// `TOML_TEST` names the folder `tests` of github.com/toml-lang/toml-test.
    @Test(.enabled(if: ProcessInfo.processInfo.environment["TOML_TEST"] != nil))
    func publicTestFilesAreAcceptedOrRefused() async throws {
        let folder = ProcessInfo.processInfo.environment["TOML_TEST"] ?? ""
        let names = try Files.readText(folder + "/files-toml-1.0.0").lines.filter { $0.hasSuffix(".toml") }
        let documents = try names.map { try Files.read("\(folder)/\($0)") }
        for (name, document) in zip(names, documents) {
            #expect(((try? TOMLValue(document)) != nil) == name.hasPrefix("valid/"), "\(name)")
        }
        #expect(try await compareWithPython(documents) > 150)
    }

    @Test func lenientReadingKeepsUnknownEscapesAndExtendsAnEmptyArray() throws {
        let escapes = Array(#"a = """\$b \ \1\t\\""""#.utf8)
        let tables = Array("a = []\n[[a]]\nb = 1\n[[a]]\nb = 2".utf8)
        #expect(try TOMLValue(escapes, isLenient: true)["a"]?.text == "\\$b \\ \\1\t\\")
        #expect(try TOMLValue(tables, isLenient: true)["a"]?.array?.map { $0["b"]?.text } == ["1", "2"])
        for bytes in [escapes, tables] { #expect(throws: TOMLError.self) { try TOMLValue(bytes) } }
        for text in ["a = [1]\n[[a]]", "a = []\n[a]", #"a = "\$""#, #"a = """\"#] {
            #expect(throws: TOMLError.self) { try TOMLValue(Array(text.utf8), isLenient: true) }
        }
    }
}
