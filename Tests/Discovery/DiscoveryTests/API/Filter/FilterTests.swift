import HTTP
import TestSupport
import Testing

@testable import Discovery

@Suite struct FilterTests {
    static let instance = CatalogInstance(
        node: CatalogNode(id: "n-1", name: "host1", address: "10.0.0.1", meta: ["rack": "a", "my-key": "x"]),
        service: CatalogService(
            node: "host1", id: "web-1", name: "web", tags: ["blue", "v2"], address: "10.1.0.7", port: 8080,
            meta: ["version": "2.1"], taggedAddresses: ["lan": ServiceAddress(address: "10.1.0.7", port: 80)]),
        checks: [
            CatalogCheck(node: "host1", id: "serfHealth", name: "Serf", status: .passing),
            CatalogCheck(node: "host1", id: "http", name: "HTTP", status: .warning, output: "slow", serviceID: "web-1"),
        ])

    private static func holds(_ text: String) throws -> Bool {
        let element = HealthFields(instance: instance, datacenter: "dc1")
        let filter = try FilterParser.parse(text)
        try filter.check(against: element)
        return filter.holds(for: element)
    }

    @Test(arguments: [
        (#"Service.Tags contains "blue" and Checks.Status != "critical""#, true),
        (#""blue" in Service.Tags"#, true), (#""red" in Service.Tags"#, false), (#""red" not in Service.Tags"#, true),
        ("Service.Tags contains blue", true), ("Service.Tags not contains `blue`", false),
        (#"Service.Port == 8080"#, true), (#"Service.Port != "8080""#, false), ("Service.Port==80", false),
        (#"Node.Meta.rack == "a""#, true), (#"Node.Meta["my-key"] == "x""#, true), (#"Node.Meta.none == """#, false),
        (#"Node.Meta.none != "a""#, true), ("Node.Meta.none is empty", true), ("Node.Meta.rack is not empty", true),
        ("Node.Meta contains rack", true), ("Node.Meta is empty", false), ("rack in Node.Meta", true),
        // One check is enough, also for `!=`.
        (#"Checks.Status == "warning""#, true), (#"Checks.Status != "warning""#, true),
        (#"not Checks.Status == "warning""#, false), (#"Checks.Status == "critical""#, false),
        ("Checks is empty", false),
        (#"Service.Service matches "^w.b$""#, true), (#"Service.Service not matches "eb""#, false),
        (#"Service.Address contains "10.1.""#, true), ("Service.TaggedAddresses.lan.Port == 80", true),
        ("Service.TaggedAddresses.wan.Port == 80", false), ("Service.Weights.Passing == 1", true),
        ("Service.EnableTagOverride == false", true), (#"Node.Datacenter == "dc1""#, true),
        // `and` binds stronger than `or`, `not` strongest.
        ("Service.Port == 1 and Service.Port == 2 or Service.Port == 8080", true),
        ("Service.Port == 1 and (Service.Port == 2 or Service.Port == 8080)", false),
        ("not Service.Port == 1 and not not Service.Port == 8080", true),
        ("  ( Service.Port == 8080 )  ", true), ("\"a\\\"b\" in Service.Tags", false),
    ])
    func anExpressionDecides(_ text: String, expected: Bool) throws {
        #expect(try Self.holds(text) == expected, "\(text)")
    }

    @Test(arguments: [
        "", "Service.Port", "Service.Port ==", "== 8080", "Service.Port = 8080", "(Service.Port == 8080",
        "Service.Port == 8080)", "Service.Port == 8080 and", "Service.Port == 8080 Service.Port == 80", "Service. == 1",
        #"Service.Service == "web"#, #"Node.Meta["a" == "b""#, "Service.Service is full", "\u{e9} == 1", "not", "a in",
        #"Service.Service matches "(""#, "Service.Color == red", "Service.Port == many", "Service.Tags == blue",
        "Service == web", "Checks.Color == red", "Service.Port.Number == 1", "Service.Port is empty",
        "Service.EnableTagOverride == maybe",
    ])
    func nonsenseIsRefused(_ text: String) {
        let error = #expect(throws: HTTPError.self) { try Self.holds(text) }
        #expect(error?.status == .badRequest)
    }

    @Test func longAndDeepFiltersAreRefused() throws {
        let comparison = "Service.Port == 1"
        #expect(throws: HTTPError.self) { try FilterParser.parse(String(repeating: "(", count: 4_000) + comparison) }
        #expect(throws: HTTPError.self) { try FilterParser.parse(String(repeating: "not ", count: 2_000) + comparison) }
        #expect(throws: HTTPError.self) { try FilterParser.parse(String(repeating: " ", count: 10_000) + comparison) }
        let many = Array(repeating: comparison, count: 300).joined(separator: " or ")
        #expect(try !Self.holds(many))
    }

    /// What can be read is the opposite of itself with `not`, and the same beside itself.
    @Test func damagedFiltersAreReadOrRefused() async throws {
        let corpus = [
            #"Service.Tags contains "blue" and Checks.Status != "critical""#,
            #"not ("red" in Service.Tags or Node.Meta["my-key"] matches `^x+(a|b){2,5}$`)"#,
            "Service.Port == 8080 and Node.Meta.none is empty or Service.Weights.Passing != 1",
            #"Checks.Output matches "(?i)S[l-o]*\\w" or Service.TaggedAddresses.lan.Port not in Service.Tags"#,
        ].map { Array($0.utf8) }
        let spice = [" and ", " or ", "not ", "(", ")", "\"", "`", " in ", "is empty", "[", "]", "{9}", "*", "\\", "."]
        try await Mutator(corpus, spice: spice.map { Array($0.utf8) }, seed: 19).feed { bytes, _ in
            let text = String(decoding: bytes, as: UTF8.self)
            guard let holds = try? Self.holds(text) else { return false }
            #expect((try? Self.holds("not (\(text))")) == !holds, "\(text)")
            #expect((try? Self.holds("(\(text)) and (\(text))")) == holds, "\(text)")
            return true
        }
    }
}
