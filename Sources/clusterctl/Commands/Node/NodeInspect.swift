import APIClient
import HTTP
import Model
import Platform

/// Shows details of nodes.
enum NodeInspect: Command {
    static let syntax = Syntax(
        path: ["node", "inspect"], summary: "Show details of nodes as JSON",
        positionals: [.init("NODE", "Node name, ID or ID prefix; self is the node you are connected to", .many)],
        options: [.flag("pretty", "Print readable text instead of JSON")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var nodes: [Fetched<Node>] = []
        for name in arguments.positionals { nodes.append(try await load(name, session)) }
        if arguments.flag("pretty") {
            session.console.write(nodes.map { pretty($0.value) }.joined(separator: "\n"))
        } else {
            try session.show(nodes.map(\.raw))
        }
    }

    /// Reads a node; `self` is the one that answers.
    static func load(_ name: String, _ session: Session) async throws -> Fetched<Node> {
        try await session.engine.fetch(Fetched<Node>.self, ["nodes", reference(name, session)])
    }

    /// The name, or the ID of the connected node for `self`.
    static func reference(_ name: String, _ session: Session) async throws -> String {
        name == "self" ? try await session.engine.fetch(SystemInfo.self, ["info"]).swarm.nodeID : name
    }

    static func pretty(_ node: Node) -> String {
        let resources = node.description.resources
        var rows = [
            ["ID", node.id], ["Name", node.displayName], ["Hostname", node.description.hostname],
            ["Role", node.roleText], ["State", node.status.state.rawValue],
            ["Availability", node.spec.availability.rawValue], ["Address", node.status.address ?? ""],
            ["Joined", node.createdAt.description],
            [
                "Platform",
                [node.description.platform.os, node.description.platform.architecture].compactMap { $0 }
                    .joined(separator: "/"),
            ],
            ["CPUs", resources.nanoCPUs.map { CPUText.text($0) } ?? ""],
            ["Memory", resources.memoryBytes.map(ByteSize.binary) ?? ""],
            ["Engine", node.description.engine.engineVersion],
        ]
        if let message = node.status.message, !message.isEmpty { rows.append(["Message", message]) }
        rows += (node.conditions ?? []).map { ["Condition", Terminal.harmless($0.text)] }
        if let manager = node.managerStatus { rows.append(["Manager", "\(manager.text), \(manager.address)"]) }
        for (name, value) in (node.spec.labels ?? [:]).sorted(by: { $0.key < $1.key }) {
            rows.append(["Label", "\(name)=\(value)"])
        }
        return FieldList.text(rows)
    }
}

/// CPUs as users write them.
enum CPUText {
    static func text(_ nanoCPUs: Int64) -> String {
        let cpus = Double(nanoCPUs) / 1e9
        return cpus == cpus.rounded() ? "\(Int64(cpus))" : "\(cpus)"
    }
}
