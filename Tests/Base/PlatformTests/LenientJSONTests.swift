import Platform
import TestSupport
import Testing

/// Documents of other programs are read as Go reads them.
struct LenientJSONTests {
    private struct Document: Decodable, Equatable {
        struct Nothing: Decodable, Equatable {}
        var user: String?
        var labels: [String: String]?
        var ports: [String: Nothing]?
        var lists: [[String]]?
    }

    private func read(_ text: String) throws -> Document {
        try JSON.decodeLeniently(Document.self, from: Array(text.utf8))
    }

    @Test(arguments: [
        #"{"USER":"a"}"#, #"{"\u0055ser":"a"}"#, #"{"uſer":"a"}"#, #"{"user":"","User":"a"}"#,
        #"{"User":"b","user":"a"}"#, #"{"User":"a","user":null}"#,
    ])
    func theLastMemberInAnyCaseCounts(text: String) throws { #expect(try read(text).user == "a") }

    @Test func keysOfDictionariesKeepTheirCase() throws {
        #expect(try read(#"{"Labels":{"a":"1","A":"2","":"3"}}"#).labels == ["a": "1", "A": "2", "": "3"])
    }

    @Test func nullIsEmpty() throws {
        let document = try read(#"{"user":null,"labels":{"a":null},"ports":{"80":null},"lists":[null,["x"]]}"#)
        #expect(document == Document(labels: ["a": ""], ports: ["80": .init()], lists: [[], ["x"]]))
    }

    @Test func theStrictDecoderStaysStrict() throws {
        #expect(try JSON.decode(Document.self, from: Array(#"{"User":"a"}"#.utf8)).user == nil)
        #expect(throws: DecodingError.self) {
            try JSON.decode(Document.self, from: Array(#"{"lists":[null]}"#.utf8))
        }
    }

    @Test(arguments: [
        ("[]", "the document must be an object"), (#"{"lists":1}"#, "member 'lists' must be a list"),
        (#"{"Labels":{"a":1}}"#, "member 'Labels.a' must be a String"),
    ])
    func errorsNameTheMember(text: String, reason: String) {
        let error = #expect(throws: DecodingError.self) { try read(text) }
        #expect(error?.reason == reason)
    }

    @Test func damagedDocumentsAreReadOrRefusedWithAReason() {
        var random = Seeded(28)
        let whole = Array(#"{"USER":"a","Labels":{"a":null},"ports":{"80":null},"lists":[null,["x"]]}"#.utf8)
        var accepted = 0
        for _ in 0..<3_000 {
            var bytes = whole
            bytes[Int.random(in: bytes.indices, using: &random)] = whole.randomElement(using: &random) ?? 0
            do {
                _ = try JSON.decodeLeniently(Document.self, from: bytes)
                accepted += 1
            } catch {
                #expect((error as? DecodingError)?.reason.isEmpty == false)
            }
        }
        #expect(accepted > 0)
    }
}
