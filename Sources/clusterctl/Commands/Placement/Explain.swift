import APIClient
import HTTP
import Model
import Platform

/// Says why tasks run where they do, or nowhere.
enum Explain: Command {
    static let syntax = Syntax(
        path: ["explain"], summary: "Explain why a service or a task runs on its nodes, or why it cannot be scheduled",
        positionals: [.init("SERVICE|TASK", "Name or ID of a service, or of a task such as web.1")],
        notes: [
            "For a service, the list of nodes says where one more task would go. "
                + "For a task, it says where that task would go if it was placed now. CHOICE 1 is the first choice. "
                + "A node without a choice cannot run the task.",
            "'memory A + B of C' shows the memory that the node's tasks need (A), that the new task needs (B), and the node's capacity for tasks (C).",
        ],
        examples: [.init("clusterctl explain web", "Show why tasks of web are pending, node by node")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let path = ["cluster", "explain", arguments.positionals[0]]
        guard case .table = session.format else {
            return try session.show([try await session.engine.fetch(JSONValue.self, path)])
        }
        var report = try await session.engine.fetch(PlacementReport.self, path)
        // A token may have the right to read services but not tasks.
        let tasks = try? await session.engine.fetch(
            [ClusterTask].self, ["tasks"], query: [EngineClient.filters(["service": [report.serviceID]])])
        let checks = failingChecks(tasks ?? [], in: report)
        if !checks.isEmpty { report.sections.insert(.init("Failing health checks", checks), at: 0) }
        session.console.write(text(of: report, width: session.console.width))
    }

    /// For each task of the report, the last output of a failing check in its slot, unless a later task there is healthy.
    static func failingChecks(_ tasks: [ClusterTask], in report: PlacementReport) -> [String] {
        let slots = Dictionary(grouping: tasks, by: \.place)
        let places = Dictionary(tasks.map { ($0.id, $0.place) }) { first, _ in first }
        var seen: Set<String> = []
        return report.tasks.compactMap { listed in
            guard let place = places[listed.id], seen.insert(place).inserted else { return nil }
            let judged = slots[place]?.filter { $0.status.failedCheck != nil || $0.status.state == .running }
            let last = judged?.max { $0.createdAt < $1.createdAt }
            return last?.status.failedCheck.map { Terminal.harmless("\(listed.name): \($0)") }
        }
    }

    static func text(of report: PlacementReport, width: Int?) -> String {
        var text = "\(report.taskName ?? report.serviceName), priority \(report.priority)\n\n"
        var tasks = Table(["TASK", "STATE", "NODE", "REASON"])
        for task in report.tasks { tasks.add([task.name, task.state.rawValue, task.node ?? "", task.reason ?? ""]) }
        if !report.tasks.isEmpty { text += tasks.render(width: width) + "\n" }
        var nodes = Table(["NODE", "CHOICE", "REASON"])
        for node in report.nodes {
            nodes.add([node.node, node.rank.map { "\($0)" } ?? "-", node.reasons.joined(separator: "; ")])
        }
        text += nodes.render()
        for section in report.sections {
            text += "\n\(section.title):\n" + section.lines.map { "  \($0)\n" }.joined()
        }
        return text
    }
}
