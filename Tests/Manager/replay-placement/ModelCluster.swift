import Glibc
import Raft

/// A small cluster that is drawn at random: 3 to 8 nodes, and services that at their busiest fill 80 % of all nodes but the largest.
struct ModelCluster {
    struct Workload {
        let replicas: Int
        let hasVolume: Bool
        /// What each task uses, sample by sample.
        let uses: [Double]
    }

    let resource: Resource
    /// In gigabytes or CPUs.
    let nodes: [Double]
    private(set) var workloads: [Workload] = []
    /// The index of the node that is lost at noon.
    let lostNode: Int

    var taskCount: Int { workloads.reduce(0) { $0 + $1.replicas } }

    init(seed: UInt64, isMixed: Bool, _ traces: [Trace], _ resource: Resource) {
        var random = SeededGenerator(seed: seed)
        func pick<Value>(_ values: [Value]) -> Value { values[Int.random(in: values.indices, using: &random)] }
        let count = pick(Array(3...8))
        let common = pick([4.0, 8, 16])
        self.resource = resource
        nodes = (0..<count).map { _ in isMixed ? pick([2.0, 4, 8, 16, 32]) : common }
        lostNode = pick(Array(0..<count))
        let remaining = nodes.sorted().dropLast()
        let room = 0.8 * remaining.reduce(0, +)
        let largestTask = min(4, (remaining.last ?? 0) / 2)
        var total = [Double](repeating: 0, count: Trace.samples)
        while true {
            let peak = exp(Double.random(in: log(0.03)...log(largestTask), using: &random))
            let uses = pick(traces).uses(of: resource, peak: peak)
            let replicas = pick([1, 1, 1, 1, 1, 1, 1, 2, 2, 3])
            total = zip(total, uses).map { $0 + $1 * Double(replicas) }
            guard total.max() ?? 0 <= room else { return }
            let hasVolume = replicas == 1 && Double.random(in: 0..<1, using: &random) < 0.4
            workloads.append(Workload(replicas: replicas, hasVolume: hasVolume, uses: uses))
        }
    }
}
