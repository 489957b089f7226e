import TestSupport
import Testing

@testable import GoTemplate
@testable import clusterctl

@Suite struct TextTemplateTests {
    static let web = TemplateSource.service("web", tag: nil, datacenter: nil, isPassing: true)
    private static let known: [TemplateSource: TemplateValue] = [
        web: instances(("web.1", "192.0.2.1", 80), ("web.2", "192.0.2.2", 81)),
        .key("colour"): .text("blue"), .key("count"): .text("3"), .key("none"): .null, .key("bin"): .binary(key: "bin"),
        .key("json"): .text(#"{"a": {"b": [1, 2.5]}}"#),
        .keys("shop/"): .list(
            ["a", "b", "c/d"].map {
                .record(["Key": .text($0), "Path": .text("shop/" + $0), "Value": .text($0.uppercased())])
            }),
        .services: .list([.record(["Name": .text("web"), "Tags": .list([.text("v1"), .text("blue")])])]),
        .nodes: .list([]),
    ]

    static func instances(_ rows: (String, String, Int64)...) -> TemplateValue {
        .list(
            rows.map { id, address, port in
                .record([
                    "ID": .text(id), "Address": .text(address), "Port": .integer(port), "Status": .text("passing"),
                    "ServiceMeta": .map(["weight": .text("3")]),
                ])
            })
    }

    private func render(_ text: String) throws -> String? {
        try TextTemplate(text, .file).render(TemplateReads(Self.known, environment: ["HOME": "/root"]))
    }

    @Test(
        arguments: [
            ("plain {text} }}", "plain {text} }}"), ("", ""), (#"{{ key "colour" }}"#, "blue"),
            (#"{{ range service "web" }}{{ .Address }}:{{ .Port }} {{ end }}"#, "192.0.2.1:80 192.0.2.2:81 "),
            (#"{{range $i, $s := service "web"}}{{if $i}},{{end}}{{$s.ID}}{{end}}"#, "web.1,web.2"),
            (#"{{ range service "none|any" }}x{{ else }}empty{{ end }}"#, nil),
            (#"{{ range nodes }}x{{ else }}none{{ end }}"#, "none"),
            (#"{{ keyOrDefault "none" "5" }}{{ keyOrDefault "colour" "x" }}"#, "5blue"),
            (#"{{ keyExists "none" }} {{ keyExists "colour" }}"#, "false true"),
            (#"{{ range ls "shop" }}{{ .Key }}={{ .Value }} {{ end }}"#, "a=A b=B "),
            (#"{{ range tree "shop/" }}{{ .Key }} {{ end }}"#, "a b c/d "),
            (#"{{ range services }}{{ .Name }}: {{ .Tags | join "," }}{{ end }}"#, "web: v1,blue"),
            (#"{{ range services }}{{ if .Tags | contains "v1" }}new{{ else }}old{{ end }}{{ end }}"#, "new"),
            (#"{{ if eq (key "colour") "red" }}r{{ else if eq (key "colour") "blue" }}b{{ else }}?{{ end }}"#, "b"),
            (#"{{ if and true (not false) }}{{ or "" "x" }}{{ end }}"#, "x"),
            (#"{{ with key "colour" }}<{{ . }}>{{ else }}-{{ end }}{{ with "" }}a{{ else }}b{{ end }}"#, "<blue>b"),
            (#"{{ $x := 1 }}{{ range service "web" }}{{ $x = add $x 1 }}{{ end }}{{ $x }}"#, "3"),
            (#"{{ $x := 1 }}{{ if true }}{{ $x := 2 }}{{ $x }}{{ end }}{{ $x }}"#, "21"),
            ("a  {{- 1 -}}  \n b {{/* a comment }} */}}c{{- /* x */ -}} d", "a1b cd"),
            (#"{{ env "HOME" }}{{ env "NONE" }}"#, "/root"),
            (#"{{ "a\tb\"}}" }}{{ `\n` }}"#, "a\tb\"}}\\n"),
            (
                #"{{ with parseJSON (key "json") }}{{ index .a.b 1 }} {{ .x.y }}{{ toJSON .a }}{{ end }}"#,
                #"2.5 {"b":[1,2.5]}"#
            ),
            (#"{{ gt (parseInt (key "count")) 2 }} {{ subtract 2 5 }} {{ len "äb" }}"#, "true 3 3"),
            (
                #"{{ "A b" | toLower | replaceAll " " "-" }} {{ split "," "a,b" }} {{ "eA==" | base64Decode }}"#,
                "a-b [a b] x"
            ),
            (#"{{ range service "web" }}{{ .ServiceMeta.weight }}{{ .ServiceMeta.none }}{{ end }}"#, "33"),
            (#"{{ key "none" }}"#, nil), (#"{{ key "unknown" }}"#, nil),
            (#"{{ range $k, $v := parseJSON "{\"a\":1}" }}{{ $k }}{{ $v }}{{ end }}"#, "a1"),
        ] as [(String, String?)])
    func rendersAsConsulTemplateDoes(_ text: String, _ expected: String?) throws {
        #expect(try render(text) == expected)
    }

    @Test(
        arguments: [
            ("a\n  {{ if true }}\nb", 2, 3, "'if' has no '{{ end }}'"), ("{{ end }}", 1, 1, "belongs to no block"),
            ("é {{ kye \"a\" }}", 1, 6, "there is no function 'kye'. Did you mean 'key'?"),
            ("{{ key }}", 1, 4, "'key' needs a key, not 0 arguments"), ("{{ $x }}", 1, 4, "there is no variable $x"),
            ("{{ $x = 1 }}", 1, 1, "Declare it with :="), ("{{", 1, 1, "'{{' has no '}}'"), ("{{ }}", 1, 1, "empty"),
            ("{{ \"a }}", 1, 4, "no closing quote"), ("{{ template \"a\" }}", 1, 1, "'template' is not supported"),
            ("{{ (1 }}", 1, 4, "'(' has no ')'"), ("{{ 1 2 }}", 1, 6, "only a function can have arguments"),
            ("{{ 1 | 2 }}", 1, 8, "a function must follow '|'"), ("{{ § }}", 1, 4, "'§' has no meaning here"),
            ("{{ if true }}{{ else }}{{ else }}{{ end }}", 1, 24, "second 'else'"),
            ("{{ 1 | }}", 1, 1, "a value is missing"),
            (
                "{{ range service \"web\" }}\n{{ .Adress }}{{ end }}", 2, 4,
                "there is no field .Adress. Fields are .Address .ID"
            ),
            ("{{ range key \"colour\" }}{{ end }}", 1, 10, "'range' needs a list, not text"),
            ("{{ lt 1 \"a\" }}", 1, 4, "a number cannot be compared with text"),
            ("{{ key \"bin\" }}", 1, 4, "is not UTF-8"),
            ("{{ parseInt \"x\" }}", 1, 4, "'x' is not a whole number"),
            ("{{ add 9223372036854775807 1 }}", 1, 4, "too large"),
            ("{{ index (split \",\" \"a\") 1 }}", 1, 4, "there is no entry 1"),
            ("{{ service \"web|fine\" }}", 1, 4, "state of a service"),
            (String(repeating: "{{ if 1 }}", count: 60), 1, 491, "more than 50 levels"),
            ("{{ " + String(repeating: "(", count: 60) + " }}", 1, 1, "more than 50 levels"),
        ] as [(String, Int, Int, String)])
    func mistakesNameLineAndColumn(_ text: String, _ line: Int, _ column: Int, _ message: String) {
        let error = #expect(throws: TemplateMistake.self) { try render(text) }
        #expect(error?.place == TemplatePlace(line: line, column: column), "\(String(describing: error))")
        #expect(error?.message.contains(message) == true, "\(String(describing: error))")
    }

    /// A number that is not read yet is no mistake, and one pass finds all that is needed.
    @Test func templateRequestsAllMissingDataInOnePass() throws {
        let text =
            #"{{ index (ls "a") 0 }}{{ range service "v1.web@dc1|any" }}{{ end }}{{ nodes }}{{ key "b" | parseInt }}"#
        let reads = TemplateReads([:], environment: [:])
        #expect(try TextTemplate(text, .file).render(reads) == nil)
        #expect(reads.used.contains(.keys("a/")))
        let other = TemplateReads([.keys("a/"): .list([.record(["Key": .text("x")])])], environment: [:])
        #expect(try TextTemplate(text, .file).render(other) == nil)
        #expect(
            other.used == [
                .keys("a/"), .service("web", tag: "v1", datacenter: "dc1", isPassing: false), .nodes, .key("b"),
            ])
    }

    @Test func damagedTemplatesNeverTrap() async throws {
        let corpus = [
            #"{{ range $i, $s := service "web" }}{{ if $i }},{{ end }}{{ $s.ID }}{{ else }}{{ end }}"#,
            #"{{- with parseJSON (key "json") -}}{{ index .a.b 1 }}{{ .x.y }}{{ toJSON .a }}{{ end }}{{/* x */}}"#,
            #"{{ $x := 1 }}{{ $x = add $x 1 }}{{ "é\n" | toUpper | len }}{{ `a` }}"#,
        ]
        let spice = ["{{", "}}", "{{-", "-}}", "(", ")", "|", "$", ".", ":=", "end", "\"", "/*", "9223372036854775807"]
        let mutator = Mutator(corpus.map { Array($0.utf8) }, spice: spice.map { Array($0.utf8) }, seed: 3)
        try await mutator.feed(atLeast: 5_000) { bytes, _ in
            (try? render(String(decoding: bytes, as: UTF8.self)))?.isEmpty == false
        }
    }
}
