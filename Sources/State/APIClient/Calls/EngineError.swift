package import DockerAPI

/// An error that the daemon answered with.
package struct EngineError: Error, CustomStringConvertible {
    /// The HTTP status.
    package var status: Int
    package var message: String
    /// The kind of error that scripts and commands depend on; nil for others.
    package var reason: ErrorReason?

    /// - Parameter reason: as the daemon sent it. Without one, it is derived from the message.
    package init(status: Int, message: String, reason: String? = nil) {
        self.status = status
        self.message = message
        self.reason =
            reason.map { ErrorReason(rawValue: $0) } ?? ErrorReason(status: status, message: message)
    }

    package var isNotFound: Bool { status == 404 }

    /// Another change came first: what was read is old.
    var isOutOfSequence: Bool { reason == .outOfSequence }

    /// No manager leads: too few of them reach each other.
    package var isWithoutLeader: Bool { reason == .noLeader }

    package var description: String { message }

    /// Whether the managers refuse the settings in a request: they are wrong, or not supported.
    package var isAboutSettings: Bool { status == 400 || status == 501 }

    /// The message without the gRPC prefix that Docker's clients expect.
    package var plainMessage: String { Self.plain(message) }

    /// A message of the daemon without the gRPC prefix.
    package static func plain(_ message: String) -> String {
        guard message.hasPrefix("rpc error:"), let words = message.firstRange(of: "desc = ") else { return message }
        return String(message[words.upperBound...])
    }
}
