import DockerAPI
import Model
import Platform

/// Properties of the nodes that do not change while tasks are placed, computed once for all groups with the same demands.
struct NodeColumns {
    /// The number of demands and of subjects whose results are cached. The cache is emptied when it is full.
    private static let maximumKept = 64

    /// The values of one subject on all nodes, as numbers from zero.
    struct Values {
        var numbers: [Int] = []
        /// For each number: decides between equal branches, differently for each seed.
        var ties: [UInt64] = []
    }

    /// The fields of a task that the filters on `Filter.Basis.traits` read.
    struct Demand: Hashable {
        let constraints: [String]
        let platforms: [NodeDescription.Platform]
        let abilities: Set<HostAbility>
        let isEncrypted: Bool
        let isolations: [IsolationDemand]
        let isBoundToData: Bool

        init(_ task: PendingTask) {
            constraints = task.placement?.constraints ?? []
            platforms = task.placement?.platforms ?? []
            abilities = task.abilities
            isEncrypted = task.isEncrypted
            isolations = task.isolations
            isBoundToData = task.isBoundToData
        }
    }

    private let seed: UInt64
    private var suitable: [Demand: [Int]] = [:]
    private var values: [Constraint.Subject: Values] = [:]
    private var sites: Values?

    init(seed: UInt64) { self.seed = seed }

    /// The indices of the nodes whose traits pass the filters.
    mutating func suitable(for request: Request, among nodes: [NodeLoad]) -> [Int] {
        let demand = Demand(request.task)
        if let known = suitable[demand] { return known }
        let filters = request.filters(on: .traits)
        let found = nodes.indices.filter { request.passes(filters, on: nodes[$0]) }
        if suitable.count >= Self.maximumKept { suitable = [:] }
        suitable[demand] = found
        return found
    }

    mutating func values(of subject: Constraint.Subject, on nodes: [NodeLoad]) -> Values {
        if let known = values[subject] { return known }
        let found = numbered(nodes.map { subject.value(on: $0.traits) })
        if values.count >= Self.maximumKept { values = [:] }
        values[subject] = found
        return found
    }

    /// Nil if all nodes are in one site.
    mutating func sites(of nodes: [NodeLoad]) -> Values? {
        let found =
            sites
            ?? (nodes.contains { $0.traits.site != nil } ? numbered(nodes.map { $0.traits.site ?? "" }) : Values())
        sites = found
        return found.ties.count > 1 ? found : nil
    }

    private func numbered(_ texts: [String]) -> Values {
        var found = Values()
        var numbers: [String: Int] = [:]
        for text in texts {
            let number = numbers[text] ?? found.ties.count
            if number == found.ties.count {
                numbers[text] = number
                found.ties.append(mixed(seed, text))
            }
            found.numbers.append(number)
        }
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
