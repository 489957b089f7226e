import APIClient
import HTTP
import Model
import Platform

/// Shows what nodes have and tasks need, and what the loss of a node would cause.
enum Capacity: Command {
    static let syntax = Syntax(
        path: ["capacity"],
        summary: "Show node capacity, the resources that tasks need, and the effect of losing a node",
        notes: [
            "USED is the current use of the node's tasks, without file cache. "
                + "NEEDED is the sum of their peaks in the last days, as far as they have been measured. "
                + "OTHERS is the use by processes that are not tasks.",
            "Node failures are simulated by the cluster's own planners on a copy of its state. Nothing is changed.",
        ],
        examples: [.init("clusterctl capacity", "Check that the cluster survives the loss of any node")])

    static let path = ["cluster", "capacity"]
    private static let megabyte: Int64 = 1 << 20
    /// The names that one line lists.
    private static let listedNames = 12

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let report = try await session.engine.fetch(Fetched<CapacityReport>.self, path)
        guard case .table = session.format else { return try session.show([report.raw]) }
        session.console.write(Terminal.harmlessLines(text(of: report.value)))
    }

    static func text(of report: CapacityReport) -> String {
        var parts = [
            table("MEMORY", report.nodes) { ByteSize.binary(($0.memoryBytes + megabyte - 1) / megabyte * megabyte) },
            table("CPUS", report.nodes) { CPUText.text($0.milliCPUs / 10 * 10_000_000) },
        ]
        let notes = report.nodes.flatMap { node in
            ([node.unavailability].compactMap(\.self) + node.conditions).map { "\(node.name): \($0)\n" }
        }
        if !notes.isEmpty { parts.append(notes.joined()) }
        parts += report.losses.map { "Loss of \($0.name):\n" + text(of: $0) }
        if report.skippedLosses > 0 {
            parts.append(
                "The cluster is too large to compute the loss of the other \(report.skippedLosses) nodes, which have less load.\n"
            )
        }
        parts += report.advice.map { advice in
            "\(advice.service) \(advice.reason). In its Compose file:\n"
                + advice.composeLines.map { "    \($0)\n" }.joined()
        }
        if !report.warnings.isEmpty { parts.append(report.warnings.map { "Warning: \($0)\n" }.joined()) }
        return parts.joined(separator: "\n")
    }

    private static func table(
        _ title: String, _ nodes: [CapacityReport.NodeCapacity], _ amount: (ComputeSize) -> String
    )
        -> String
    {
        var table = Table(["NODE", title, "USED", "NEEDED", "RESERVED", "OTHERS"])
        for node in nodes {
            table.add([
                node.name, amount(node.size), node.used.map(amount) ?? "-", amount(node.needed), amount(node.reserved),
                amount(node.others),
            ])
        }
        return table.render()
    }

    /// One indented line for each consequence.
    static func text(of outcome: CapacityReport.Outcome) -> String {
        var lines: [String] = []
        func add(_ title: String, _ names: [String]) {
            let rest = names.count > listedNames ? " and \(names.count - listedNames) more" : ""
            if !names.isEmpty { lines.append("\(title): \(names.prefix(listedNames).joined(separator: ", "))\(rest)") }
        }
        func names(_ fate: CapacityReport.TaskOutcome.Fate) -> [String] {
            outcome.tasks.filter { $0.fate == fate }.map { task in task.name + (task.node.map { " to \($0)" } ?? "") }
        }
        if outcome.losesQuorum { lines.append("the other managers have no majority, so no task is replaced") }
        add("services down", outcome.servicesDown)
        add("routes down", outcome.routesDown)
        add("moves", names(.moves))
        add("fails over", names(.failsOver))
        for (fate, title) in [(CapacityReport.TaskOutcome.Fate.noCapacity, "does not fit"), (.stays, "does not move")] {
            let byReason = Dictionary(grouping: outcome.tasks.filter { $0.fate == fate }) { $0.reason ?? "" }
            for (reason, tasks) in byReason.sorted(by: { $0.key < $1.key }) where !outcome.losesQuorum {
                add(title, tasks.map(\.name))
                if !reason.isEmpty { lines[lines.count - 1] += ": \(reason)" }
            }
        }
        lines += outcome.overloads.map { "does not fit: \($0)" }
        if outcome.fits, !names(.moves).isEmpty { lines.append("the tasks that move fit on the other nodes") }
        return (lines.isEmpty ? ["no service is affected"] : lines).map { "  \($0)\n" }.joined()
    }
}
