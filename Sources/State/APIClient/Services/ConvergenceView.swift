import Model
import Platform

/// A service's convergence in words.
package enum ConvergenceView {
    /// The most tasks shown at once where lines are drawn over.
    private static let screenful = 15
    private static let barWidth = 20

    /// Lines to show in place: what does not run yet goes first where not all fits.
    package static func screen(_ convergence: Convergence) -> [String] {
        let waiting = convergence.lines.filter { !$0.isDone }
        let shown = convergence.lines.count <= screenful ? convergence.lines : Array(waiting.prefix(screenful))
        var lines = ["\(bar(convergence)) \(heading(convergence))"] + shown.map { "  " + progress($0) }
        if let note = convergence.note { lines.append("  " + note) }
        if shown.count < waiting.count { lines.append("  and \(waiting.count - shown.count) more") }
        return lines
    }

    /// Lines for a log, where each is printed once: every task. What is tried again is told by its failures only.
    package static func plain(_ convergence: Convergence) -> [String] {
        convergence.lines.map { line in
            guard !line.isDone, line.failures > 0, line.state != .pending else { return progress(line) }
            return "\(line.name)  \(failures(line))" + (line.isRejection ? "" : ": \(line.reason)")
        } + [convergence.note, heading(convergence)].compactMap { $0 }
    }

    /// `web: 1 of 2 running`
    private static func heading(_ convergence: Convergence) -> String { "\(convergence.name): \(summary(convergence))" }

    /// A line without failures from before the wait. The long reason of a rejection is left to the error that ends the wait.
    private static func progress(_ line: Convergence.Line) -> String {
        line.isReasonOfEarlierTask && line.failures == 0 ? state(line) : text(line, withReason: !line.isRejection)
    }

    package static func summary(_ convergence: Convergence) -> String {
        "\(convergence.done) of \(convergence.desired) \(convergence.isJob ? "complete" : "running")"
    }

    /// `web.1  preparing on host1`, with the reason where one is known.
    package static func text(_ line: Convergence.Line, withReason: Bool = true) -> String {
        var text = state(line)
        guard !line.isDone else { return text }
        if line.isReasonOfEarlierTask {
            text += line.failures > 1 ? ", \(line.failures) earlier tasks failed" : ", an earlier task failed"
        } else if line.failures > 1 {
            text += ", \(failures(line))"
        }
        return withReason && !line.reason.isEmpty ? "\(text): \(line.reason)" : text
    }

    private static func state(_ line: Convergence.Line) -> String {
        "\(line.name)  \(line.state.rawValue)" + (line.node.isEmpty ? "" : " on \(line.node)")
    }

    private static func failures(_ line: Convergence.Line) -> String {
        line.failures == 1 ? "failed once" : "failed \(line.failures) times"
    }

    private static func bar(_ convergence: Convergence) -> String {
        let part = convergence.desired == 0 ? barWidth : convergence.done * barWidth / convergence.desired
        let full = min(barWidth, part)
        return "[" + String(repeating: "=", count: full) + String(repeating: " ", count: barWidth - full) + "]"
    }
}
