import Foundation
import Platform
import TestSupport
import Testing

@testable import Platform

/// `JSON` beside Foundation's coders: what one writes the other reads, and both refuse the same.
@Suite struct JSONTests {
    private enum Mode: String, Codable {
        case plain
        case odd = "o\"dd\\"
    }

    private enum Event: Codable, Equatable {
        case started
        case moved(from: String, to: String)
        case count(Int)
    }

    private struct Part: Codable, Equatable {
        var int8: Int8 = .min
        var uint64: UInt64 = .max
        var double = 0.1
        var float: Float = 3
    }

    private struct Whole: Codable, Equatable {
        var zebra = "ä\u{1F600}\u{0}\u{1f}\"\\/\n\r\t\u{8}\u{c}\u{7f}"
        var antelope: String?
        var isTrue = true
        var numbers = [0, -1, Int.max, Int.min]
        var mode = Mode.odd
        var part = Part()
        var parts: [Part?] = [Part(), nil]
        var map = ["b": [1.5, 1e300, -0.0], "a": [], "a b": [2], "a!": [], "a\"": [3]]
        var events = [Event.started, .moved(from: "a", to: "b"), .count(3)]
        var data = Data([1, 2, 255])
        var nested = [[[String]]]([[["x"], []], []])
        var byNumber = [1: "one", 20: "twenty"]
        var time = Timestamp(seconds: 1, nanoseconds: 5)
    }

    /// Members of two types in one object, nested containers, and elements in one by one.
    private struct Manual: Codable, Equatable {
        var part = Part()
        var inner = 7
        var list = ["a", "b"]

        private enum Keys: String, CodingKey { case outer, list, float }
        private enum Inner: String, CodingKey { case value }

        init() {}

        init(from decoder: any Decoder) throws {
            part = try Part(from: decoder)
            let container = try decoder.container(keyedBy: Keys.self)
            inner = try container.nestedContainer(keyedBy: Inner.self, forKey: .outer).decode(Int.self, forKey: .value)
            var elements = try container.nestedUnkeyedContainer(forKey: .list)
            list = []
            while !elements.isAtEnd { list.append(try elements.decode(String.self)) }
        }

        func encode(to encoder: any Encoder) throws {
            try part.encode(to: encoder)
            var container = encoder.container(keyedBy: Keys.self)
            var nested = container.nestedContainer(keyedBy: Inner.self, forKey: .outer)
            var elements = container.nestedUnkeyedContainer(forKey: .list)
            try nested.encode(inner, forKey: .value)
            for element in list { try elements.encode(element) }
            // The later one counts.
            try container.encode(part.float, forKey: .float)
        }
    }

