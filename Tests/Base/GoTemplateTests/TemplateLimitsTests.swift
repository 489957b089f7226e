import TestSupport
import Testing

@testable import GoTemplate

@Suite struct TemplateLimitsTests {
    private static func render(_ text: String) throws -> String {
        let dialect = TemplateDialect(functions: TemplateFunction.dockerTexts, outputBytes: 1 << 10, work: 1 << 20)
        let dot = TemplateValue.record(["Name": .text("web"), "Ten": .list((0..<10).map { .integer($0) })])
        return try TextTemplate(text, dialect).render(dot: dot)
    }

    private static let examples = [
        (#"{{printf "%-5s|%03d|%.2s|%q|%%" .Name 7 .Name .Name}}"#, #"web  |007|we|"web"|%"#),
        (#"{{print 1 2 "a" 3}}{{println "b" 4}}"#, "1 2a3b 4\n"),
        (#"{{join (split "a.b" ".") "/" | upper}} {{truncate .Name 2}}"#, "A/B we"),
        ("{{range $n := .Ten}}{{if lt $n 2}}{{$.Name}}{{end}}{{end}}", "webweb"),
    ]

    @Test(arguments: examples) func functionsGiveTheResultsOfGo(text: String, expected: String) throws {
        #expect(try Self.render(text) == expected)
    }

    @Test(arguments: [
        (
            String(repeating: "{{range $.Ten}}", count: 20) + String(repeating: "{{end}}", count: 20),
            "exceeds the computation limit"
        ),
        ("{{$a := .Name}}" + String(repeating: "{{$a = print $a $a}}", count: 60), "exceeds the computation limit"),
        (#"{{range .Ten}}{{printf "%999d" 1}}{{end}}"#, "longer than 1 KiB"),
        (#"{{printf "%99999999999d" 1}}"#, "not supported"),
        ("{{.Name" + String(repeating: "|lower", count: 101) + "}}", "more than 100 pipes"),
    ])
    func expensiveTemplateIsRefused(text: String, reason: String) {
        #expect { try Self.render(text) } throws: { "\($0)".contains(reason) }
    }

    @Test func damagedTemplatesStayWithinTheLimits() async throws {
        let spice = ["{{", "}}", "%", "-9223372036854775808", "|", "$", "\u{301}"].map { Array($0.utf8) }
        try await Mutator(Self.examples.map { Array($0.0.utf8) }, spice: spice, seed: 1).feed { bytes, _ in
            let output = try? Self.render(String(decoding: bytes, as: UTF8.self))
            #expect(output?.utf8.count ?? 0 <= 1 << 10)
            return output?.isEmpty == false
        }
    }
}
