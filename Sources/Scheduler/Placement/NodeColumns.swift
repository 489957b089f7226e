import DockerAPI
import Model
import Platform

/// Properties of the nodes that do not change while tasks are placed, computed once for all groups with the same
/// demands.
struct NodeColumns {
    /// Kinds of placement whose answers are kept; with more, the oldest answers go.
    private static let maximumKept = 64

    /// The values of one subject on all nodes, as numbers from zero.
    struct Values {
        var numbers: [Int] = []
        /// For each number: decides between equal branches, differently for each seed.
        var ties: [UInt64] = []
    }

    /// Demands of tasks on a node that do not depend on its load.
    struct Demand: Hashable {
        let constraints: [String]
        let platforms: [NodeDescription.Platform]
        let isBeyondFirstRelease: Bool
        let features: DispatchFeatures
        let dispatchLevel: Int
        let isEncrypted: Bool
        let isolations: [IsolationDemand]
        let isBoundToData: Bool

        init(_ task: PendingTask) {
            constraints = task.placement?.constraints ?? []
            platforms = task.placement?.platforms ?? []
            isBeyondFirstRelease = task.isBeyondFirstRelease
            features = task.features
            dispatchLevel = task.dispatchLevel
            isEncrypted = task.isEncrypted
            isolations = task.isolations
            isBoundToData = task.isBoundToData
        }

        /// Why the node does not take the task at present; nil if it does.
        func unavailability(of node: NodeTraits) -> String? {
            isBoundToData && node.takesBoundTasks ? nil : node.unavailability
        }

        /// Whether the version there would leave out something that the task needs.
        func isBeyond(_ node: NodeTraits) -> Bool {
            isBeyondFirstRelease && node.isOfFirstRelease || node.dispatchLevel < dispatchLevel
                || !features.subtracting([.ipv6, .btrfs, .policies]).isSubset(of: node.features)
        }

        /// Whether the task would have no IPv6 address there, and needs one. No upgrade helps where the host has no IPv6.
        func lacksIPv6(_ node: NodeTraits) -> Bool { features.contains(.ipv6) && !node.features.contains(.ipv6) }

        func lacksBtrfs(_ node: NodeTraits) -> Bool { features.contains(.btrfs) && !node.features.contains(.btrfs) }

        func missingIsolation(on node: NodeTraits) -> String? {
            if features.contains(.policies), !node.features.contains(.policies) {
                return "no network policies (they need a newer clusterd, and the kernel module br_netfilter)"
            }
            return isolations.lazy.compactMap(node.isolation.lack).first
        }

        /// Everything in which the node fails it.
        func objections(to node: NodeTraits, _ constraints: ConstraintSet) -> [Objection] {
            var objections: [Objection] = []
            if let word = unavailability(of: node) { objections.append(.unavailable(word)) }
            if !node.supports(platforms) {
                let (system, architecture) = (node.platform.os ?? "", node.platform.architecture ?? "")
                objections.append(.platform("\(system)/\(Architecture.name(of: architecture))"))
            }
            if isBeyond(node) { objections.append(.version) }
            if isEncrypted && !node.encrypts { objections.append(.encryption) }
            if lacksIPv6(node) { objections.append(.ipv6) }
            if lacksBtrfs(node), !isBeyond(node) { objections.append(.btrfs) }
            if let lack = missingIsolation(on: node) { objections.append(.isolation(lack)) }
            for constraint in constraints.constraints where !constraint.isSatisfied(by: node) {
                objections.append(.constraint(constraint, actual: constraint.subject.value(on: node)))
            }
            return objections
        }
    }

    private let nodes: [NodeLoad]
    private let seed: UInt64
    private var obstacles: [Demand: [Obstacle?]] = [:]
    private var values: [Constraint.Subject: Values] = [:]

    init(nodes: [NodeLoad], seed: UInt64) {
        self.nodes = nodes
        self.seed = seed
    }

    /// For each node whether it is unavailable, of another platform or too early a version, cannot encrypt, has no IPv6, or fails the
    /// constraints; nil if nothing of that.
    mutating func obstacles(to task: PendingTask) throws(ConstraintError) -> [Obstacle?] {
        let demand = Demand(task)
        if let known = obstacles[demand] { return known }
        let constraints = try ConstraintSet(demand.constraints)
        let found = nodes.map { node -> Obstacle? in
            if demand.unavailability(of: node.traits) != nil { return .unavailable }
            if !node.traits.supports(demand.platforms) { return .platform }
            if demand.isBeyond(node.traits) { return .version }
            if demand.isEncrypted && !node.traits.encrypts { return .encryption }
            if demand.lacksIPv6(node.traits) { return .ipv6 }
            if demand.lacksBtrfs(node.traits) { return .btrfs }
            if demand.missingIsolation(on: node.traits) != nil { return .isolation }
            return constraints.isSatisfied(by: node.traits) ? nil : .constraints
        }
        if obstacles.count >= NodeColumns.maximumKept { obstacles = [:] }
        obstacles[demand] = found
        return found
    }

    mutating func values(of subject: Constraint.Subject) -> Values {
        if let known = values[subject] { return known }
        var found = Values()
        var numbers: [String: Int] = [:]
        for node in nodes {
            let value = subject.value(on: node.traits)
            if let number = numbers[value] {
                found.numbers.append(number)
            } else {
                numbers[value] = found.ties.count
                found.numbers.append(found.ties.count)
                found.ties.append(mixed(seed, value))
            }
        }
        if values.count >= NodeColumns.maximumKept { values = [:] }
        values[subject] = found
        return found
    }
}

/// A number that depends on every bit of both, the same in every process (FNV-1a, then the finalizer of SplitMix64).
func mixed(_ seed: UInt64, _ text: String) -> UInt64 {
    var hash: UInt64 = 0xCBF2_9CE4_8422_2325 ^ seed
    for byte in text.utf8 {
        hash = (hash ^ UInt64(byte)) &* 0x0000_0100_0000_01B3
    }
    hash = (hash ^ (hash >> 30)) &* 0xBF58_476D_1CE4_E5B9
    hash = (hash ^ (hash >> 27)) &* 0x94D0_49BB_1331_11EB
    return hash ^ (hash >> 31)
}
