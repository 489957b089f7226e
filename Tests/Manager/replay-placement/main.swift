import Glibc
import Platform

// replay-placement TRACES [CLUSTERS [FIRST-SEED [SCENARIO...]]]: replays days of real workloads through the real planners and the real
// learning, and prints in how many clusters a node was overloaded. It exits with 1 if a goal is missed. See docs/benchmarks.md.

struct Scenario {
    let name: String
    let resource: Resource
    /// The number of services that are deployed before any of them is measured.
    let batch: Int
    /// The most percent of clusters that may be overloaded, with equal and with mixed nodes.
    var goals: (equal: Double, mixed: Double)?
}

let scenarios = [
    Scenario(name: "memory", resource: .memory, batch: 1, goals: (2, 5)),
    Scenario(name: "ten-at-a-time", resource: .memory, batch: 10), Scenario(name: "cpu", resource: .cpu, batch: 1),
]
/// One move a day for 20 tasks.
let mostMovesPerTask = 0.05

let arguments = Array(CommandLine.arguments.dropFirst())
guard let directory = arguments.first, let count = Int(arguments.dropFirst().first ?? "1000"), count > 0,
    let firstSeed = Int(arguments.dropFirst(2).first ?? "1000"), firstSeed >= 0
else {
    print("usage: replay-placement TRACES [CLUSTERS [FIRST-SEED [SCENARIO...]]]")
    exit(2)
}
let traces: [Trace]
do { traces = try Trace.all(in: directory) } catch {
    print("replay-placement: \(error)")
    exit(2)
}

var isMissed = false
for scenario in scenarios where arguments.count <= 3 || arguments.dropFirst(3).contains(scenario.name) {
    for isMixed in [false, true] {
        var (overloaded, moves, tasks, writes) = (0, 0, 0, 0)
        for seed in firstSeed..<firstSeed + count {
            var day = Day(ModelCluster(seed: UInt64(seed), isMixed: isMixed, traces, scenario.resource))
            try day.run(batch: scenario.batch)
            overloaded += day.wasOverloaded ? 1 : 0
            moves += day.moves
            tasks += day.cluster.taskCount
            writes += day.learnedWrites
        }
        let percent = Double(1_000 * overloaded / count) / 10
        let perTask = { (number: Int) in (1_000 * Double(number) / Double(tasks)).rounded() / 1_000 }
        let goal = scenario.goals.map { isMixed ? $0.mixed : $0.equal }
        let isMet = goal.map { Double(100 * overloaded) <= $0 * Double(count) && perTask(moves) <= mostMovesPerTask }
        isMissed = isMissed || isMet == false
        print(
            "\(scenario.name), \(isMixed ? "mixed" : "equal") nodes: \(overloaded) of \(count) clusters overloaded (\(percent) %); "
                + "per task \(perTask(moves)) moves and \(perTask(writes)) learned values written"
                + (isMet.map { $0 ? "; goal met" : "; goal MISSED" } ?? ""))
    }
}
exit(isMissed ? 1 : 0)
