import APIClient
import Model
import Platform

/// The present screen of `clusterctl top`. Pure: keys in, text out.
struct TopView: Equatable {
    enum Subject: String, CaseIterable { case nodes, services, tasks, routes }
    enum Order: String, CaseIterable { case cpu, memory, name }
    enum Action { case nothing, redraw, end }

    var subject = Subject.nodes
    var order = Order.cpu

    /// As the API names it. Routes use no CPU and no memory.
    var sortField: String { subject == .routes && order != .name ? "requests" : order.rawValue }

    mutating func press(_ key: UInt8) -> Action {
        let former = self
        switch key {
        case UInt8(ascii: "n"): subject = .nodes
        case UInt8(ascii: "s"): subject = .services
        case UInt8(ascii: "t"): subject = .tasks
        case UInt8(ascii: "r"): subject = .routes
        case UInt8(ascii: "c"): order = .cpu
        case UInt8(ascii: "m"): order = .memory
        case UInt8(ascii: "a"): order = .name
        // Ctrl-C and Ctrl-D come as they are.
        case UInt8(ascii: "q"), 3, 4: return .end
        default: return .nothing
        }
        return self == former ? .nothing : .redraw
    }

    func listing(_ rows: [Fetched<UsageRow>]) -> Listing {
        let rows = rows.map { row in
            let value = row.value
            var cells = [value.name, value.state, Self.processors(value), Self.memory(value)]
            if subject == .tasks { cells += [value.node ?? "", value.id.shortened] }
            if subject == .routes {
                cells[2...] = [
                    Self.tenths(value.requests), Self.tenths(value.errors),
                    value.milliseconds.map { "\(Self.tenths($0)) ms" } ?? "-",
                ]
            }
            if subject == .nodes || subject == .routes { cells.append(value.tasks.map { "\($0)" } ?? "") }
            return Listing.Row(cells: cells, object: row.raw, id: value.id)
        }
        return switch subject {
        case .nodes:
            Listing(
                ["NODE": "Name", "STATE": "State", "CPUS": "CPU", "MEMORY": "Memory", "TASKS": "Tasks"], rows: rows)
        case .services:
            Listing(["SERVICE": "Name", "RUNNING": "State", "CPUS": "CPU", "MEMORY": "Memory"], rows: rows)
        case .tasks:
            Listing(
                [
                    "TASK": "Name", "STATE": "State", "CPUS": "CPU", "MEMORY": "Memory", "NODE": "Node", "ID": "ID",
                ], rows: rows)
        case .routes:
            Listing(
                [
                    "ROUTE": "Name", "SERVICE": "State", "REQUESTS/S": "Requests", "ERRORS/S": "Errors",
                    "LATENCY": "Milliseconds", "TASKS": "Tasks",
                ],
                rows: rows)
        }
    }

    /// The whole screen, drawn over the last one. A raw terminal needs both ends of a line.
    func screen(_ table: String, columns: Int) -> String {
        let headline = "\(subject.rawValue) by \(sortField)   show: n s t r   sort: c m a   quit: q"
        let lines = [Terminal.truncated(headline, to: columns)] + table.lines.map(String.init)
        return "\u{1b}[H" + lines.joined(separator: "\u{1b}[K\r\n") + "\u{1b}[J"
    }

    /// `0.35 / 4`
    private static func processors(_ row: UsageRow) -> String {
        let used = row.nanoCPUs.map { hundredths($0) } ?? "-"
        return row.cpuLimit.map { "\(used) / \(CPUText.text($0))" } ?? used
    }

    private static func memory(_ row: UsageRow) -> String {
        let used = row.memoryBytes.map(ByteSize.binary) ?? "-"
        return row.memoryLimit.map { "\(used) / \(ByteSize.binary($0))" } ?? used
    }

    private static func tenths(_ value: Double?) -> String { "\(((value ?? 0) * 10).rounded() / 10)" }

    private static func hundredths(_ nanoCPUs: Int64) -> String {
        let value = max(0, nanoCPUs) / 10_000_000
        return "\(value / 100).\(value % 100 < 10 ? "0" : "")\(value % 100)"
    }
}
