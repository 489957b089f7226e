import Platform

/// A container's health as `GET /containers/{id}/json` shows it (Engine API `Health`).
struct EngineHealth: Encodable {
    struct Result: Encodable {
        var start: Timestamp
        var end: Timestamp
        var exitCode: Int32
        var output: String

        enum CodingKeys: String, CodingKey {
            case start = "Start"
            case end = "End"
            case exitCode = "ExitCode"
            case output = "Output"
        }
    }

    var status: String
    var failingStreak: Int
    var log: [Result]

    enum CodingKeys: String, CodingKey {
        case status = "Status"
        case failingStreak = "FailingStreak"
        case log = "Log"
    }

    init(_ health: ContainerHealth) {
        status = health.status.rawValue
        failingStreak = health.failures
        log = health.checks.map { Result(start: $0.start, end: $0.end, exitCode: $0.code, output: $0.output) }
    }
}

extension ContainerHealth.Status {
    /// As `docker ps` puts it in brackets.
    var summary: String { self == .starting ? "health: starting" : rawValue }
}
