import APIClient
import HTTP
import Model
import Platform

/// Waits until the tasks of nodes have left, showing those that are still there.
enum DrainWait {
    private static let interval: Duration = .milliseconds(250)
    /// The most tasks that are named at once.
    private static let shownTasks = 10
    /// How often a drain that does not wait checks whether its tasks have another place.
    private static let decisionChecks = 8
    /// The most services in such a check. More IDs would make the request's target too long.
    private static let checkedServices = 50

    static func run(_ nodes: [Node], _ arguments: Arguments, in session: Session) async throws {
        let timeout = Duration.nanoseconds(try arguments.nanoseconds("timeout") ?? 300_000_000_000)
        let progress = session.console.progress()
        let names = names(of: nodes)
        var unfinished: [ClusterTask] = []
        var lines: [String] = []
        let isDrained = try await session.wait(every: interval, within: timeout) {
            unfinished = try await tasks(on: nodes, in: session).unfinished
            let left = arguments.flag("stop-all") ? unfinished : unfinished.leavingOnDrain
            guard !left.isEmpty else { return true }
            lines = text(left, names)
            progress?.show(lines)
            return false
        } onTransientError: {
            lines = ["no manager responds"]
            progress?.show(lines)
        }
        guard isDrained else {
            throw Failure(
                "tasks are left after \(DurationText.human(timeout).firstLowercased)\n" + lines.joined(separator: "\n"),
                hint: "The cluster keeps moving them. Run 'clusterctl task ls' to see why they wait.")
        }
        progress?.clear()
        if let (text, hint) = staying(among: unfinished, names) { throw Failure(text, hint: hint) }
        session.console.line(
            "\(names.values.sorted().joined(separator: ", ")) \(names.count == 1 ? "runs" : "run") no tasks")
    }

    /// Names the tasks that a drain leaves running. The drain has begun, so it is no error if they cannot be listed.
    static func warnOfStayingTasks(on nodes: [Node], in session: Session) async {
        var tasks: [ClusterTask] = []
        var checks = 0
        _ = try? await session.wait(every: interval) {
            tasks = try await self.tasks(on: nodes, in: session).unfinished
            checks += 1
            guard checks < decisionChecks else { return true }
            return try await !isUndecided(tasks, in: session)
        }
        if let (text, hint) = staying(among: tasks, names(of: nodes)) { session.console.warn(text + "\n" + hint) }
    }

    /// Whether the managers have yet to look for another node for one of the services of these tasks.
    private static func isUndecided(_ tasks: [ClusterTask], in session: Session) async throws -> Bool {
        let leaving = tasks.leavingOnDrain.filter { $0.runsAsDesired && $0.slot != nil && $0.mainTask == nil }
        let services = Set(leaving.map(\.serviceID)).sorted().prefix(checkedServices)
        guard !services.isEmpty else { return false }
        let all = try await session.engine.fetch(
            [ClusterTask].self, ["tasks"], query: [EngineClient.filters(["service": Array(services)])])
        let ids = Set(tasks.map(\.id))
        let placed = Set(
            all.filter { ids.contains($0.movesFrom ?? "") && $0.status.state >= .assigned }.map(\.serviceID))
        return !placed.isSuperset(of: services)
    }

    /// The tasks that stay on drained nodes, and what to do about them; nil if there are none.
    static func staying(among tasks: [ClusterTask], _ nodes: [String: String]) -> (text: String, hint: String)? {
        let (bound, unmovable) = (tasks.boundToVolumes, tasks.unableToMove.filter { $0.boundVolumes == nil })
        guard !unmovable.isEmpty else { return bound.isEmpty ? nil : (boundText(bound, nodes), boundHint) }
        let lines = unmovable.map {
            "  \($0.shortName(nodes: nodes))  on \(nodes[$0.nodeID ?? ""] ?? ""), \($0.status.error ?? "")"
        }
        let heading = lines.count == 1 ? "1 task keeps running" : "\(lines.count) tasks keep running"
        let text = (["\(heading) for lack of another suitable node"] + lines.sorted()).joined(separator: "\n")
        let hint = "A task moves as soon as another node can run it. Use --stop-all to stop it now."
        return bound.isEmpty ? (text, hint) : (boundText(bound, nodes) + "\n" + text, boundHint + "\n" + hint)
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
                    + (task.boundVolumes?.allSatisfy(NodeVolume.isFolder) == true ? "directory " : "volume ")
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
