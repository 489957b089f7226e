import CLinux
import Glibc
import Platform

/// Other people's tables: nftables' own, and those of iptables that are kept in nftables.
extension PacketFilter {
    /// A table that has a chain on the forward hook.
    struct ForeignTable: Sendable, Hashable {
        var family: UInt8
        var name: String
    }

    /// Has every foreign chain let through what these rules accept.
    ///
    /// - Parameters:
    ///   - bridges: the interfaces that the rules are about.
    ///   - own: the start of the names of our tables.
    ///   - family: of the packets. Tables for both are among those of IPv4.
    /// - Returns: the chains that had to be changed, and why others could not be.
    func admit(
        _ rules: [FilterTable.Rule], for bridges: [String], besides own: String, in family: FilterTable.Family = .ipv4
    ) throws -> (changed: [String], problems: [String]) {
        let comments = Set(rules.compactMap(\.comment))
        var changed: [String] = []
        var problems: [String] = []
        for (table, chains) in try foreignTables()
        where !table.name.hasPrefix(own) && (table.family == UInt8(NFPROTO_IPV6)) == (family == .ipv6) {
            for chain in chains.values.sorted(by: { $0.name < $1.name }) where chain.isBase {
                guard let change = chain.change(admitting: comments, among: chains) else { continue }
                do {
                    try transact(
                        change.removed.map { FilterEncoder.removal(of: $0, from: chain.name, in: table) }
                            + rules.map {
                                FilterEncoder.insertion(of: $0, into: chain.name, in: table, before: change.successor)
                            })
                    changed.append("\(table.name) \(chain.name)")
                } catch let error as OverlayError where error.errno == EPERM {
                    // Its owner alone may change it (NFT_TABLE_F_OWNER), as firewalld 2 has it.
                    let denied = bridges.filter { !chain.accepts(from: $0, among: chains) }
                    if !denied.isEmpty { problems.append(Self.problem(of: table, denying: denied)) }
                }
            }
        }
        return (changed, problems)
    }

    private static func problem(of table: ForeignTable, denying bridges: [String]) -> String {
        let options = bridges.map { "--add-interface=\($0)" }.joined(separator: " ")
        return "the firewall table \(table.name) is locked by its program, and denies packets from "
            + bridges.joined(separator: ", ")
            + (table.name == "firewalld"
                ? ". Run 'firewall-cmd --permanent --zone=trusted \(options)' and 'firewall-cmd --reload'"
                : ". Allow them in that program")
    }

    /// Takes rules with these comments out of all foreign chains again.
    func withdraw(_ comments: Set<String>) throws {
        for (table, chains) in try foreignTables() {
            for chain in chains.values {
                let ours = chain.rules.filter { $0.comment.map(comments.contains) ?? false }
                try transact(ours.map { FilterEncoder.removal(of: $0.handle, from: chain.name, in: table) })
            }
        }
    }

    /// Whether a foreign chain that filters the host's own IPv4 packets has a rule, or drops them all.
    ///
    /// - Parameter own: the start of the names of our tables.
    func hasForeignHostRules(besides own: String) throws -> Bool {
        let hooks = [FilterTable.Hook.input, .output].map(\.rawValue.bigEndian)
        for family in [NFPROTO_IPV4, NFPROTO_INET].map({ UInt8($0) }) {
            for chain in try list(NFT_MSG_GETCHAIN, family: family, "list chains")
            where chain.text(NFTA_CHAIN_TYPE) == "filter" {
                guard let table = chain.text(NFTA_CHAIN_TABLE), !table.hasPrefix(own),
                    let name = chain.text(NFTA_CHAIN_NAME),
                    let hook: UInt32 = try chain.nested(NFTA_CHAIN_HOOK)?.number(NFTA_HOOK_HOOKNUM),
                    hooks.contains(hook)
                else { continue }
                let policy: UInt32? = chain.number(NFTA_CHAIN_POLICY)
                if policy == UInt32(NF_DROP).bigEndian { return true }
                let rules = try list(NFT_MSG_GETRULE, family: family, "list rules") {
                    $0.text(NFTA_RULE_TABLE, table)
                    $0.text(NFTA_RULE_CHAIN, name)
                }
                if !rules.isEmpty { return true }
            }
        }
        return false
    }

