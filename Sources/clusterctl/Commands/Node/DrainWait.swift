import APIClient
import HTTP
import Model
import Platform

/// Waits until the tasks of nodes have left, showing those that are still there.
enum DrainWait {
    private static let interval: Duration = .milliseconds(250)
    /// The most tasks that are named at once.
    private static let shownTasks = 10

    static func run(_ nodes: [Node], _ arguments: Arguments, in session: Session) async throws {
        let timeout = Duration.nanoseconds(try arguments.nanoseconds("timeout") ?? 300_000_000_000)
        let start = ContinuousClock.now
        let progress = session.console.progress()
        let names = names(of: nodes)
        while true {
            var lines = ["no manager responds"]
            do {
                let tasks = try await tasks(on: nodes, in: session).unfinished
                let bound = arguments.flag("stop-all") ? [] : tasks.boundToVolumes
                let left = bound.isEmpty ? tasks : tasks.leavingOnDrain
                guard !left.isEmpty else {
                    progress?.clear()
                    guard bound.isEmpty else { throw Failure(boundText(bound, names), hint: boundHint) }
                    return session.console.line(
                        "\(names.values.sorted().joined(separator: ", ")) \(names.count == 1 ? "runs" : "run") no tasks"
                    )
                }
                lines = text(left, names)
            } catch let error as EngineError where error.isTransient {}
            progress?.show(lines)
            guard ContinuousClock.now - start < timeout else {
                throw Failure(
                    "tasks are left after \(DurationText.human(timeout).firstLowercased)\n"
                        + lines.joined(separator: "\n"),
                    hint: "The cluster keeps moving them. Run 'clusterctl task ls' to see why they wait.")
            }
            try await Task.sleep(for: interval)
        }
    }

    /// Names the tasks that a drain leaves running. The drain has begun, so it is no error if they cannot be listed.
    static func warnOfBoundTasks(on nodes: [Node], in session: Session) async {
        let bound = (try? await tasks(on: nodes, in: session).unfinished.boundToVolumes) ?? []
        if !bound.isEmpty { session.console.warn(boundText(bound, names(of: nodes)) + "\n" + boundHint) }
    }

    private static func tasks(on nodes: [Node], in session: Session) async throws -> [ClusterTask] {
        try await session.engine.fetch(
            [ClusterTask].self, ["tasks"], query: [EngineClient.filters(["node": nodes.map(\.id)])])
    }

    private static func names(of nodes: [Node]) -> [String: String] {
        Dictionary(nodes.map { ($0.id, $0.displayName) }) { first, _ in first }
    }

    static func boundText(_ tasks: [ClusterTask], _ nodes: [String: String]) -> String {
        let lines = Set(
            tasks.map { task in
                "  \(task.shortName(nodes: nodes))  on \(nodes[task.nodeID ?? ""] ?? ""), "
                    + (task.boundVolumes?.allSatisfy(NodeVolume.isFolder) == true ? "folder " : "volume ")
                    + (task.boundVolumes ?? []).joined(separator: ", ")
            })
        // The tasks of a sleeping stack are prepared, and do not run.
        let allRun = tasks.allSatisfy { $0.desiredState == .running }
        let heading =
            lines.count == 1
            ? "1 task \(allRun ? "keeps running" : "stays") with its data"
            : "\(lines.count) tasks \(allRun ? "keep running" : "stay") with their data"
        return ([heading] + lines.sorted()).joined(separator: "\n")
    }

    private static let boundHint =
        "Use --move-volumes to move them with their data, or --stop-all to stop them until 'clusterctl node activate'."

    /// `2 tasks left`, and a line for each.
    static func text(_ tasks: [ClusterTask], _ nodes: [String: String]) -> [String] {
        let sorted = tasks.sorted { ($0.serviceName, $0.slot ?? 0, $0.id) < ($1.serviceName, $1.slot ?? 0, $1.id) }
        var lines = ["\(tasks.count) \(tasks.count == 1 ? "task" : "tasks") left"]
        lines += sorted.prefix(shownTasks).map { task in
            "  \(task.shortName(nodes: nodes))  \(task.status.state.rawValue) on \(nodes[task.nodeID ?? ""] ?? "")"
        }
        if tasks.count > shownTasks { lines.append("  and \(tasks.count - shownTasks) more") }
        return lines
    }
}
