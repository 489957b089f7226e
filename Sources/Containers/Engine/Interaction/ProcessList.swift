import Platform

/// The processes of a container as `/containers/{id}/top` shows them: a table by ps(1).
public struct ProcessList: Codable, Sendable, Equatable {
    public var titles: [String]
    public var processes: [[String]]

    enum CodingKeys: String, CodingKey {
        case titles = "Titles"
        case processes = "Processes"
    }

    private enum Limits {
        /// procps 4 fails if `-q` names more.
        static let processesPerCall: Int = 255
        static let outputBytes: Int = 16 << 20
        static let timeout: Duration = .seconds(30)
    }

    /// Parses the output of ps.
    init(_ table: String) throws(EngineError) {
        let lines = table.split(byte: "\n").map { $0.split { $0 == " " || $0 == "\t" }.map(String.init) }
        guard let titles = lines.first, let column = titles.firstIndex(of: "PID") else {
            throw EngineError(.invalid, "Couldn't find PID field in ps output")
        }
        // The last column may have spaces.
        let last = titles.count - 1
        self.titles = titles
        processes = lines.dropFirst().filter { $0.count > column }.map {
            $0.prefix(last) + [$0.dropFirst(last).joined(separator: " ")]
        }
    }

    /// Runs the host's ps for these processes. Nil if all of them have exited.
    ///
    /// `-q` selects them: ps then ignores `-e` and `ax`, and refuses all other selections. Filtering its output would not be safe,
    /// because `options` decide which number is in the column `PID`.
    static func read(_ pids: [Int32], options: [String], loop: EventLoop) async throws -> ProcessList? {
        let program = try Program("ps", package: "procps").require()
        var table = ""
        for start in stride(from: 0, to: pids.count, by: Limits.processesPerCall) {
            let selection = pids[start...].prefix(Limits.processesPerCall).map(String.init).joined(separator: ",")
            let output = try await ChildProcess.run(
                .init(program, ["-q", selection] + options), timeout: Limits.timeout,
                outputLimit: max(Limits.outputBytes - table.utf8.count, 1), loop: loop)
            // None of these processes exists any more.
            if output.status == .exited(1), output.stderrText.isEmpty { continue }
            guard output.status == .exited(0) else {
                throw EngineError(.invalid, "ps: \(output.stderrText.trimmed.prefix(500))")
            }
            table += table.isEmpty ? output.stdoutText[...] : output.stdoutText.cut(byte: "\n").after ?? ""
        }
        return table.isEmpty ? nil : try ProcessList(table)
    }
}

extension ContainerEngine {
    /// Lists the processes of a running container.
    ///
    /// - Parameter arguments: the options of ps(1), separated by spaces. They can show the environment, and so secrets.
    public func processes(_ id: String, arguments: String) async throws -> ProcessList {
        guard try record(id).isAlive else { throw EngineError(.conflict, "Container \(id) is not running") }
        let runtime = runtimes.maker(of: id)
        guard runtime.sharesKernel else { return try await runtime.sandboxProcesses(id) }
        let options = arguments.split(byte: " ").map(String.init)
        guard let list = try await ProcessList.read(runtime.processes(id).sorted(), options: options, loop: loop) else {
            throw EngineError(.conflict, "ps found no process of container \(id)")
        }
        tell("top", id)
        return list
    }
}
