package import Model

/// A release with the lines that its rollout has reported: the answer to the requests that make a release or ask for one.
package struct ReleaseProgress: Codable, Sendable {
    /// One step of a rollout, or a warning.
    package struct Line: Codable, Sendable, Equatable {
        package var text: String
        package var isWarning = false
        /// Whether it only says what is waited for.
        package var isProgress = false

        package init(_ text: String, isWarning: Bool = false, isProgress: Bool = false) {
            self.text = text
            self.isWarning = isWarning
            self.isProgress = isProgress
        }

        enum CodingKeys: String, CodingKey {
            case text = "Text"
            case isWarning = "Warning"
            case isProgress = "Progress"
        }
    }

    package var release: StackRelease
    package var lines: [Line]
    /// Passed as `after` to get only later lines. Lines are in the leader's memory, and a new leader begins with none.
    package var position: String?

    package init(_ release: StackRelease, lines: [Line] = [], position: String? = nil) {
        self.release = release
        self.lines = lines
        self.position = position
    }

    enum CodingKeys: String, CodingKey {
        case release = "Release"
        case lines = "Lines"
        case position = "Position"
    }
}
