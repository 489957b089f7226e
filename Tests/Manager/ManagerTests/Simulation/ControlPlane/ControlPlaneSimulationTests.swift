import Foundation
import Platform
import Store
import TestSupport
import Testing

/// As many seeds as somebody asks for may take hours.
private let longestMinutes = ProcessInfo.processInfo.environment["CLUSTER_SEEDS"] == nil ? 9 : 1_000

/// The control plane under faults, a seed each. `CLUSTER_SEED=N` replays one and tells its story; `CLUSTER_SEEDS=N` runs so many, from
/// `CLUSTER_FROM` on (`make simulate-cluster`).
@Suite(.timeLimit(.minutes(longestMinutes + 1)))
struct ControlPlaneSimulationTests {
    private static let environment = ProcessInfo.processInfo.environment
    /// The order of sets and dictionaries is part of a history. It is the same only in a process that was started with this variable.
    private static let fixedOrder = "SWIFT_DETERMINISTIC_HASHING"

    private struct Course {
        var seed: UInt64
        /// When the faults end.
        var fingerprint: UInt64
        var changes: UInt64
        var starts: Int
        var elapsed: Duration
        var milestones: [Milestone: Int]
    }

    @Test func seedsEndWell() async throws {
        guard Self.environment[Self.fixedOrder] != nil else { return try await Self.runInChild() }
        Logger.level = .error
        func number(_ name: String) -> UInt64? { Self.environment[name].flatMap(UInt64.init) }
        if let seed = number("CLUSTER_SEED") { return print(try await Self.run(seed, isTold: true)) }
        // An odd seed and the next one have all kinds of workload.
        let first = number("CLUSTER_FROM") ?? 17
        let count = number("CLUSTER_SEEDS") ?? 2
        var courses: [Course] = []
        for seed in first..<first + count {
            do { courses.append(try await Self.run(seed)) } catch { Issue.record("seed \(seed): \(error)") }
        }
        let (changes, starts) = (courses.map(\.changes).reduce(0, +), courses.map(\.starts).reduce(0, +))
        print("\(courses.count) of \(count) seeds end well: \(changes) changes, \(starts) containers started")
        let seen = courses.reduce(into: [Milestone: Int]()) { $0.merge($1.milestones, uniquingKeysWith: +) }
        print(Milestone.allCases.map { "\($0) \(seen[$0] ?? 0)" }.joined(separator: ", "))
        #expect(starts > 10 * courses.count, "it looks at little")
        if count > 2 || count == 2 && first % 2 == 1 {
            #expect(WorkloadKind.allCases.flatMap(\.milestones).filter { seen[$0] == nil } == [], "never seen")
        }
        guard let shortest = courses.min(by: { $0.changes < $1.changes }) else { return }
        let again = try await Self.run(shortest.seed, recovers: false)
        #expect(again.fingerprint == shortest.fingerprint, "one seed is one history")
    }

    private static func run(_ seed: UInt64, isTold: Bool = false, recovers: Bool = true) async throws -> Course {
        try await runOnThread(named: "simulation") {
            let folder = try TemporaryDirectory("cluster")
            TakenJobs.begin()
            defer { TakenJobs.end() }
            let simulation = try ControlPlaneSimulation(seed: seed, folder: folder.path, isTold: isTold)
            try simulation.disturb()
            let fingerprint = simulation.fingerprint
            if recovers { try simulation.recover() }
            return Course(
                seed: seed, fingerprint: fingerprint, changes: simulation.state.revision,
                starts: simulation.containers.starts, elapsed: simulation.elapsed, milestones: simulation.milestones)
        }
    }

    private static func runInChild() async throws {
        var environment = environment
        environment[fixedOrder] = "1"
        // The records of agents are files.
        if Files.isDirectory("/dev/shm") { environment["TMPDIR"] = "/dev/shm" }
        let program = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
        let loop = try EventLoop(name: "simulation-child")
        defer { loop.stop() }
        let output = try await ChildProcess.run(
            .init(
                program,
                ["--testing-library", "swift-testing", "--filter", "^ManagerTests\\.ControlPlaneSimulationTests"],
                environment: environment), timeout: .seconds(60 * longestMinutes), loop: loop)
        print(output.stdoutText, output.stderrText)
        #expect(output.status.isSuccess, "CLUSTER_SEED=N tells the story of one seed")
    }
}