    private func foundation(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(value), as: UTF8.self)
    }

    private func compare<Value: Codable & Equatable>(_ value: Value) throws {
        let bytes = try JSON.encode(value)
        #expect(String(decoding: bytes, as: UTF8.self) == (try foundation(value)))
        #expect(try JSON.decode(Value.self, from: bytes) == value)
        #expect(try JSONDecoder().decode(Value.self, from: Data(bytes)) == value)
    }

    @Test func bothWriteAndReadTheSame() throws {
        try compare(Whole())
        try compare(Manual())
        try compare([Event]())
        try compare("text")
        try compare(-12)
        try compare([String: Int]())
        try compare(Dictionary(uniqueKeysWithValues: (0..<2_000).map { ("key\n\($0)", $0) }))
    }

    /// Strings are searched eight bytes at a time.
    @Test(arguments: ["\"", "\\", "\n", "\u{0}", "\u{1f}", " ", "!", "#", "]", "\u{7f}", "ä", "\u{1F600}"])
    func aSpecialCharacterIsFoundAtEachPlaceOfAString(character: String) throws {
        for place in 0...18 {
            try compare(String(repeating: "a", count: place) + character + String(repeating: "b", count: 18 - place))
        }
    }

    @Test func aNumberThatJSONDoesNotKnowIsRefused() {
        #expect(throws: EncodingError.self) { try JSON.encode([Double.nan]) }
    }

    @Test func byteOrderMarkAndLastCommaAreSkippedAsByFoundation() throws {
        let text = Array("\u{feff}{\"a\": [1, 2, ],\n}".utf8)
        #expect(
            try JSON.decode([String: [Int]].self, from: text)
                == JSONDecoder().decode([String: [Int]].self, from: Data(text)))
        for wrong in ["[,]", "[1,,]", "{,}"] {
            #expect(throws: DecodingError.self) { try JSON.decode(Tree.self, from: Array(wrong.utf8)) }
        }
        #expect(throws: DecodingError.self) { try JSON.decodeLeniently([Int].self, from: Array("[1,]".utf8)) }
    }

    @Test func indentedTextHasOneValueOnEachLineAndLeavesStringsAlone() throws {
        let value = ["a": [#"[{",:\"#, "}"], "b": []]
        let lines = ["{", #"  "a" : ["#, #"    "[{\",:\\","#, #"    "}""#, "  ],", #"  "b" : []"#, "}"]
        #expect(String(decoding: try JSON.encodeIndented(value), as: UTF8.self) == lines.joined(separator: "\n"))
    }

    @Test(arguments: [
        (Array("[1 2]".utf8), "unexpected text at byte 3"), (Array("[\n1\n2]".utf8), "unexpected text in line 3"),
        ([0xff, 0xfe, 0x5b, 0, 0x5d, 0], "the file is UTF-16. Save it as UTF-8"),
    ]) func syntaxErrorNamesItsPlaceOrTheEncoding(bytes: [UInt8], reason: String) {
        let error = #expect(throws: DecodingError.self) { try JSON.decode([Int].self, from: bytes) }
        #expect(error?.reason == reason)
    }

    @Test func spacesAndEscapesAreRead() throws {
        let text = " { \"a\\u0062\" : [ \"\\ud83d\\ude00\\/\\b\\f\" , \"\" ] ,\n\t\"c\":[]}\r\n"
        #expect(
            try JSON.decode([String: [String]].self, from: Array(text.utf8)) == [
                "ab": ["😀/\u{8}\u{c}", ""], "c": [],
            ])
    }

    @Test(arguments: [
        (#"{"parts":[{"int8":1},{"int8":1000}]}"#, "parts.1.int8"), (#"{"parts":[{},{"int8":"1"}]}"#, "parts.1.int8"),
        (#"{"parts":[{"int8":null}]}"#, "parts.0.int8"), (#"{"parts":[{"int8":1}],"other":{},"text":1}"#, "text"),
    ]) func anErrorNamesTheValue(text: String, path: String) {
        struct Sample: Decodable {
            var parts: [Strict]
            var text: String?
            struct Strict: Decodable {
                var int8: Int8
                init(from decoder: any Decoder) throws {
                    let container = try decoder.container(keyedBy: Keys.self)
                    int8 = container.contains(.int8) ? try container.decode(Int8.self, forKey: .int8) : 0
                }
                enum Keys: String, CodingKey { case int8 }
            }
        }
        do {
            _ = try JSON.decode(Sample.self, from: Array(text.utf8))
            Issue.record("\(text) was read")
        } catch let error as DecodingError {
            let found: [any CodingKey] =
                switch error {
                case .typeMismatch(_, let context), .valueNotFound(_, let context), .keyNotFound(_, let context),
                    .dataCorrupted(let context):
                    context.codingPath
                @unknown default: []
                }
            #expect(found.map(\.stringValue).joined(separator: ".") == path)
        } catch { Issue.record(error) }
    }

    /// Any JSON, as one reader sees it.
    private indirect enum Tree: Decodable, Equatable {
        case null
        case truth(Bool)
        case number(Double)
        case text(String)
        case list([Tree])
        case members([String: Tree])

        init(from decoder: any Decoder) throws {
            let container = try decoder.singleValueContainer()
            if container.decodeNil() {
                self = .null
            } else if let truth = try? container.decode(Bool.self) {
                self = .truth(truth)
            } else if let number = try? container.decode(Double.self) {
                self = .number(number)
            } else if let text = try? container.decode(String.self) {
                self = .text(text)
            } else if let list = try? container.decode([Tree].self) {
                self = .list(list)
            } else {
                self = .members(try container.decode([String: Tree].self))
            }
        }
    }

    /// Texts with bytes that were changed, lost and added.
    @Test func damagedTextIsReadAsByFoundationOrRefused() throws {
        let texts = [
            #"{"a":[1,-2.5e3,true,null],"b\u0041":{"c":"\n\ud83d\ude00ä"}}"#, #"[[],{},"",0,[{"x":[false]}]]"#,
        ]
        let alphabet = Array(#"{}[]",:\u0tfn1.e-+ "#.utf8) + [0, 0x80, 0xc3]
        var random = Seeded(1)
        var accepted = 0
        for _ in 0..<4_000 {
            var bytes = Array((texts.randomElement(using: &random) ?? "").utf8)
            for _ in 0..<Int.random(in: 1...3, using: &random) {
                let place = Int.random(in: 0..<bytes.count, using: &random)
                switch Int.random(in: 0..<3, using: &random) {
                case 0: bytes[place] = alphabet.randomElement(using: &random) ?? 0
                case 1: bytes.remove(at: place)
                default: bytes.insert(alphabet.randomElement(using: &random) ?? 0, at: place)
                }
            }
            guard let mine = try? JSON.decode(Tree.self, from: bytes) else { continue }
            accepted += 1
            let other = try? JSONDecoder().decode(Tree.self, from: Data(bytes))
            #expect(mine == other, "\(String(decoding: bytes, as: UTF8.self))")
        }
        #expect(accepted > 0)
    }

    @Test func whatIsTooDeepIsRefused() {
        for depth in [JSON.depthLimit + 1, 1_000_000] {
            let bytes = [UInt8](repeating: UInt8(ascii: "["), count: depth)
            #expect(throws: DecodingError.self) { try JSON.decode([Int].self, from: bytes) }
        }
    }
}
