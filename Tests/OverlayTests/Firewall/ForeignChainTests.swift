import TestSupport
import Testing

@testable import Overlay

@Suite struct ForeignChainTests {
    private typealias Rule = ForeignChain.Rule
    private static let ours: Set<String> = ["from", "to"]

    private static func rule(
        _ handle: UInt64, _ effect: ForeignChain.Effect = .harmless, isGeneral: Bool = true, _ comment: String? = nil
    ) -> Rule { Rule(handle: handle, comment: comment, isGeneral: isGeneral, effect: effect) }

    private func change(_ rules: [Rule], drops: Bool = false, _ others: [ForeignChain] = []) -> ForeignChain.Change? {
        ForeignChain(name: "forward", isBase: true, dropsTheRest: drops, rules: rules).change(
            admitting: Self.ours, among: Dictionary(uniqueKeysWithValues: others.map { ($0.name, $0) }))
    }

    @Test func aChainThatDeniesNothingIsLeftAlone() {
        #expect(change([]) == nil)
        #expect(change([Self.rule(1), Self.rule(2, .deny, isGeneral: false)]) == nil)
    }

    @Test func ourRulesStandBehindWhatIsDeniedOnPurposeAndBeforeTheRest() {
        let rules = [Self.rule(1), Self.rule(2, .deny, isGeneral: false), Self.rule(3, .deny), Self.rule(4, .deny)]
        #expect(change(rules) == .init(removed: [], successor: 3))
        #expect(change(Array(rules.prefix(2)), drops: true) == .init(removed: [], successor: nil))
    }

    @Test func aChainThatDeniesEverythingIsFoundBehindJumps() {
        let zone = ForeignChain(name: "zone", rules: [Self.rule(7), Self.rule(8, .deny)])
        let policies = ForeignChain(name: "policies", rules: [Self.rule(6, .lead(to: "zone"))])
        let rules = [Self.rule(1), Self.rule(2, .lead(to: "policies")), Self.rule(3, .deny)]
        #expect(change(rules, [policies, zone])?.successor == 2)
        #expect(change(rules, [policies])?.successor == 3)
        #expect(change([Self.rule(1, .leadSomewhere)])?.successor == 1)
        // A chain that leads to itself, which the kernel refuses.
        let loop = ForeignChain(name: "loop", rules: [Self.rule(9, .lead(to: "loop"))])
        #expect(change([Self.rule(1, .lead(to: "loop"))], [loop]) == nil)
    }

    @Test func ourRulesAreMovedWhenADenialCameBeforeThem() {
        let from = Self.rule(4, .harmless, isGeneral: true, "from")
        let to = Self.rule(5, .harmless, isGeneral: true, "to")
        #expect(change([from, to, Self.rule(6, .deny)]) == nil)
        #expect(change([from, to], drops: true) == nil)
        #expect(change([from, Self.rule(6, .deny), to]) == .init(removed: [4, 5], successor: 6))
    }

    @Test func aConnectionFromABridgeGetsTheFirstVerdictOnItsWay() {
        func accepts(_ rules: [(ForeignChain.Scope, ForeignChain.Effect)], drops: Bool = true) -> Bool {
            let chains = [
                "trusted": ForeignChain(name: "trusted", rules: [Self.rule(1, .accept)]),
                "back": ForeignChain(name: "back", rules: [Self.rule(1, .return), Self.rule(2, .deny)]),
                "loop": ForeignChain(name: "loop", rules: [Self.rule(1, .goto("loop"))]),
            ]
            let own = rules.map { Rule(handle: 1, isGeneral: true, effect: $0.1, scope: $0.0) }
            return ForeignChain(name: "forward", isBase: true, dropsTheRest: drops, rules: own).accepts(
                from: "mgw-abc", among: chains)
        }
        func from(_ name: String, isNegated: Bool = false) -> ForeignChain.Scope {
            .input(prefix: Array(name.utf8), isNegated: isNegated)
        }
        #expect(!accepts([]) && accepts([], drops: false))
        #expect(accepts([(from("eth0"), .deny), (from("mgw-"), .goto("trusted")), (.all, .deny)]))
        #expect(!accepts([(from("mgw-ab\0"), .accept)]))
        #expect(!accepts([(from("eth0", isNegated: true), .deny), (.all, .accept)]))
        #expect(!accepts([(.output, .accept), (.unknown, .accept)]))
        #expect(!accepts([(.unknown, .deny), (.all, .accept)]))
        #expect(accepts([(.all, .lead(to: "back")), (.all, .accept)]))
        #expect(!accepts([(.all, .goto("back")), (.all, .accept)]))
        #expect(!accepts([(.all, .goto("loop"))], drops: false))
    }

    @Test func theListingOfIptablesIsRead() throws {
        let listing = """
            -P INPUT ACCEPT
            -P FORWARD DROP
            -N zone
            -A FORWARD -i eth0 -m comment --comment "a \\"b\\" -j c" -j zone
            -A FORWARD -i mgw-abc -j ACCEPT
            -A FORWARD -o mgw-abc -j ACCEPT
            -A FORWARD ! -i docker0 -o docker0 -j DROP
            -A FORWARD -s 192.0.2.0/24 -j DROP
            -A FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
            -A FORWARD -m conntrack --ctstate INVALID -j DROP
            -A FORWARD -m conntrack --ctstate NEW -j REJECT --reject-with icmp-host-prohibited
            -A zone -j REJECT --reject-with icmp-port-unreachable
            """
        let chains = LegacyFirewall.chains(in: listing, ours: "mgw-abc")
        let forward = try #require(chains["FORWARD"])
        #expect(forward.isBase && forward.dropsTheRest && chains["INPUT"]?.isBase == false)
        #expect(forward.rules.map(\.handle) == Array(1...8))
        #expect(forward.rules.map(\.isGeneral) == [true, true, true, false, false, false, false, true])
        #expect(forward.rules[0].effect == .lead(to: "zone"))
        #expect(forward.rules.map(\.comment).compactMap { $0 } == ["-i mgw-abc", "-o mgw-abc"])
        #expect(forward.rules.map { $0.effect == .deny } == [false, false, false, true, true, false, true, true])
        #expect(
            forward.change(admitting: ["-i mgw-abc", "-o mgw-abc"], among: chains)
                == .init(removed: [2, 3], successor: 1))
    }

    @Test func damagedListingsAreRead() async throws {
        let listing = Array(
            "-P FORWARD DROP\n-N x\n-A FORWARD ! -i a -m comment --comment \"\\\" b\" -j x\n-A x -j".utf8)
        let spice = ["-A", " -j", "-P", "\"", "\\", "\n", "!"].map { Array($0.utf8) }
        try await Mutator([listing], spice: spice, seed: 7).feed(atLeast: 5_000) { bytes, _ in
            let text = String(decoding: bytes, as: UTF8.self)
            let mostRules = LegacyFirewall.chains(in: text, ours: "a").values.map(\.rules.count).max() ?? 0
            #expect(mostRules <= text.utf8.count)
            return mostRules > 0
        }
    }
}
