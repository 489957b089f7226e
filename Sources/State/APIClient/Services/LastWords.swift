import DockerAPI
import HTTP
import Model
import Platform

/// The end of what a task wrote, told beside its failure.
package enum LastWords {
    private static let lines = 5
    /// Bytes of log that are looked at.
    private static let limit = 64 << 10

    /// The log of the first failed task, to be appended to a message; empty if there is none.
    package static func of(_ convergence: Convergence, _ engine: EngineClient) async -> String {
        let failed = convergence.lines.filter { !$0.isDone }.compactMap { $0.hasFailed ? $0.taskID : $0.failedTaskID }
        guard let task = failed.first else { return "" }
        return await paragraph(of: task, engine)
    }

    /// The same for one task.
    static func paragraph(of task: String, _ engine: EngineClient) async -> String {
        let lines = await of(task, engine)
        return lines.isEmpty ? "" : "\nLast lines of its log:" + lines.map { "\n  | \($0)" }.joined()
    }

    /// The last lines of a task's log, of both streams; none if there are none to be had.
    package static func of(_ task: String, _ engine: EngineClient) async -> [String] {
        let query: [(String, String?)] = [("stdout", "1"), ("stderr", "1"), ("tail", "\(lines)")]
        guard let response = try? await engine.open(.get, ["tasks", task, "logs"], query: query),
            let bytes = try? await response.body.collect(upTo: limit)
        else { return [] }
        var written = bytes
        if response.headers["Content-Type"] != RawStreamFrame.rawContentType {
            var demultiplexer = LogDemultiplexer()
            guard let frames = try? demultiplexer.feed(bytes) else { return [] }
            written = frames.flatMap { $0.stream == .system ? [] : $0.bytes }
        }
        let text = written.split(separator: 10).suffix(lines).map { String(decoding: $0, as: UTF8.self) }
        return text.map(Terminal.harmless)
    }
}

extension Convergence.Line {
    /// Whether the newest task has failed and has no successor.
    package var hasFailed: Bool { state == .failed || state == .rejected }
}
