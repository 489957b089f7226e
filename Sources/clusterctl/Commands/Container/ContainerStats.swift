import APIClient
import HTTP
import Platform

/// Shows what containers use.
enum ContainerStats: Command {
    static let syntax = Syntax(
        path: ["stats"], summary: "Show CPU, memory, network and disk use of containers or tasks",
        positionals: [
            .init(
                "CONTAINER", "Container name or ID, or a task such as web.1 (default all that run on this node)", .any)
        ],
        options: [
            .flag("all", short: "a", "Include containers that are not running"),
            .flag("no-stream", "Print the metrics once"),
            .flag("no-trunc", "Do not shorten IDs"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let isRepeated = !arguments.flag("no-stream")
        // Drawn over where a person looks on, from the top as docker does it.
        let isDrawn = isRepeated && session.console.width != nil
        if arguments.positionals.isEmpty, !isDrawn { await session.noteOtherNodes("top") }
        repeat {
            let names = arguments.positionals.isEmpty ? try await all(arguments, session) : arguments.positionals
            let figures = try await figures(of: names, session)
            let listing = listing(figures, isTruncated: !arguments.flag("no-trunc"))
            if isDrawn {
                let text = try listing.text(session.format, width: session.console.width)
                session.console.write("\u{1b}[H" + text.replacing("\n", with: "\u{1b}[K\n") + "\u{1b}[J")
                if arguments.positionals.isEmpty { await session.noteOtherNodes("top") }
            } else {
                try session.show(listing)
            }
            // The daemon measures for a second, but not containers that do not run.
            if isRepeated, figures.allSatisfy({ ContainerUse($0).processes == 0 }) {
                try await Task.sleep(for: .seconds(1))
            }
        } while isRepeated
    }

    private static func all(_ arguments: Arguments, _ session: Session) async throws -> [String] {
        let query: [(String, String?)] = arguments.flag("all") ? [("all", "1")] : []
        let containers = try await session.engine.fetch([JSONValue].self, ["containers", "json"], query: query)
        return containers.compactMap { $0["Id"]?.text }
    }

    /// In the order of the names. One that is gone meanwhile is left out, unless it was named alone.
    private static func figures(of names: [String], _ session: Session) async throws -> [JSONValue] {
        let query: [(String, String?)] = [("stream", "0")]
        if names.count == 1 {
            return [try await session.engine.fetch(JSONValue.self, ["containers", names[0], "stats"], query: query)]
        }
        return await withTaskGroup(of: (Int, JSONValue?).self) { group in
            for (place, name) in names.enumerated() {
                group.addTask {
                    (
                        place,
                        try? await session.engine.fetch(JSONValue.self, ["containers", name, "stats"], query: query)
                    )
                }
            }
            var found: [(Int, JSONValue)] = []
            for await case (let place, let figures?) in group { found.append((place, figures)) }
            return found.sorted { $0.0 < $1.0 }.map(\.1)
        }
    }

    static func listing(_ figures: [JSONValue], isTruncated: Bool) -> Listing {
        Listing(
            [
                "CONTAINER ID": "ID", "NAME": "Name", "CPU %": "CPUPerc", "MEM USAGE / LIMIT": "MemUsage",
                "MEM %": "MemPerc", "NET I/O": "NetIO", "BLOCK I/O": "BlockIO", "PIDS": "PIDs",
            ],
            rows: figures.map { figures in
                let use = ContainerUse(figures)
                let id = figures["id"]?.text ?? ""
                let name = figures["name"]?.text ?? ""
                return .init(
                    cells: [
                        isTruncated ? id.shortened : id, name.hasPrefix("/") ? String(name.dropFirst()) : name,
                        percent(use.processor),
                        "\(ByteSize.binary(use.memory)) / \(ByteSize.binary(use.memoryLimit))",
                        percent(use.memoryLimit > 0 ? Double(use.memory) / Double(use.memoryLimit) * 100 : 0),
                        "\(ByteSize.decimal(use.received)) / \(ByteSize.decimal(use.sent))",
                        "\(ByteSize.decimal(use.read)) / \(ByteSize.decimal(use.written))", "\(use.processes)",
                    ], object: figures, id: id)
            })
    }

    /// `1.50%`.
    private static func percent(_ value: Double) -> String {
        let hundredths = Int64((max(0, min(value, 1e9)) * 100).rounded())
        let rest = hundredths % 100
        return "\(hundredths / 100).\(rest < 10 ? "0" : "")\(rest)%"
    }
}

/// A container's usage, computed from the Engine API's figures as docker does.
struct ContainerUse {
    /// Percent of one CPU.
    var processor = 0.0
    /// Without what the kernel would give up first.
    var memory: Int64 = 0
    var memoryLimit: Int64 = 0
    var received: Int64 = 0
    var sent: Int64 = 0
    var read: Int64 = 0
    var written: Int64 = 0
    var processes: Int64 = 0

    init(_ figures: JSONValue) {
        let number = { (value: JSONValue?) in value?.integer ?? 0 }
        let (now, before) = (figures["cpu_stats"], figures["precpu_stats"])
        let used = number(now?["cpu_usage"]?["total_usage"]) &- number(before?["cpu_usage"]?["total_usage"])
        let passed = number(now?["system_cpu_usage"]) &- number(before?["system_cpu_usage"])
        let processors = max(1, number(now?["online_cpus"]))
        if used > 0, passed > 0 { processor = Double(used) / Double(passed) * Double(processors) * 100 }
        let memory = figures["memory_stats"]
        let details = memory?["stats"]
        // Cgroup version 1 and 2.
        let cache = number(details?["total_inactive_file"] ?? details?["inactive_file"])
        let usage = number(memory?["usage"])
        self.memory = cache < usage ? usage - cache : usage
        memoryLimit = number(memory?["limit"])
        if case .object(let networks)? = figures["networks"] {
            for network in networks.values {
                received &+= number(network["rx_bytes"])
                sent &+= number(network["tx_bytes"])
            }
        }
        for entry in figures["blkio_stats"]?["io_service_bytes_recursive"]?.array ?? [] {
            switch entry["op"]?.text?.lowercased() {
            case "read": read &+= number(entry["value"])
            case "write": written &+= number(entry["value"])
            default: break
            }
        }
        processes = number(figures["pids_stats"]?["current"])
    }
}
