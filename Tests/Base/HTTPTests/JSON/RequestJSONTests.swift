import HTTP
import Testing

/// Requests are read as Docker reads them, whatever the route.
@Suite struct RequestJSONTests {
    private enum Mode: String, Decodable { case vip, dnsrr }

    private struct Part: Decodable, Equatable {
        var count: UInt64?
        var ratio: Double?
        enum CodingKeys: String, CodingKey {
            case count = "Count"
            case ratio = "Ratio"
        }
    }

    private struct Request: AcceptsWithoutEffect {
        static let acceptedWithoutEffect: Set = ["CheckDuplicate"]

        var name: String
        var labels: [String: String]?
        var parts: [Part]?
        var mode: Mode?
        var isForced: Bool?
        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case labels = "Labels"
            case parts = "Parts"
            case mode = "Mode"
            case isForced = "Force"
        }
    }

    private func decode(_ text: String) throws -> Request {
        try RequestJSON.decode(Request.self, from: Array(text.utf8))
    }

    private func problem(_ text: String) -> String {
        do {
            _ = try decode(text)
            return ""
        } catch {
            return (error as? HTTPError).map { "\($0.status.code) \($0.message)" } ?? "\(error)"
        }
    }

    @Test func errorsSpellAFieldAsTheModelDoes() {
        for count in ["1.5", "-1", "true"] {
            let message = problem(#"{"name":"a","parts":[{"COUNT":\#(count)}]}"#)
            #expect(message == "400 invalid JSON: member 'Parts.[0].Count' must be a UInt64")
        }
    }

    @Test func namesThatWouldBecomeOneAreRefused() throws {
        for other in ["E\u{301}", #"E\u0301"#] {
            let words = problem("{\"Name\":\"a\",\"Labels\":{\"\u{C9}\":\"1\",\"x\":\"\\\"{\",\"\(other)\":\"2\"}}")
            #expect(words.hasPrefix("400 'E\u{301}' is given twice"), "\(words)")
        }
        let request = try decode(
            "{\"Name\":\"a\",\"Labels\":{\"\u{C9}\":\"E\u{301}\",\"\u{E9}\":\"\"},\"Parts\":[{\"Count\":1},{\"Count\":1}]}"
        )
        #expect(request.labels?.count == 2)
    }

    @Test(arguments: [#"{"Name":"a","Parts":[{"Count":3}]}"#, #"{"name":"a","PARTS":[{"count":3}]}"#])
    func theCaseOfMembersDoesNotMatter(text: String) throws {
        let request = try decode(text)
        #expect(request.name == "a" && request.parts == [Part(count: 3)])
    }

    @Test func aMemberSpelledAsItShouldBeGoesFirst() throws {
        #expect(try decode(#"{"NAME":"b","Name":"a","name":"c"}"#).name == "a")
        #expect(try decode(#"{"nAME":"b","NAME":"c"}"#).name == "c")
    }

    /// They are users' words.
    @Test func namesOfLabelsStayAsTheyAre() throws {
        #expect(try decode(#"{"Name":"a","labels":{"Tier":"1","tier":"2"}}"#).labels == ["Tier": "1", "tier": "2"])
    }

    @Test func numbersKeepAllTheirDigits() throws {
        let parts = #"[{"Count":18446744073709551615},{"Count":9007199254740993},{"Ratio":1},{"Ratio":0.5}]"#
        #expect(
            try decode(#"{"Name":"a","Parts":\#(parts)}"#).parts == [
                Part(count: .max), Part(count: 9_007_199_254_740_993), Part(ratio: 1), Part(ratio: 0.5),
            ])
    }

    @Test(arguments: [
        (#"{"Name":"a","Other":1}"#, "Other"),
        (#"{"Name":"a","Parts":[{},{"Count":1,"Size":{"X":2}}]}"#, "Parts[1].Size.X"),
        (#"{"Name":"a","IPv6":true}"#, "IPv6"),
    ]) func unsupportedFieldIsRefusedByName(text: String, name: String) {
        #expect(problem(text) == "501 \(name) is not supported yet. Leave it out")
    }

    @Test(arguments: [
        #""Other":null"#, #""Other":0"#, #""Other":"""#, #""Other":false"#, #""Other":{}"#, #""Other":[{"A":""}]"#,
        #""Other":"default""#, #""CheckDuplicate":true"#, #""checkduplicate":{"A":1}"#,
    ]) func emptyUnsupportedFieldIsAccepted(member: String) {
        #expect(problem(#"{"Name":"a",\#(member)}"#) == "")
    }

    @Test(arguments: [
        ("", "the body must be JSON"), ("{", "invalid JSON"), ("[]", "must be"),
        (#"{"Name":1}"#, "'Name' must be a String"),
        (#"{"Labels":{}}"#, "'Name' is missing"), (#"{"Name":"a","Parts":[{"Count":-1}]}"#, "'Parts.[0].Count'"),
        (#"{"Name":"a","Parts":[{"Count":1.5}]}"#, "'Parts.[0].Count'"), (#"{"Name":"a","Mode":"magic"}"#, "'Mode'"),
        (#"{"Name":"a","X":"# + String(repeating: "[", count: 60) + String(repeating: "]", count: 60) + "}", "deep"),
    ]) func malformedRequestIsRefused(text: String, words: String) {
        let problem = problem(text)
        #expect(problem.hasPrefix("400 ") && problem.contains(words), "\(problem)")
    }

    @Test func aPartOfARequestIsReadInTheSameWay() throws {
        struct Glance: Decodable {
            var isForced: Bool?
            enum CodingKeys: String, CodingKey { case isForced = "Force" }
        }
        let text = Array(#"{"force":true,"Name":"a"}"#.utf8)
        #expect(try RequestJSON.peek(Glance.self, into: text).isForced == true)
    }
}