    /// The tables that decide on forwarded packets, with their chains by name.
    func foreignTables() throws -> [(table: ForeignTable, chains: [String: ForeignChain])] {
        let request = FilterEncoder.request(NFT_MSG_GETCHAIN, family: UInt8(NFPROTO_UNSPEC), "list chains") { _ in }
        var tables: [ForeignTable: [String: ForeignChain]] = [:]
        for message in try session.dump(request) {
            let chain = try message.attributes(after: 4)
            guard let family: UInt8 = message.payload.number(at: 0),
                [NFPROTO_IPV4, NFPROTO_IPV6, NFPROTO_INET].contains(Int(family)),
                let table = chain.text(NFTA_CHAIN_TABLE),
                let name = chain.text(NFTA_CHAIN_NAME)
            else { continue }
            let hook: UInt32? = try chain.nested(NFTA_CHAIN_HOOK)?.number(NFTA_HOOK_HOOKNUM)
            let policy: UInt32? = chain.number(NFTA_CHAIN_POLICY)
            tables[ForeignTable(family: family, name: table), default: [:]][name] = ForeignChain(
                name: name, isBase: hook.map { UInt32(bigEndian: $0) } == FilterTable.Hook.forward.rawValue,
                dropsTheRest: policy.map { UInt32(bigEndian: $0) } == UInt32(NF_DROP), rules: [])
        }
        return try tables.filter { $0.value.values.contains(where: \.isBase) }
            .sorted { ($0.key.name, $0.key.family) < ($1.key.name, $1.key.family) }
            .map { (table: $0.key, chains: try withRules($0.value, of: $0.key)) }
    }

    private func withRules(_ chains: [String: ForeignChain], of table: ForeignTable) throws -> [String: ForeignChain] {
        var chains = chains
        let rules = try list(NFT_MSG_GETRULE, family: table.family, "list rules") {
            $0.text(NFTA_RULE_TABLE, table.name)
        }
        for rule in rules where rule.text(NFTA_RULE_TABLE) == table.name {
            guard let chain = rule.text(NFTA_RULE_CHAIN), let handle: UInt64 = rule.number(NFTA_RULE_HANDLE) else {
                continue
            }
            var meaning = RuleMeaning()
            for element in try rule.nested(NFTA_RULE_EXPRESSIONS)?.entries ?? [] { try meaning.add(element.value) }
            chains[chain]?.rules.append(
                .init(
                    handle: handle, comment: rule[NFTA_RULE_USERDATA].flatMap(Self.comment(in:)),
                    isGeneral: meaning.deniesAtMostAnOutput ? false : meaning.isGeneral, effect: meaning.effect,
                    scope: meaning.scope))
        }
        return chains
    }
}

/// The meaning of a foreign rule, read from its instructions one after the other.
private struct RuleMeaning {
    /// Whether nothing narrows the rule down to an address, a port or a protocol.
    var isGeneral = true
    var effect = ForeignChain.Effect.harmless
    /// The instruction before loaded the connection's state.
    private var hasState = false
    /// Whether the instruction before loaded the interface by which the packet leaves.
    private var hasOutput = false
    /// The rule names interfaces by which a packet leaves.
    private var namesOutput = false
    /// The previous instruction loaded the name of the interface by which the packet arrives.
    private var hasInputName = false
    /// How often the rule loads the input interface.
    private var inputLoads = 0
    /// The rule's last comparison with the name of the input interface.
    private var inputComparison: ForeignChain.Scope?

    var scope: ForeignChain.Scope {
        if namesOutput { return .output }
        if inputLoads == 0 { return .all }
        return inputLoads == 1 ? inputComparison ?? .unknown : .unknown
    }

    /// Whether the rule denies only packets to interfaces that it names, which are none of ours.
    var deniesAtMostAnOutput: Bool { namesOutput && effect == .deny }

    /// Conditions on interfaces, or on a property that all our packets have: IPv4.
    private static let generalKeys: Set<UInt32> = Set(
        [NFT_META_IIF, NFT_META_OIF, NFT_META_IIFNAME, NFT_META_OIFNAME, NFT_META_NFPROTO, NFT_META_PROTOCOL]
            .map(\.rawValue))
    private static let inputKeys: Set<UInt32> = [NFT_META_IIF.rawValue, NFT_META_IIFNAME.rawValue]
    private static let outputKeys: Set<UInt32> = [NFT_META_OIF.rawValue, NFT_META_OIFNAME.rawValue]
    /// The connection is new (NF_CT_STATE_BIT(IP_CT_NEW)).
    private static let newConnection: UInt32 = 1 << 3
    /// Extensions of iptables (<linux/netfilter/nf_tables_compat.h>): NFTA_MATCH_NAME, which NFTA_TARGET_NAME equals, and
    /// NFTA_MATCH_INFO.
    private static let extensionName = 1
    private static let extensionInfo = 3

