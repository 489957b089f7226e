import Platform

/// The processes of a container as `GET /containers/{id}/top` shows them: a table by the host's ps(1), with the container's lines.
public struct ProcessList: Codable, Sendable, Equatable {
    public var titles: [String]
    public var processes: [[String]]

    enum CodingKeys: String, CodingKey {
        case titles = "Titles"
        case processes = "Processes"
    }

    /// Picks the lines of these processes out of what ps has written; also those of their threads, which have `-` for a number.
    init(_ table: String, of processes: Set<Int32>) throws(EngineError) {
        let lines = table.split(byte: "\n")
        titles = lines.first.map(Self.fields) ?? []
        guard let place = titles.firstIndex(of: "PID") else {
            throw EngineError(.invalid, "Couldn't find PID field in ps output")
        }
        self.processes = []
        var isWanted = false
        for line in lines.dropFirst() {
            let fields = Self.fields(line)
            guard fields.count > place else { continue }
            if fields[place] != "-" { isWanted = Int32(fields[place]).map(processes.contains) ?? false }
            // The last column may have spaces.
            let last = titles.count - 1
            if isWanted { self.processes.append(fields.prefix(last) + [fields.dropFirst(last).joined(separator: " ")]) }
        }
    }

    private static func fields(_ line: Substring) -> [String] {
        line.split { $0 == " " || $0 == "\t" }.map(String.init)
    }
}

extension ContainerEngine {
    private static let longestTable = 16 << 20

    /// - Parameter arguments: of ps(1), between spaces.
    public func processes(_ id: String, arguments: String) async throws -> ProcessList {
        guard try record(id).isAlive else { throw EngineError(.conflict, "Container \(id) is not running") }
        let arguments = arguments.split(byte: " ").map(String.init)
        let runtime = runtimes.maker(of: id)
        guard runtime.sharesKernel else { return try await runtime.sandboxProcesses(id) }
        let pids = Set(try await runtime.processes(id))
        let program = try Program("ps", package: "procps").require()
        let output = try await ChildProcess.run(
            .init(program, arguments), timeout: .seconds(30), outputLimit: Self.longestTable, loop: loop)
        guard output.status == .exited(0) else {
            throw EngineError(.invalid, "ps: \(output.stderrText.trimmed.prefix(500))")
        }
        tell("top", id)
        return try ProcessList(output.stdoutText, of: pids)
    }
}
