/// Why files are no project, and where.
public struct ComposeError: Error, Sendable, Equatable, CustomStringConvertible {
    /// An input that the files name and that is not there.
    public enum Missing: Sendable { case file, variable }

    public let message: String
    /// Nil if no line is to blame.
    public let place: Place?
    /// Nil for other errors.
    public let missing: Missing?

    public init(_ message: String, at place: Place?, missing: Missing? = nil) {
        self.missing = missing
        self.message = message
        self.place = place
    }

    public var description: String { place.map { "\($0): \(message)" } ?? message }
}

/// A line of a file.
public struct Place: Codable, Sendable, Hashable, CustomStringConvertible {
    /// As users are shown it.
    public let file: String
    /// Counts from 1.
    public let line: Int

    public init(file: String, line: Int) {
        self.file = file
        self.line = line
    }

    public var description: String { "\(file):\(line)" }

    enum CodingKeys: String, CodingKey {
        case file = "File"
        case line = "Line"
    }
}

/// Something that users should know about their files, although they are valid.
public struct Notice: Sendable, Hashable, CustomStringConvertible {
    /// `service web`; empty for the files as a whole.
    public let subject: String
    /// `deploy.resources.reservations.devices`; empty if no key is meant.
    public let key: String
    public let message: String
    public let place: Place?
    /// Whether traffic or data would go elsewhere than the file says. A new stack is refused for that.
    public let divertsData: Bool

    public init(_ message: String, subject: String = "", key: String = "", divertsData: Bool = false, at place: Place?)
    {
        self.subject = subject
        self.key = key
        self.divertsData = divertsData
        self.message = message
        self.place = place
    }

    public var description: String {
        let words = [subject, key].filter { !$0.isEmpty }.joined(separator: ", ")
        return (place.map { "\($0): " } ?? "") + (words.isEmpty ? "" : "\(words): ") + message
    }

    /// One line for all notices with the same key and message: the first one, and where else it applies.
    public static func summary(of notices: [Notice]) -> [String] {
        let groups = Dictionary(grouping: notices) { [$0.key, $0.message] }
        var seen: Set<[String]> = []
        return notices.filter { seen.insert([$0.key, $0.message]).inserted }.map { first in
            var named: Set = [first.origin]
            let others = (groups[[first.key, first.message]] ?? []).map(\.origin).filter { named.insert($0).inserted }
            guard !others.isEmpty else { return first.description }
            let rest = others.count > mostOrigins ? " and \(others.count - mostOrigins) more" : ""
            return "\(first) (also \(others.prefix(mostOrigins).joined(separator: ", "))\(rest))"
        }
    }

    private static let mostOrigins = 3

    private var origin: String { subject.isEmpty ? place?.description ?? "" : subject }
}
