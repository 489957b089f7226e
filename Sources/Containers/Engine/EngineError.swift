public import DockerAPI

/// Why a container could not be created, run or changed: a code, a message that names the object, and the cause.
public struct EngineError: Error, Sendable, CustomStringConvertible {
    /// The kind of error, for callers that decide by it.
    public enum Code: String, Sendable {
        case notFound
        /// The name is taken, or the container is in use or in another state.
        case conflict
        /// The caller's input is malformed.
        case invalid
        /// The OCI runtime or conmon refused.
        case runtime
        /// This machine cannot do it.
        case unsupported
    }

    public let code: Code
    public let message: String
    /// The underlying error's text, if there is one.
    public let cause: String?

    /// The same for programs that read the API's answers.
    public let reason: ErrorReason?

    public init(_ code: Code, _ message: String, reason: ErrorReason? = nil, cause: (any Error)? = nil) {
        self.code = code
        self.message = message
        self.reason = reason
        self.cause = cause.map { String(describing: $0) }
    }

    public var description: String {
        guard let cause else { return message }
        return "\(message): \(cause)"
    }
}
