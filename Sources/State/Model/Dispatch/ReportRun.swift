/// The result of one run of a task's report command, as its node sends it. The leader parses it as a `TaskReport`.
public struct ReportRun: Codable, Sendable, Equatable {
    /// Whether the command has exited with status 0.
    public var hasSucceeded: Bool
    /// The last line of its output, or else why it has failed.
    public var text: String
    /// The time from the end of the run until it was sent.
    public var ageSeconds: Int64 = 0

    public init(hasSucceeded: Bool, text: String) {
        self.hasSucceeded = hasSucceeded
        self.text = text
    }
}