    mutating func add(_ element: ArraySlice<UInt8>) throws {
        let attributes = try NetlinkAttributes(element)
        let data = try attributes.nested(NFTA_EXPR_DATA)
        let (followsState, followsOutput) = (hasState, hasOutput)
        (hasState, hasOutput) = (false, false)
        let followsInputName = exchange(&hasInputName, with: false)
        switch attributes.text(NFTA_EXPR_NAME) {
        case "cmp":
            let comparison: UInt32? = data?.number(NFTA_CMP_OP)
            let isEqual = comparison.map { UInt32(bigEndian: $0) } == NFT_CMP_EQ.rawValue
            if followsOutput, isEqual { namesOutput = true }
            if followsInputName, let name = try data?.nested(NFTA_CMP_DATA)?[NFTA_DATA_VALUE] {
                inputComparison = .input(prefix: Array(name), isNegated: !isEqual)
            }
        case "counter", "log", "range", "notrack", "objref", "byteorder": break
        case "bitwise":
            guard followsState else { break }
            let mask: UInt32? = try data?.nested(NFTA_BITWISE_MASK)?.number(NFTA_DATA_VALUE)
            if (mask ?? 0) & Self.newConnection == 0 { isGeneral = false }
        case "ct":
            let key: UInt32? = data?.number(NFTA_CT_KEY)
            hasState = key.map { UInt32(bigEndian: $0) } == NFT_CT_STATE.rawValue
            if !hasState { isGeneral = false }
        case "meta":
            let key: UInt32? = data?.number(NFTA_META_KEY)
            if key.map({ Self.generalKeys.contains(UInt32(bigEndian: $0)) }) != true { isGeneral = false }
            hasOutput = key.map { Self.outputKeys.contains(UInt32(bigEndian: $0)) } ?? false
            hasInputName = key.map { UInt32(bigEndian: $0) } == NFT_META_IIFNAME.rawValue
            if key.map({ Self.inputKeys.contains(UInt32(bigEndian: $0)) }) == true { inputLoads += 1 }
        case "lookup":
            if followsState { isGeneral = false }
            let flags: UInt32 = data?.number(NFTA_LOOKUP_FLAGS) ?? 0
            if followsOutput, UInt32(bigEndian: flags) & UInt32(NFT_LOOKUP_F_INV.rawValue) == 0 { namesOutput = true }
            // Into the verdict register: a map that leads to chains.
            let register: UInt32? = data?.number(NFTA_LOOKUP_DREG)
            if register == 0 { effect = .leadSomewhere }
        case "reject": effect = .deny
        case "immediate":
            if let verdict = try data?.nested(NFTA_IMMEDIATE_DATA)?.nested(NFTA_DATA_VERDICT) {
                effect = Self.effect(of: verdict)
            }
        case "target": if data?.text(Self.extensionName) == "REJECT" { effect = .deny }
        case "match": if !Self.isGeneral(data) { isGeneral = false }
        default: isGeneral = false
        }
    }

    private static func effect(of verdict: NetlinkAttributes) -> ForeignChain.Effect {
        let code: Int32? = verdict.number(NFTA_VERDICT_CODE)
        switch code.map({ Int32(bigEndian: $0) }) {
        case NF_DROP: return .deny
        case NF_ACCEPT: return .accept
        case NFT_RETURN.rawValue: return .return
        case NFT_JUMP.rawValue: return .lead(to: verdict.text(NFTA_VERDICT_CHAIN) ?? "")
        case NFT_GOTO.rawValue: return .goto(verdict.text(NFTA_VERDICT_CHAIN) ?? "")
        default: return .harmless
        }
    }

    /// `-m comment`, or `-m conntrack --ctstate NEW` with nothing else (struct xt_conntrack_mtinfo3).
    private static func isGeneral(_ match: NetlinkAttributes?) -> Bool {
        switch match?.text(extensionName) {
        case "comment": return true
        case "conntrack":
            guard let info = match?[extensionInfo], let asked: UInt32 = info.number(at: 146),
                let states: UInt16 = info.number(at: 150)
            else { return false }
            // match_flags is XT_CONNTRACK_STATE alone, invert_flags behind it is 0.
            return asked == 1 && UInt32(states) & newConnection != 0
        default: return false
        }
    }
}
