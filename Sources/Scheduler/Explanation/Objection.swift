import Model

/// A rule that keeps a task from a node, with the figures of that node.
public enum Objection: Sendable, Equatable, CustomStringConvertible {
    /// In a word: `drained`.
    case unavailable(String)
    case platform(String)
    case version
    /// The task is on an encrypted network.
    case encryption
    /// The task is on a network that has IPv6 addresses.
    case ipv6
    /// The task has a volume of the driver `martlet`.
    case btrfs
    /// The node lacks a runtime, user namespaces or network policies: `no runtime runsc (REASON)`.
    case isolation(String)
    case constraint(Constraint, actual: String)
    /// No task of that service is there, with which the task is to be.
    case without(String)
    /// A task of that service is there, from which the task is to be apart.
    case beside(String)
    case processors(asked: Int64, free: Int64)
    case memory(asked: Int64, free: Int64)
    /// By its kind.
    case otherResource(String, asked: Int64, free: Int64)
    case hostPort(HostPort)
    case replicasPerNode(UInt64)

    public var description: String {
        switch self {
        case .unavailable(let word): return word
        case .platform(let platform):
            return "is \(platform), which its image, its platform or a member of its group rules out"
        case .version: return "has to be upgraded first, for options that its version does not know"
        case .encryption:
            return "cannot encrypt: install wireguard-tools there, and wireguard-go if its kernel has no WireGuard"
        case .ipv6: return "has no IPv6 for containers: its kernel has it disabled, or its version is an earlier one"
        case .btrfs: return "cannot keep volumes of the driver martlet: install btrfs-progs there"
        case .isolation(let lack): return "has \(lack)"
        case .constraint(let constraint, let actual): return Self.text(constraint, actual)
        case .without(let name): return "runs no task of \(name)"
        case .beside(let name): return "runs a task of \(name)"
        case .processors(let asked, let free):
            return "\(Amount.processors(asked - free)) CPUs short (asks \(Amount.processors(asked)), free "
                + "\(Amount.processors(free)))"
        case .memory(let asked, let free):
            return "\(Amount.memory(asked - free)) of memory short (asks \(Amount.memory(asked)), free "
                + "\(Amount.memory(free)))"
        case .otherResource(let kind, let asked, let free):
            return "\(asked - free) \(kind) short (asks \(asked), free \(free))"
        case .hostPort(let port): return "its port \(port.port)/\(port.transport.rawValue) is taken"
        case .replicasPerNode(let most): return "has \(most) of the service already, the most for one node"
        }
    }

    private static func text(_ constraint: Constraint, _ actual: String) -> String {
        let has = actual.isEmpty ? "\(constraint.key) is not set" : "\(constraint.key) is '\(actual)'"
        return switch constraint.comparison {
        case .equal: "\(has), not '\(constraint.value)'"
        case .notEqual: "\(has), which is excluded"
        case .matches: "\(has) and does not match '\(constraint.value)'"
        default: "\(has), not \(constraint.comparison.rawValue) \(constraint.value)"
        }
    }

    var obstacle: Obstacle {
        switch self {
        case .unavailable: .unavailable
        case .platform: .platform
        case .version: .version
        case .encryption: .encryption
        case .ipv6: .ipv6
        case .btrfs: .btrfs
        case .isolation: .isolation
        case .constraint: .constraints
        case .without: .without
        case .beside: .beside
        case .processors: .processors
        case .memory: .memory
        case .otherResource: .otherResource
        case .hostPort: .hostPort
        case .replicasPerNode: .replicasPerNode
        }
    }

    /// The objection's detail in a summary over several nodes; nil for none.
    var cause: String? {
        switch self {
        case .constraint(let constraint, _): constraint.description
        case .without(let name), .beside(let name), .isolation(let name): name
        case .hostPort(let port): "\(port.port)/\(port.transport.rawValue)"
        default: nil
        }
    }

    /// How much is missing, in the unit of the resource; nil if nothing is counted.
    var shortage: Int64? {
        switch self {
        case .processors(let asked, let free), .memory(let asked, let free), .otherResource(_, let asked, let free):
            asked - free
        default: nil
        }
    }
}

/// Figures in words.
enum Amount {
    /// `0.5`: thousand millions of a CPU, two digits after the point at most.
    static func processors(_ nano: Int64) -> String {
        let hundredths = nano / 10_000_000
        let (whole, rest) = (hundredths / 100, hundredths % 100)
        if rest == 0 { return "\(whole)" }
        return rest % 10 == 0 ? "\(whole).\(rest / 10)" : "\(whole).\(rest < 10 ? "0" : "")\(rest)"
    }

    /// `200 MB`, in the units of `--reserve-memory`, rounded up.
    static func memory(_ bytes: Int64) -> String {
        let megabytes = bytes >> 20 + (bytes & 0xFFFFF == 0 ? 0 : 1)
        return megabytes < 10_240 ? "\(megabytes) MB" : "\(megabytes >> 10) GB"
    }
}
