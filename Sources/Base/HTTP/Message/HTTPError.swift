/// An HTTP error with its status. Thrown by a handler, it becomes the answer `{"message": "..."}`. Thrown by the
/// client, it reports a failure of the server or of the way there (502, 504).
public struct HTTPError: Error, Sendable, CustomStringConvertible {
    public let status: HTTPStatus
    /// For the user: what, which object, what to do next.
    public let message: String
    /// The same for programs, as one word: the member `reason` of the answer.
    public let reason: String?
    /// Extra fields of the answer, such as `Allow`.
    public let headers: HTTPHeaders
    /// The underlying error, if there is one.
    public let cause: (any Error)?
    /// Whether the client never sent the request, so that it can be repeated whatever it does.
    public let isUnsent: Bool

    public init(
        _ status: HTTPStatus, _ message: String, reason: (any RawRepresentable<String>)? = nil,
        headers: HTTPHeaders = HTTPHeaders(), cause: (any Error)? = nil, isUnsent: Bool = false
    ) {
        self.status = status
        self.message = message
        self.reason = reason?.rawValue
        self.headers = headers
        self.cause = cause
        self.isUnsent = isUnsent
    }

    public var description: String {
        cause.map { "\(message): \($0)" } ?? message
    }
}

/// An error of another floor that knows which answer it is. Handlers may throw it as it is.
public protocol HTTPErrorConvertible: Error {
    var httpError: HTTPError { get }
}

extension HTTPError: HTTPErrorConvertible {
    public var httpError: HTTPError { self }

    /// The answer for any thrown error: itself, what it converts to, 503 for a cancellation, else 500 with its description.
    public init(describing error: any Error) {
        if let known = error as? any HTTPErrorConvertible {
            self = known.httpError
        } else if error is CancellationError {
            self.init(.serviceUnavailable, "the request was cancelled because the server is stopping. Try again")
        } else {
            self.init(.internalServerError, "\(error)", cause: nil)
        }
    }
}
