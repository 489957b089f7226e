public import Platform

/// One run of a job, for its history.
public struct JobRun: Codable, Sendable, Equatable {
    /// Why it began.
    public enum Cause: String, Codable, Sendable {
        /// The job was deployed, changed or forced.
        case deploy
        case schedule
        /// A user started it, with parameters of its own. It goes on beside the others.
        case request
    }

    /// How far it is.
    public enum State: String, Codable, Sendable {
        case running, complete, failed
        /// Ended by a user, or by the next run.
        case stopped
        /// The run was due and did not begin.
        case skipped
    }

    /// Counts the runs of the job; of one that was skipped, that of the run before.
    public var number: UInt64
    public var cause: Cause
    public var state: State
    /// Of one that was skipped, when it was due.
    public var startedAt: Timestamp
    public var endedAt: Timestamp?
    /// Variables that it has beyond those of the job.
    public var parameters: [String: String]?
    /// Tasks that were begun for it, repeated ones included; nil until it has ended.
    public var attempts: Int?
    /// Why it failed, was stopped or was skipped.
    public var message: String?
    /// The task that ended last, whose log says more while it is kept.
    public var taskID: String?
    /// How many were skipped in a row for this reason; nil for one.
    public var times: Int?
    /// The `JobRunRequest.key` that started it.
    public var key: String?

    public init(number: UInt64, cause: Cause, state: State = .running, startedAt: Timestamp) {
        self.number = number
        self.cause = cause
        self.state = state
        self.startedAt = startedAt
    }

    public var isOver: Bool { state != .running }

    /// Of the variable that tells a program in which run it is, so that it can see whether it did its work before.
    public static let variable = "MARTLET_RUN_ID"

    /// The value of that variable: the same for each attempt, and never that of another run.
    public static func id(_ number: UInt64, of serviceID: String) -> String { "\(serviceID).\(number)" }

    enum CodingKeys: String, CodingKey {
        case number = "Number"
        case cause = "Cause"
        case state = "State"
        case startedAt = "StartedAt"
        case endedAt = "EndedAt"
        case parameters = "Parameters"
        case attempts = "Attempts"
        case message = "Message"
        case taskID = "TaskID"
        case times = "Times"
        case key = "Key"
    }
}

/// A job with its runs, as `GET /cluster/jobs` shows it.
public struct JobSummary: Codable, Sendable, Equatable {
    public var id: String
    public var name: String
    public var schedule: String?
    public var timeZone: String?
    /// When the next run is due.
    public var nextRun: Timestamp?
    /// As the label `martlet.job.parameters` names them: `NAME,DATE?`.
    public var parameters: String?
    /// What the runs use: a name and, behind an `@`, what that stood for when the job was deployed.
    public var image: String?
    /// The latest first.
    public var runs: [JobRun]

    public init(
        id: String, name: String, schedule: String? = nil, timeZone: String? = nil, nextRun: Timestamp? = nil,
        parameters: String? = nil, image: String? = nil, runs: [JobRun] = []
    ) {
        self.id = id
        self.name = name
        self.schedule = schedule
        self.timeZone = timeZone
        self.nextRun = nextRun
        self.parameters = parameters
        self.image = image
        self.runs = runs
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case name = "Name"
        case schedule = "Schedule"
        case timeZone = "TimeZone"
        case nextRun = "NextRun"
        case parameters = "Parameters"
        case image = "Image"
        case runs = "Runs"
    }
}

/// The body of `POST /cluster/jobs/{id}/runs`.
public struct JobRunRequest: Codable, Sendable, Equatable {
    public var parameters: [String: String]?
    /// Makes the request safe to repeat: if a run in the job's history has this key, the answer names that run and none is started.
    public var key: String?

    public init(parameters: [String: String], key: String? = nil) {
        self.parameters = parameters
        self.key = key
    }

    enum CodingKeys: String, CodingKey {
        case parameters = "Parameters"
        case key = "Key"
    }
}

extension Service {
    /// Whether the present run of a job was ended at its time limit.
    public var hasTimedOut: Bool { jobStatus.map { $0.timedOutRun == $0.iteration.index } ?? false }
}
