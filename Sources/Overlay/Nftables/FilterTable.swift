import Platform

/// An nftables table as a value: what `PacketFilter` makes the kernel have.
struct FilterTable: Sendable, Hashable {
    /// `ip`, `bridge` or `ip6`, as NFPROTO_* numbers.
    enum Family: UInt8, Sendable {
        case ipv4 = 2
        case bridge = 7
        case ipv6 = 10
    }

    var family = Family.ipv4
    var name: String
    var maps: [VerdictMap] = []
    var sets: [KeySet] = []
    var chains: [Chain]

    /// Adds a NAT chain that is named after its hook, and a copy at the next priority.
    ///
    /// While the table is replaced, a packet can pass the new chain before it has rules and the former one after its maps were
    /// emptied. The copy translates that packet.
    mutating func translateDestinations(at hook: Hook, _ rules: [Rule]) {
        chains += [
            Chain("\(hook)", .nat, hook, priority: Priority.destinationTranslation, rules),
            Chain("\(hook)-again", .nat, hook, priority: Priority.destinationTranslation + 1, rules),
        ]
    }

    /// Where a base chain is hooked in.
    enum Hook: UInt32, Sendable {
        // The NF_INET_* numbers.
        case prerouting = 0
        case input = 1
        case forward = 2
        case output = 3
        case postrouting = 4
    }

    /// The kind of a base chain.
    enum ChainType: String, Sendable {
        case filter
        case nat
    }

    /// The priorities of <linux/netfilter_ipv4.h>.
    enum Priority {
        static let raw: Int32 = -300
        static let destinationTranslation: Int32 = -100
        static let filter: Int32 = 0
        static let sourceTranslation: Int32 = 100
    }

    /// A chain; without `base` it runs only where a verdict leads to it.
    struct Chain: Sendable, Hashable {
        var name: String
        var base: Base?
        var rules: [Rule]

        struct Base: Sendable, Hashable {
            var type: ChainType
            var hook: Hook
            var priority: Int32
            /// The verdict on packets that no rule decides on.
            var policy = Verdict.accept
        }

        init(
            _ name: String, _ type: ChainType, _ hook: Hook, priority: Int32, _ rules: [Rule],
            policy: Verdict = .accept
        ) {
            self.name = name
            self.base = Base(type: type, hook: hook, priority: priority, policy: policy)
            self.rules = rules
        }

        init(_ name: String, _ rules: [Rule]) {
            self.name = name
            self.base = nil
            self.rules = rules
        }

        /// An allow list with one rule for each entry. A map would deny everything for a moment whenever the table is replaced.
        init(_ name: String, accepting matches: [[FilterExpression]], otherwise verdict: Verdict) {
            self.init(name, matches.map { Rule($0 + [.verdict(.accept)]) } + [Rule([.verdict(verdict)])])
        }
    }

    /// A named set. Unlike a map, it keeps its elements for the former rules while the table is replaced.
    struct KeySet: Sendable, Hashable {
        /// The parts of a key, by the numbers with which `nft list` prints them.
        enum Part: UInt32, Sendable {
            case ipv4 = 7
            case ipv6 = 8
            case mac = 9
            case transport = 12
            case port = 13
            case interface = 41

            /// Bytes in the registers.
            var length: UInt32 {
                switch self {
                case .ipv4, .transport, .port: 4
                case .mac: 8
                case .ipv6, .interface: 16
                }
            }
        }

        var name: String
        var parts: [Part]
        var keys: [[UInt8]] = []
        /// The most keys of a set that rules fill; nil for other sets.
        var capacity: UInt32?
    }

    /// A named map from a key to the chain that goes on.
    struct VerdictMap: Sendable, Hashable {
        var name: String
        var key: Key
        /// Keys as they lie in the registers, each part padded to 4 bytes.
        var elements: [Element]

        enum Key: Sendable, Hashable {
            case address
            case transportAndPort
        }

        struct Element: Sendable, Hashable {
            var key: [UInt8]
            var verdict: Verdict

            init(_ address: IPv4Address, _ verdict: Verdict) {
                key = address.bytes
                self.verdict = verdict
            }

            init(transport: UInt8, port: UInt16, _ verdict: Verdict) {
                key = [transport, 0, 0, 0, UInt8(truncatingIfNeeded: port >> 8), UInt8(truncatingIfNeeded: port), 0, 0]
                self.verdict = verdict
            }
        }
    }

    enum Verdict: Sendable, Hashable {
        case accept
        case drop
        case `return`
        case jump(String)
        case goto(String)
    }

    /// One rule: its expressions from left to right, and a comment that `nft list` shows.
    struct Rule: Sendable, Hashable {
        var expressions: [FilterExpression]
        var comment: String?

        init(_ expressions: [FilterExpression], comment: String? = nil) {
            self.expressions = expressions
            self.comment = comment
        }
    }
}
