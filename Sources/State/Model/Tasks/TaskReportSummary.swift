/// One element of `GET /cluster/reports`: what a task has reported about itself.
public struct TaskReportSummary: Codable, Sendable, Equatable {
    /// The ID of the task.
    public var id: String
    public var note: String?
    public var problems: [String] = []
    /// Why it has no current report; nil if it has one.
    public var failure: String?

    public init(id: String, _ result: Result<TaskReport, TaskReport.Failure>) {
        self.id = id
        switch result {
        case .success(let report):
            note = report.note
            problems = report.problems?.map(\.text) ?? []
        case .failure(let reason): failure = reason.description
        }
    }

    /// One line for a table. Problems come first, because the line may be cut.
    public var text: String {
        failure.map { "no report: \($0)" } ?? (problems + [note].compactMap(\.self)).joined(separator: "; ")
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case note = "Note"
        case problems = "Problems"
        case failure = "Failure"
    }
}
