import Model
import NetworkPolicy
import Platform
import TestSupport
import Testing

@Suite struct PolicyLabelsTests {
    private static let entries = [
        "web", "web:5432", "web:8000-8100/udp", "any:80", "proxy", "service=proxy:80", "stack", "stack=shop:80",
        "label.a.b=c:1",
        "owner.team=red", "container=tool", "10.0.0.0/8:53/udp", "192.0.2.7", "fd00::/8", "[fd00::1]:443", "::/0",
    ]

    @Test(arguments: entries) func entryIsPrintedAsItWasWritten(text: String) {
        #expect(PolicyRule(text)?.description == text)
    }

    @Test(arguments: [
        "", " , ", "web:0", "web:65536", "web:90-80", "web:80,443", "web:", "web:80/sctp", "10.0.0.300", "10.0.0.0/33",
        "[fd00::1", "[web]:80",
        "none,web", "label.=x", "team=red", "*", "wéb",
    ])
    func invalidValueIsRefusedAndAllowsNoMore(value: String) {
        let labels = PolicyLabels(["martlet.allow.from": value])
        #expect(labels.problem?.hasPrefix("the label martlet.allow.from ") == true)
        #expect(labels.rules[.incoming]?.allSatisfy { $0.peer == .service("web") } == true)
    }

    @Test(arguments: [
        "martlet.allow.form", "martlet.allow", "martlet.alow.from", "Martlet.Allow.From", "martlet.deny",
        "martlet.deny.from",
    ])
    func mistypedLabelIsRefused(key: String) {
        #expect(PolicyLabels([key: "web"]).problem?.contains("is unknown") == true)
    }

    @Test func commasSpacesAndLineBreaksSeparateEntries() {
        let labels = PolicyLabels(["martlet.allow.to": " a:1,b\r\n\tc, \n"])
        #expect(labels.problem == nil && labels.rules[.outgoing]?.map(\.description) == ["a:1", "b", "c"])
    }

    /// Nodes get the rules as text.
    @Test func rulesFromDamagedLabelsSurviveTheirEncoding() async throws {
        let spice = [":", "[", "]", "=", "/", "-", ",", "::", "99999999999999999999", "é", "\u{301}"]
        let mutator = Mutator(
            [Array(Self.entries.joined(separator: ",").utf8)], spice: spice.map { Array($0.utf8) }, seed: 35)
        try await mutator.feed { bytes, _ in
            let rules = PolicyLabels(["martlet.allow.from": String(decoding: bytes, as: UTF8.self)]).rules[.incoming]
            #expect(rules?.allSatisfy { PolicyRule($0.description) == $0 } == true)
            return rules?.isEmpty == false
        }
    }
}
