import FoundationEssentials
import Testing

@testable import APIClient
@testable import clusterctl

@Suite struct ListingTests {
    private static let object = JSONValue.object([
        "ID": .string("0123456789abcdef"), "Spec": .object(["Name": .string("web"), "Replicas": .integer(3)]),
        "On": .bool(true), "Ratio": .number(0.5), "Path": .string("/a/b"), "Nothing": .null,
        "Labels": .object([:]), "List": .array([]),
    ])
    private static let listing = Listing(
        ["ID": "ID", "NAME": "Name"],
        rows: [.init(cells: ["0123456789ab", "web\u{1b}[2J"], object: object, id: "0123456789abcdef")])

    private func text(_ format: String) throws -> String { try Self.listing.text(try OutputFormat(format)) }

    @Test func tablesAreAlignedAndHarmless() throws {
        #expect(try text("table") == "ID             NAME\n0123456789ab   web [2J\n")
        #expect(Self.listing.ids == "0123456789abcdef\n")
    }

    @Test func jsonKeepsAllFieldsOfTheDaemon() throws {
        let values = try JSONDecoder().decode([JSONValue].self, from: Data(try text("json").utf8))
        #expect(values == [Self.object])
        #expect(try text("json").contains("\"Path\" : \"/a/b\""))
        #expect(try text("json").contains("\"Labels\" : {},") && text("json").contains("\"List\" : [],"))
    }

    @Test(arguments: [
        ("{{.ID}}", "0123456789ab"), ("{{ .Name }}\\t{{.Spec.Replicas}}", "web\u{1b}[2J\t3"),
        ("{{json .Spec.Name}}", "\"web\""),
        ("a{{.On}}b{{.Ratio}}", "atrueb0.5"), ("{{json .Spec}}", "{\"Name\":\"web\",\"Replicas\":3}"),
        ("{{.Nothing}}", ""), ("{{.Spec.Missing.Deeper}}", ""),
    ])
    func templates(_ format: String, _ line: String) throws { #expect(try text(format) == line + "\n") }

    @Test(arguments: [
        ("{{.Status}} {{.Status.State}} {{json .Status}}", #"Ready ready {"State":"ready"}"#),
        ("{{.Hostname}} {{.Description.CommandLevel}}", "host1 13"), ("{{.Description}}", #"{"CommandLevel":13}"#),
        ("{{.Labels.my-label}} {{.Labels.2nd/é}} {{.%CPU}}", "a b 1.5"), ("{{.Status.State.}}", "ready"),
        ("{{.Ports}}", "[80,443]"), (#"a\nb\t{{"\\t"}}"#, "a\nb\t\\t"),
        (#"{{if eq .Status "Ready"}}{{.Hostname|toUpper}}{{end}}"#, "HOST1"),
        (#"{{index .Labels "com.example"}} {{index .Status "State"}}"#, "c ready"),
        ("{{range .Ports}}{{$.Hostname}}:{{.}} {{end}}", "host1:80 host1:443 "),
    ])
    func templatesMixColumnsAndMembers(_ format: String, _ line: String) throws {
        let json = """
            {"Status": {"State": "ready"}, "Description": {"CommandLevel": 13}, "Ports": [80, 443],
             "Labels": {"my-label": "a", "2nd/é": "b", "com.example": "c"}}
            """
        let object = try JSONDecoder().decode(JSONValue.self, from: Data(json.utf8))
        let listing = Listing(
            titles: ["Hostname", "Status", "%CPU"],
            rows: [.init(cells: ["host1", "Ready", "1.5"], object: object, id: "")])
        #expect(try listing.text(OutputFormat(format)) == line + "\n")
    }

    @Test(arguments: ["{{.}}", "{{json .}}"]) func theWholeObjectHasNoColumns(_ format: String) throws {
        #expect(try text(format) == Self.object.compact + "\n")
    }

    @Test(arguments: ["yaml", "{{.ID", "{{range .}}", "{{.Misspelled}}", "{{}}", "{{.ID.Deeper}}", #"{{key "a"}}"#])
    func wrongFormatsAreRejected(_ format: String) {
        let error = #expect(throws: UsageError.self) { try text(format) }
        #expect(error?.message.hasPrefix("--format") == true)
    }

    @Test(arguments: [
        ("{{.Rare.Part}}", "\nb\n"), ("{{json .UpdateStatus}}{{.ManagerStatus.Leader}}{{.NodeID}}", "null\nnull\n"),
        ("{{if .Never}}{{.Never}}{{else}}-{{end}}", "-\n-\n"),
        (#"table {{.Name}}\t{{.Rare.Part}}"#, "FULL NAME   PART\none\ntwo         b\n"),
        (#"table {{if .Rare}}yes{{end}}\t{{toUpper .Name}}"#, "RARE   FULL NAME\n       ONE\nyes    TWO\n"),
        ("tables {{.Name}}", "tables one\ntables two\n"),
    ])
    func templatesTakeTablesAndOptionalFields(_ format: String, _ text: String) throws {
        var listing = Listing(["FULL NAME": "Name"], rows: [.init(cells: ["one"], object: .object([:]), id: "")])
        listing.rows.append(.init(cells: ["two"], object: .object(["Rare": .object(["Part": .string("b")])]), id: ""))
        #expect(try listing.text(OutputFormat(format)) == text)
    }

    @Test func aStreamHasItsHeadingsOnce() throws {
        let template = try OutputTemplate(#"table {{.On}}\t{{.Later}}"#)
        #expect(try template.line(streaming: Self.object) == "ON     LATER\ntrue")
        #expect(try template.line(streaming: Self.object) == "true")
    }
}
