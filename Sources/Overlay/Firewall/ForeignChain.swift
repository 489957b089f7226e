/// A chain of somebody else's firewall, as far as it decides on forwarded packets. Pure.
///
/// An accept in a table of ours overrides no other table, so rules that let containers through have to stand in the foreign
/// chain itself. They go in front of the first rule that denies everything, and behind those that deny a port, an address or
/// a protocol: what an operator denies on purpose stays denied.
struct ForeignChain: Sendable, Equatable {
    var name: String
    /// Whether the chain sees forwarded packets first. Other chains see only packets that a rule leads to them.
    var isBase = false
    /// Whether packets that no rule decides on are dropped.
    var dropsTheRest = false
    var rules: [Rule]

    struct Rule: Sendable, Equatable {
        /// Names the rule where it is changed.
        var handle: UInt64
        /// Set where it is one of ours.
        var comment: String?
        /// Whether the rule asks for interfaces or new connections at most.
        var isGeneral: Bool
        var effect: Effect
        var scope = Scope.all
    }

    /// The condition that a rule has on interfaces.
    enum Scope: Sendable, Equatable {
        case all
        /// Packets from the interfaces whose zero-padded names start with these bytes, or from all others.
        case input(prefix: [UInt8], isNegated: Bool)
        /// Packets to interfaces that the rule names.
        case output
        /// A condition that is not evaluated here, such as a set of names.
        case unknown
    }

    enum Effect: Sendable, Equatable {
        /// The packet is not lost: the rule counts or marks it, for example.
        case harmless
        case accept
        /// The calling chain goes on.
        case `return`
        case deny
        /// Another chain goes on.
        case lead(to: String)
        /// Another chain goes on, and does not return to this one.
        case goto(String)
        /// Another chain may go on, which one depends on the packet.
        case leadSomewhere
    }

    /// The change that lets our rules reach all packets that would be denied.
    struct Change: Sendable, Equatable {
        /// Handles of rules of ours that stand too late.
        var removed: [UInt64]
        /// The rule that ours go in front of; nil for the end of the chain.
        var successor: UInt64?
    }

    /// Nil if nothing has to be done.
    ///
    /// - Parameters:
    ///   - comments: those of our rules.
    ///   - chains: all chains of the table, by name.
    func change(admitting comments: Set<String>, among chains: [String: ForeignChain]) -> Change? {
        let denial = rules.firstIndex { Self.denies($0, chains, depth: 0) }
        guard let limit = denial ?? (dropsTheRest ? rules.endIndex : nil) else { return nil }
        let ours = rules.indices.filter { rules[$0].comment.map(comments.contains) ?? false }
        let early = Set(ours.filter { $0 < limit }.compactMap { rules[$0].comment })
        if early == comments { return nil }
        return Change(removed: ours.map { rules[$0].handle }, successor: denial.map { rules[$0].handle })
    }

    /// Whether this base chain accepts a new connection from the interface, unless its port, address or output interface is singled out.
    func accepts(from interface: String, among chains: [String: ForeignChain]) -> Bool {
        verdict(for: [FilterExpression].interfaceName(interface), chains, depth: 0) ?? !dropsTheRest
    }

    /// Follows the rules as the kernel does. Returns true for accept, false for deny, and nil if the chain returns.
    private func verdict(for interface: [UInt8], _ chains: [String: ForeignChain], depth: Int) -> Bool? {
        guard depth <= Self.depthLimit else { return false }
        for rule in rules where rule.isGeneral {
            switch rule.scope {
            case .all: break
            case .input(let prefix, let isNegated): if interface.starts(with: prefix) == isNegated { continue }
            case .output: continue
            case .unknown: if Self.denies(rule, chains, depth: depth) { return false } else { continue }
            }
            switch rule.effect {
            case .harmless: continue
            case .accept: return true
            case .deny, .leadSomewhere: return false
            case .return: return nil
            case .goto(let name): return chains[name]?.verdict(for: interface, chains, depth: depth + 1)
            case .lead(let name):
                if let verdict = chains[name]?.verdict(for: interface, chains, depth: depth + 1) { return verdict }
            }
        }
        return nil
    }

    /// Docker leaves this chain to the host's administrator: whatever it denies is denied on purpose.
    private static let administrators = "DOCKER-USER"
    /// The kernel allows 16 jumps one below the other.
    private static let depthLimit = 16

    private static func denies(_ rule: Rule, _ chains: [String: ForeignChain], depth: Int) -> Bool {
        guard rule.isGeneral, depth <= depthLimit else { return false }
        switch rule.effect {
        case .harmless, .accept, .return: return false
        case .deny, .leadSomewhere: return true
        case .lead(administrators), .goto(administrators): return false
        case .lead(let name), .goto(let name):
            return chains[name]?.rules.contains { denies($0, chains, depth: depth + 1) } ?? false
        }
    }
}
