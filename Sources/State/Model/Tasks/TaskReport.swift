public import Platform

/// The state of a task as its own report command prints it. It comes from outside, so `init(line:at:)` limits all of it.
public struct TaskReport: Decodable, Sendable, Equatable {
    /// Why a run of the command has produced no report.
    public struct Failure: Error, Sendable, Equatable, CustomStringConvertible {
        public let description: String

        public init(_ reason: String) { description = TaskReport.text(reason, limit: Limits.text) }
    }

    /// Something that needs a person. It becomes an alert.
    public struct Problem: Decodable, Sendable, Equatable {
        /// Stays the same while the text changes.
        public var id: String
        public var text: String
        public var critical: Bool?
    }

    /// Where the task archives its data, and the period that a restore can reach.
    public struct Archive: Decodable, Sendable, Equatable {
        public var target: String
        public var since: Timestamp?
        /// Nil while nothing can be restored.
        public var until: Timestamp?
        private var maxAgeSeconds: Int?

        /// The age of `until` beyond which the archive is stalled.
        public var maxAge: Duration { .seconds(maxAgeSeconds ?? 300) }

        fileprivate var hasValidMaxAge: Bool { maxAgeSeconds.map(Limits.maxAgeSeconds.contains) ?? true }

        enum CodingKeys: String, CodingKey {
            case target, since, until
            case maxAgeSeconds = "max_age"
        }
    }

    /// The last restore test of the archive.
    public struct Drill: Decodable, Sendable, Equatable {
        public var time: Timestamp
        public var passed: Bool
        public var error: String?
    }

    /// The sizes of a report. Those of its texts are in Unicode scalars.
    public enum Limits {
        /// Bytes of the line with the report.
        public static let line = 4_096
        static let note = 80
        static let text = 300
        static let problems = 10
        static let maxAgeSeconds = 1...172_800
        /// How far the clock of a task may be ahead of the leader's.
        static let clockSkew: Duration = .seconds(60)
    }

    /// Any JSON value.
    private struct Skipped: Decodable {
        init(from decoder: any Decoder) {}
    }

    public var note: String?
    public var problems: [Problem]?
    public var archive: Archive?
    public var drill: Drill?

    enum CodingKeys: String, CodingKey {
        case note, problems, archive, drill
    }

    /// Parses the last line of the command's output. Long texts are cut, and control characters become spaces.
    public init(line: String, at now: Timestamp) throws(Failure) {
        guard line.utf8.count <= Limits.line else { throw Failure("the report has more than \(Limits.line) bytes") }
        let bytes = Array(line.utf8)
        guard let fields = try? JSON.decode([String: Skipped].self, from: bytes) else {
            throw Failure("the last line of output is not a JSON object")
        }
        // With a misspelled `problems`, the task would look healthy.
        if let unknown = fields.keys.filter({ CodingKeys(stringValue: $0) == nil }).min() {
            throw Failure("the report has the unknown field '\(unknown)'")
        }
        guard let report = try? JSON.decode(Self.self, from: bytes), report.archive?.hasValidMaxAge != false else {
            throw Failure("the report lacks a required field, or has an invalid value")
        }
        guard report.problems?.count ?? 0 <= Limits.problems else {
            throw Failure("the report has more than \(Limits.problems) problems")
        }
        // A stopped archive would look current until then.
        let times = [report.archive?.since, report.archive?.until, report.drill?.time].compactMap(\.self)
        if let latest = times.max(), latest > now + Limits.clockSkew {
            throw Failure("the report has a time in the future, \(latest)")
        }
        self = report
        note = report.note.map { Self.text($0, limit: Limits.note) }
        problems = report.problems?.map {
            Problem(id: $0.id, text: Self.text($0.text, limit: Limits.text), critical: $0.critical)
        }
        archive?.target = Self.text(report.archive?.target ?? "", limit: Limits.text)
        drill?.error = report.drill?.error.map { Self.text($0, limit: Limits.text) }
    }

    private static func text(_ given: String, limit: Int) -> String {
        Terminal.harmless(String(given.unicodeScalars.prefix(limit)))
    }
}
