import APIClient
import Platform

/// One display for the progress of several services.
struct JointProgress {
    /// The most services that a terminal shows at once.
    private static let screenful = 10

    private let progress: Progress
    private let isInteractive: Bool
    /// The IDs of the services that are still waited for, in the order of the display.
    private var ids: [String]
    private var lines: [String: [String]] = [:]

    init(_ progress: Progress, of ids: [String], isInteractive: Bool) {
        self.progress = progress
        self.ids = ids
        self.isInteractive = isInteractive
    }

    mutating func show(_ convergence: Convergence, of id: String) {
        let text = isInteractive ? ConvergenceView.screen(convergence) : ConvergenceView.plain(convergence)
        let former = lines.updateValue(text, forKey: id) ?? []
        guard text != former else { return }
        guard isInteractive else {
            let known = Set(former)
            progress.show(text.filter { !known.contains($0) })
            return progress.finish()
        }
        let rest = ids.count > Self.screenful ? ["and \(ids.count - Self.screenful) more services"] : []
        progress.show(ids.prefix(Self.screenful).flatMap { lines[$0] ?? [] } + rest)
    }

    /// Takes a service off the display, and clears the terminal for a line about its end.
    mutating func remove(_ id: String) {
        ids.removeAll { $0 == id }
        progress.clear()
        // The next reading draws the other services again.
        if isInteractive { lines = [:] }
    }
}
