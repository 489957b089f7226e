internal import HTTP

extension Refusal: HTTPErrorConvertible {
    /// The status that Docker answers with.
    var httpError: HTTPError {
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
