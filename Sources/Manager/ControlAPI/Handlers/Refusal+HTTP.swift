package import HTTP
import Planning

extension Refusal: HTTPErrorConvertible {
    /// The status that Docker answers with.
    package var httpError: HTTPError {
        let status: HTTPStatus =
            switch code {
            case .invalid: .badRequest
            case .notFound: .notFound
            case .forbidden: .forbidden
            case .unsupported: .notImplemented
            }
        return HTTPError(status, description, reason: reason)
    }
}

extension HTTPError {
    /// The answer of a manager that has lost the lead, or has not begun its term yet.
    package static let notLeading = HTTPError(.serviceUnavailable, "the cluster's leader has just changed. Try again")
}
