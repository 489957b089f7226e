import APIClient
import Compose
import Platform

/// An error or a warning of a `ReleasePlan`, with its line where that is known.
struct PlanMessage: Codable, Sendable, Equatable {
    var file: String?
    var line: Int?
    var message: String

    init(_ message: String, at place: Place? = nil) {
        self.message = message
        (file, line) = (place?.file, place?.line)
    }

    /// Splits a message of the form `FILE:LINE: TEXT`, as checks write it for terminals. Other messages stay whole.
    init(placed text: some StringProtocol) {
        let (head, rest) = text.cut(bytes: ": ")
        let (file, number) = head.cut(byte: ":")
        if let rest, !file.contains(byte: " "), let line = number.flatMap({ Int($0) }) {
            self.init(String(rest), at: Place(file: String(file), line: line))
        } else {
            self.init(String(text))
        }
    }

    /// One message for each line of a failure. The last one has the advice.
    static func list(_ failure: Failure) -> [PlanMessage] {
        let advice = failure.hint.map { ". \($0)" } ?? ""
        return (failure.message + advice).lines.map { PlanMessage(placed: $0) }
    }

    enum CodingKeys: String, CodingKey {
        case file = "File"
        case line = "Line"
        case message = "Message"
    }
}
